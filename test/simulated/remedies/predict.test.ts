/**
 * Mistakes in predicting, exporting and comparing. The cases share the classifier `risk`, the regression `stay` and the
 * study `fits`, which has two fits.
 */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, describe } from "vitest";
import type { Fleet } from "../../daemon/fleet.ts";
import { generatePatients, openWithPatients } from "../../daemon/remedies/patients.ts";
import { type Case, followRemedies, type Step } from "../../daemon/remedies/remedy.ts";
import { althing } from "../../daemon/visits.ts";
import { shortenTrainings } from "../shortTrainings.ts";
import { startMembers } from "./members.ts";

const STUDY = `name: fits
technique: study
data: { set: patients }
privacy: { mechanism: none }
analyses:
  - { kind: glm, family: binomial, formula: died ~ age }
  - { kind: glm, family: binomial, formula: died ~ age + bmi }
`;

const PATIENTS_FOR_NOISY_METRICS = 4000;
const EVALUATE = "althing model evaluate risk";
const ON_FILE = `${EVALUATE} --data patients.csv`;
const ON_FIT = "althing model evaluate fits --analysis 1";
const DATA_SCIENTIST = 'umask 077; althing token create "$NAME" --role data_scientist > token';

/** Returns a case whose message says to leave out a flag. */
function omitting(name: string, line: string, flag: string, code: string): Case {
	return { name, mistake: `${line} ${flag}`, code, remedy: () => [line] };
}

/**
 * Registers new patients at several members.
 * @param variables the names of the variables with the members' data directories
 */
function registerAt(variables: readonly string[], formatCommand: (file: string) => string): Step[] {
	return variables.flatMap((variable): Step[] => [
		(shell) => shell.write(`${variable}.csv`, generatePatients(PATIENTS_FOR_NOISY_METRICS)),
		`${formatCommand(`${variable}.csv`)} --data-dir "$${variable}"`,
	]);
}

const PREDICTING: readonly Case[] = [
	{
		name: "a JSON record that lacks a number",
		before: [`echo '[{ "sex": "F", "ward": "icu", "bmi": 25, "days": 3 }]' > rows.json`],
		mistake: "althing model predict risk rows.json",
		code: "data.wrong_columns",
		remedy: (message) => [`sed -i 's/{/{ "${message.find("age")}": 60,/' rows.json`, message.line],
	},
	{
		name: "a JSON record that lacks a category",
		before: [`echo '[{ "age": 60, "sex": "F", "bmi": 25, "days": 3 }]' > rows.json`],
		mistake: "althing model predict risk rows.json",
		code: "data.wrong_columns",
		remedy: (message) => [`sed -i 's/{/{ "${message.find("ward")}": null,/' rows.json`, message.line],
	},
	{
		name: "a row of totals",
		before: ["cp patients.csv total.csv", "head -1 patients.csv | sed 's/[^,]//g; s/^/Total/' >> total.csv"],
		mistake: "althing model predict risk total.csv",
		code: "data.not_records",
		remedy: (message) => ["sed -i '$d' total.csv", message.line],
	},
	{
		name: "values in another unit",
		before: ["printf 'age,sex,ward,bmi,days\\n720,F,icu,25,3\\n840,M,icu,30,5\\n' > months.csv"],
		mistake: "althing model predict risk months.csv",
		code: "data.unlikely_values",
		remedy: (message) => [message.addFlag("--accept")],
	},
	{
		name: "a mapping for JSON rows without names",
		before: [`echo '[[60, "F", "icu", 25, 3]]' > rows.json`, "echo 'age: Alter' > mapping.yaml"],
		mistake: "althing model predict risk rows.json --mapping mapping.yaml",
		code: "usage.invalid_file",
		remedy: (message) => [message.addFlag("--no-mapping")],
	},
	{
		name: "a mapping for a file that has the schema's names",
		before: ["echo 'age: Alter' > mapping.yaml"],
		mistake: "althing model predict risk patients.csv --mapping mapping.yaml",
		code: "data.wrong_columns",
		remedy: (message) => [message.addFlag("--no-mapping")],
	},
	omitting(
		"a threshold for a regression",
		"althing model predict stay patients.csv",
		"--threshold 0.5",
		"model.bad_threshold",
	),
	{
		name: "a study with two fits",
		mistake: "althing model predict fits patients.csv",
		code: "model.several_fits",
		remedy: (message) => [message.addFlag("--analysis", "2")],
	},
	{
		name: "the personal model of a study",
		mistake: "althing model predict fits patients.csv --analysis 1 --personal",
		code: "model.no_personal",
		remedy: (message) => [message.removeFlag("--personal")],
	},
];

const EXPORTING: readonly Case[] = [
	{
		name: "a fit that the study lacks",
		mistake: "althing model export fits --output model --analysis 3",
		code: "model.not_found",
		remedy: (message) => [message.addFlag("--analysis", "2")],
		check: "test -s model/model.onnx",
	},
	{
		name: "a linear model in a format for trees",
		mistake: "althing model export risk --output model --format xgboost",
		code: "model.wrong_format",
		remedy: (message) => [message.correct("xgboost", "safetensors")],
	},
	omitting("horizons for a regression", "althing model export stay", "--horizons 30", "model.bad_horizon"),
];

const EVALUATING: readonly Case[] = [
	omitting(
		"thresholds for a regression's test set",
		"althing model evaluate stay",
		"--thresholds 0.5",
		"rpc.invalid_params",
	),
	omitting(
		"thresholds for a regression on a file",
		"althing model evaluate stay --data patients.csv",
		"--thresholds 0.5",
		"rpc.invalid_params",
	),
	omitting("an outcome for a job's model", ON_FILE, "--outcome died", "usage.invalid"),
	{
		name: "a report on the test set",
		mistake: `${EVALUATE} --out report.html`,
		code: "usage.invalid",
		remedy: (message) => [message.addFlag("--all-records")],
		check: "test -s report.html",
	},
	{
		name: "a font for an HTML report",
		mistake: `${ON_FILE} --out report.html --font font.ttf`,
		code: "usage.bad_font",
		remedy: (message) => [message.removeFlag("--font")],
		check: "test -s report.html",
	},
	{
		name: "subgroups of a study's fit",
		mistake: `${ON_FIT} --by sex`,
		code: "evaluation.not_for_fits",
		remedy: (message) => [message.addFlag("--all-records")],
	},
	{
		name: "a comparison of a study's fit",
		mistake: `${ON_FIT} --against risk`,
		code: "evaluation.not_for_fits",
		remedy: (message) => [message.addFlag("--data", "patients.csv")],
	},
	{
		name: "a comparison of a study's fit with an own model",
		mistake: `${ON_FIT} --against own`,
		code: "evaluation.not_for_fits",
		remedy: (message) => [
			(shell) => shell.write("own.csv", generatePatients()),
			`${message.findCommand("train", { FILE: "own.csv" })} --label died --schema schema.yaml --json > trained.json`,
			(shell) =>
				shell.run(
					`${message.addFlag("--against", JSON.parse(shell.read("trained.json")).job)} ${message.find("--data")} patients.csv`,
				),
		],
	},
	{
		name: "the personal model of a study's fit",
		mistake: `${ON_FIT} --personal`,
		code: "evaluation.not_for_fits",
		remedy: (message) => [message.removeFlag("--personal")],
	},
	{
		name: "a dataset with another schema",
		before: [
			"sed -i 's/18, 100/0, 120/; /days:/d' schema.yaml; echo 'ignore: [days]' >> schema.yaml",
			'althing data add "$NAME" patients.csv --schema schema.yaml',
		],
		mistake: `${EVALUATE} --data "$NAME" --all-records`,
		code: "evaluation.other_records",
		remedy: (message) => [message.addFlag("--data", "patients.csv")],
	},
	{
		name: "a study's fit, for a data scientist",
		before: [
			DATA_SCIENTIST,
			...registerAt(
				["ALTHING_DATA_DIR", "SECOND", "THIRD"],
				(file) => `althing data add "$NAME" ${file} --schema schema.yaml`,
			),
		],
		mistake: `${ON_FIT} --token-file token`,
		code: "rpc.forbidden",
		remedy: (message) => [
			`${message.addFlag("--data", '"$NAME"')} ${message.match(/--federation --epsilon/)} 2`,
		],
	},
	{
		name: "scores in a file, across the federation",
		mistake:
			"althing model evaluate --score-column age --outcome died --data patients.csv --federation --epsilon 2",
		code: "usage.invalid",
		remedy: (message) => [
			message.findCommand("data add", { NAME: '"$NAME"', SCHEMA: "schema.yaml" }),
			message.findCommand("data publish", { NAME: '"$NAME"' }),
			...registerAt(
				["SECOND", "THIRD"],
				(FILE) =>
					`${message.findCommand("--schema-from", { NAME: '"$NAME"', FILE }).replace("YOUR_ORGANIZATION", "North")} --wait 60`,
			),
			message.addFlag("--data", '"$NAME"'),
		],
	},
];

let fleet: Fleet;
shortenTrainings();
beforeAll(async () => {
	fleet = await startMembers();
	const train = (name: string, flags: string) =>
		althing(
			fleet.node(0),
			...`train --data patients --epsilon 1 --name ${name} ${flags}`.split(" "),
			...["--output", join(fleet.base, name)],
		);
	await train("risk", "--model logistic_regression");
	await train("stay", "--model linear_regression --label days");

	const study = join(fleet.base, "study.yaml");
	await writeFile(study, STUDY);
	const { id } = await althing(fleet.node(0), "job", "submit", study);
	await fleet.node(0).untilCompleted(id);
});
afterAll(() => fleet?.end());

const openShell = () => openWithPatients(fleet.nodes);

describe("predicting", () => followRemedies(PREDICTING, openShell));
describe("exporting", () => followRemedies(EXPORTING, openShell));
describe("evaluating and comparing", () => followRemedies(EVALUATING, openShell));
