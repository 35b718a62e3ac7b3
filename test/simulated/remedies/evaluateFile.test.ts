/** Mistakes in the records and options of an evaluation. The cases share the classifier `risk` and the survival model `survival`. */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, describe } from "vitest";
import { Fleet } from "../../daemon/fleet.ts";
import { generatePatients, openWithPatients, SCHEMA } from "../../daemon/remedies/patients.ts";
import { type Case, followRemedies } from "../../daemon/remedies/remedy.ts";
import { althing } from "../../daemon/visits.ts";
import { shortenTrainings } from "../shortTrainings.ts";

const EVALUATE = "althing model evaluate risk";
const ON_FILE = `${EVALUATE} --data patients.csv`;
const SCORES = "althing model evaluate --score-column bmi --outcome died --data patients.csv";
const ADD_SCORES = `awk '{ print $0 "," (NR == 1 ? "score" : NR / 1000) }' patients.csv > scores.csv; mv scores.csv patients.csv`;
const DATA_SCIENTIST = 'umask 077; althing token create "$NAME" --role data_scientist > token';

/** Returns a case whose message says to leave out a flag. */
function buildOmitted(name: string, line: string, flag: string, value = ""): Case {
	return {
		name,
		mistake: `${line} ${flag} ${value}`.trim(),
		code: "usage.invalid",
		remedy: (message) => [message.removeFlag(flag)],
	};
}

const OPTIONS: readonly Case[] = [
	buildOmitted("--force without a report", EVALUATE, "--force"),
	buildOmitted("--full-validation without --federation", EVALUATE, "--full-validation"),
	buildOmitted("a decimal mark for the test set", EVALUATE, "--decimal", "comma"),
	buildOmitted("a comparison of scores with a job", SCORES, "--against", "risk"),
	buildOmitted("a report on scores", SCORES, "--out", "report.html"),
	buildOmitted("--rows-per-person without --federation", EVALUATE, "--rows-per-person", "2"),
	{
		name: "a report on a personalized model",
		mistake: `${ON_FILE} --personal --out report.html`,
		code: "rpc.invalid_params",
		remedy: (message) => [message.removeFlag("--personal")],
	},
	{
		name: "an own model across the federation",
		mistake: `${EVALUATE} --against own --federation --epsilon 1 --delta 1e-6`,
		code: "usage.invalid",
		remedy: (message) => [`${EVALUATE} ${message.match(/--against own/)}`],
	},
	{
		name: "comparing a survival model on its test set",
		mistake: "althing model evaluate survival --against survival",
		code: "rpc.invalid_params",
		remedy: (message) => [message.addFlag("--data", "patients.csv")],
	},
	{
		name: "a horizon after the end of follow-up",
		mistake: "althing model predict survival patients.csv --horizons 1825",
		code: "model.bad_horizon",
		remedy: (message) => [message.line.replace("1825", message.match(/(?<=days = )\d+(?:\.\d+)?/))],
	},
	{
		name: "a survival model in another format",
		mistake: "althing model export survival --format tfjs",
		code: "model.wrong_format",
		remedy: (message) => [message.correct("tfjs", "onnx")],
	},
	{
		name: "an analysis of a job that is not a study",
		mistake: `${EVALUATE} --analysis 1`,
		code: "model.not_found",
		remedy: (message) => [`${message.findCommand("model ls")} | grep risk`, EVALUATE],
	},
	{
		name: "a file, for a privacy officer",
		before: [DATA_SCIENTIST.replace("data_scientist", "privacy_officer")],
		mistake: `${ON_FILE} --token-file token`,
		code: "rpc.forbidden",
		remedy: (message) => [`${EVALUATE} --token-file token ${message.find("--all-records")}`],
	},
	{
		name: "own category names, for a data scientist",
		before: [DATA_SCIENTIST],
		mistake: "althing model export risk --own-names --token-file token",
		code: "rpc.forbidden",
		remedy: (message) => [message.line.replace(" --own-names", "")],
	},
];

const RECORDS: readonly Case[] = [
	{
		name: "a word in a column of numbers",
		before: ["sed -i '2s/^[0-9]*/refused/' patients.csv"],
		mistake: SCORES.replace("bmi", "age"),
		code: "model.bad_input",
		remedy: (message) => [message.addFlag("--missing-values", "refused")],
	},
	{
		name: "an unknown class, then declaring it as missing",
		before: ["sed -i '2s/[01]$/9/' patients.csv"],
		mistake: ON_FILE,
		code: "data.unknown_label",
		remedy: (message) => [message.addFlag("--missing-values", "died=9")],
	},
	{
		name: "an unknown class, then a mapping",
		before: ["sed -i '2,$s/0$/alive/; 2,$s/1$/dead/' patients.csv"],
		mistake: ON_FILE,
		code: "data.unknown_label",
		remedy: (message) => [
			`echo 'died: { values: { alive: "0", dead: "1" } }' > mapping.yaml`,
			message.addFlag("--mapping", "mapping.yaml"),
		],
	},
	{
		name: "an empty cell",
		before: ["sed -i '2s/^[0-9]*//' patients.csv"],
		mistake: ON_FILE,
		code: "model.bad_input",
		remedy: (message) => [message.addFlag("--where", "'age is not null'")],
	},
	{
		name: "a condition that no record meets",
		mistake: `${ON_FILE} --where 'age > 95'`,
		code: "evaluation.no_records",
		remedy: (message) => [message.line.replace("95", "60")],
	},
	{
		name: "the label as another model's scores",
		before: [ADD_SCORES],
		mistake: `${ON_FILE} --against-column died`,
		code: "evaluation.bad_column",
		remedy: (message) => [message.line.replace("died", "score")],
	},
	{
		name: "a word among another model's scores",
		before: [ADD_SCORES, "sed -i '2s/[0-9.]*$/pending/' patients.csv"],
		mistake: `${ON_FILE} --against-column score`,
		code: "evaluation.bad_column",
		remedy: (message) => ["sed -i s/pending// patients.csv", message.line],
	},
	{
		name: "subgroups of the test set by a misspelled column",
		mistake: `${EVALUATE} --by wrad`,
		code: "query.unknown_column",
		remedy: (message) => [message.line.replace("wrad", "ward")],
	},
	{
		name: "subgroups of a file by a column with many values",
		mistake: `${ON_FILE} --by bmi`,
		code: "evaluation.bad_groups",
		remedy: (message) => [message.addFlag("--by", "bmi:10,25,60")],
	},
];

let fleet: Fleet;
shortenTrainings();
beforeAll(async () => {
	fleet = await Fleet.start(1);
	const [file, schema] = [join(fleet.base, "patients.csv"), join(fleet.base, "schema.yaml")];
	await writeFile(file, generatePatients());
	await writeFile(schema, SCHEMA);
	await althing(fleet.node(0), "data", "add", "patients", file, "--schema", schema);

	const train = (name: string, flags: string) =>
		althing(
			fleet.node(0),
			...`train --data patients --name ${name} ${flags}`.split(" "),
			...["--output", join(fleet.base, name)],
		);
	await train("risk", "--epsilon 1 --model logistic_regression");
	await train("survival", "--epsilon 1 --time days --event died --features age");
});
afterAll(() => fleet?.end());

const openShell = () => openWithPatients(fleet.nodes);

describe("the options of an evaluation", () => followRemedies(OPTIONS, openShell));
describe("the records of an evaluation", () => followRemedies(RECORDS, openShell));
