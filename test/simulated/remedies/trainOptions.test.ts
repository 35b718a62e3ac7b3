/** Mistakes in the options of `althing train`. The cases share one node, which is not a member of a federation. */
import { afterAll, beforeAll, describe } from "vitest";
import { Fleet } from "../../daemon/fleet.ts";
import { generatePatients, openWithPatients, SCHEMA } from "../../daemon/remedies/patients.ts";
import { type Case, followRemedies, type Step } from "../../daemon/remedies/remedy.ts";
import { shortenTrainings } from "../shortTrainings.ts";

/** The schema and the linear model make a training quick. */
const QUICK = "--epsilon 1 --model logistic_regression";
const TRAIN = `althing train patients.csv --label died --schema schema.yaml ${QUICK}`;
const EXACT = "althing train patients.csv --label died --exact";
const SURVIVAL = "althing train patients.csv --time days --event died --schema schema.yaml --epsilon 4";
const ADD = 'althing data add "$NAME" patients.csv --schema schema.yaml';
const ON_DATASET = `althing train --data "$NAME" ${QUICK}`;
const TRAIN_FIRST = `${ON_DATASET} --output first`;
/** The IDs differ between cases, because files with the same persons share a privacy budget. */
const ADD_IDS = `awk -v name="$NAME" '{ print (NR == 1 ? "pid,visit" : name "-p" NR "," name "-v" NR) "," $0 }' patients.csv > ids.csv; mv ids.csv patients.csv`;
const NEW_PATIENTS: Step = (shell) => shell.write("new.csv", generatePatients());

const OPTIONS: readonly Case[] = [
	{
		name: "both a file and --data",
		before: [ADD],
		mistake: `${ON_DATASET} patients.csv`,
		code: "usage.invalid",
		remedy: (message) => [message.line.replace(" patients.csv", "")],
	},
	{
		name: "--federation on a node without a federation",
		before: [ADD],
		mistake: `${ON_DATASET} --federation`,
		code: "federation.none",
		remedy: (message) => [message.removeFlag("--federation")],
	},
	{
		name: "--exact with another format",
		mistake: `${EXACT} --format tfjs`,
		code: "usage.invalid",
		remedy: (message) => [message.removeFlag("--format")],
	},
	{
		name: "a format for trees",
		mistake: `${TRAIN} --format xgboost`,
		code: "model.wrong_format",
		remedy: (message) => [message.correct("xgboost", "tfjs")],
	},
	{
		name: "a label that the schema lacks",
		mistake: TRAIN.replace("died", "deid"),
		code: "train.no_column",
		remedy: (message) => [message.addFlag("--label", "died")],
	},
	{
		name: "an event that the schema lacks",
		mistake: SURVIVAL.replace("died", "deid"),
		code: "train.no_column",
		remedy: (message) => [message.addFlag("--event", "died")],
	},
	{
		name: "a label that is always empty",
		before: ["sed -i '1s/$/,cured/; 2,$s/$/,/' patients.csv"],
		mistake: EXACT.replace("died", "cured"),
		code: "data.missing_label",
		remedy: (message) => [message.addFlag("--label", "died")],
	},
	{
		name: "an event that is always empty",
		before: ["sed -i '1s/$/,cured/; 2,$s/$/,/' patients.csv"],
		mistake: "althing train patients.csv --time days --event cured --exact",
		code: "data.missing_label",
		remedy: (message) => [message.addFlag("--event", "died")],
	},
	{
		name: "a class that --categories lacks",
		before: ["sed -i '2,101s/[01]$/2/' patients.csv"],
		mistake: `${EXACT} --categories died=0,1`,
		code: "train.bad_declaration",
		remedy: (message) => [message.line.replace("0,1", "0,1,2")],
	},
	{
		name: "a dataset without a label",
		before: [
			(shell) =>
				shell.write(
					"schema.yaml",
					`${SCHEMA.replace(/label:.*/, "label: { kind: none }")}    died: { kind: yes-no }\n`,
				),
			ADD,
		],
		mistake: ON_DATASET,
		code: "usage.invalid",
		remedy: (message) => [message.addFlag("--label", "died")],
	},
	{
		name: "--rows-per-person without a person",
		before: [ADD_IDS, "echo 'ignore: [pid, visit]' >> schema.yaml"],
		mistake: `${TRAIN} --rows-per-person 2`,
		code: "usage.invalid",
		remedy: (message) => [message.addFlag("--person", "pid")],
	},
	{
		name: "another person than the schema's",
		before: [ADD_IDS, "printf 'person: pid\\nignore: [visit]\\n' >> schema.yaml"],
		mistake: `${TRAIN} --person visit`,
		code: "usage.invalid",
		remedy: (message) => [message.removeFlag("--person")],
	},
	{
		name: "another person than that of the file's earlier training",
		before: [ADD_IDS, "echo 'ignore: [pid, visit]' >> schema.yaml", `${TRAIN} --person visit --output first`],
		mistake: `${TRAIN} --person pid`,
		code: "usage.invalid",
		remedy: (message) => [message.findCommand("data rm"), message.line],
	},
	{
		name: "a folder in which one file lacks a column",
		before: [NEW_PATIENTS, "mkdir years; mv patients.csv years/1.csv; cut -d, -f1-4,6 new.csv > years/2.csv"],
		mistake: EXACT.replace("patients.csv", "years"),
		code: "train.no_column",
		remedy: (message) => [message.addFlag("--ignore", message.find("days"))],
	},
	{
		name: "a file, for a data scientist",
		before: ['umask 077; althing token create "$NAME" --role data_scientist > token'],
		mistake: `${TRAIN} --token-file token`,
		code: "rpc.forbidden",
		remedy: () => [ADD, `${ON_DATASET} --token-file token`],
	},
];

const SELECTING: readonly Case[] = [
	{
		name: "--derive without a name",
		mistake: `${TRAIN} --derive 'age>60'`,
		code: "usage.invalid",
		remedy: (message) => [message.addFlag("--derive", "'old=age>60'")],
	},
	{
		name: "a derived number without bounds",
		mistake: `${TRAIN} --derive weeks=days/7`,
		code: "train.bad_declaration",
		remedy: (message) => [
			`${TRAIN} ${message.match(/--derive \S*MIN\.\.MAX[^\s.]*/).replace("MIN..MAX", "0..53")}`,
		],
	},
	{
		name: "a derived condition with bounds",
		mistake: `${TRAIN} --derive 'old:0..1=age>60'`,
		code: "data.bad_derivation",
		remedy: (message) => [message.line.replace(":0..1", "")],
	},
	{
		name: "a category without quotes",
		mistake: `${TRAIN} --where "ward <> icu"`,
		code: "expression.invalid",
		remedy: (message) => [message.line.replace("icu", "'icu'")],
	},
	{
		name: "&& in a condition",
		mistake: `${TRAIN} --where 'age > 35 && bmi > 19'`,
		code: "expression.invalid",
		remedy: (message) => [message.correct("&&", "and")],
	},
	{
		name: "a comparison with null",
		mistake: `${TRAIN} --where 'age <> null'`,
		code: "expression.invalid",
		remedy: (message) => [message.correct("<> null", "is not null")],
	},
	{
		name: "the label among the features",
		mistake: `${TRAIN} --features age,died`,
		code: "data.bad_derivation",
		remedy: (message) => [message.addFlag("--features", "age")],
	},
	{
		name: "an event with three values",
		mistake: SURVIVAL.replace("died", "ward"),
		code: "data.bad_derivation",
		remedy: (message) => [message.addFlag("--event", message.find("ward=VALUE").replace("VALUE", "icu"))],
	},
	{
		name: "a horizon after the end of follow-up",
		mistake: `${SURVIVAL} --horizons 1825`,
		code: "data.bad_derivation",
		remedy: (message) => [message.correct("1825", "365")],
	},
];

const AGAIN = 'althing train --again "$NAME"';

const REPEATING: readonly Case[] = [
	{
		name: "a dataset that was never trained on",
		before: [ADD, NEW_PATIENTS],
		mistake: `${AGAIN} new.csv`,
		code: "train.not_found",
		remedy: (message) => [
			message.findCommand("data extend", { FILE: "new.csv" }),
			`${message.findCommand("train --data")} ${QUICK}`,
		],
	},
	{
		name: "another epsilon",
		before: [ADD],
		mistake: `${AGAIN} --epsilon 2`,
		code: "usage.invalid",
		remedy: (message) => [`${message.findCommand("train --data", { DATASET: '"$NAME"' })} ${QUICK}`],
	},
	{
		name: "new records whose values are outside the bounds",
		before: [ADD, TRAIN_FIRST, NEW_PATIENTS, "sed -i '2,$s/^/1/' new.csv"],
		mistake: `${AGAIN} new.csv --accept-mapping --answer unit:age=`,
		code: "data.unlikely_values",
		remedy: (message) => [message.addFlag("--accept")],
	},
];

let fleet: Fleet;
shortenTrainings();
beforeAll(async () => {
	fleet = await Fleet.start(1);
});
afterAll(() => fleet?.end());

function followToModel(cases: readonly Case[]): void {
	followRemedies(
		cases.map((one) => ({ check: "test -f model/model-card.md", ...one })),
		() => openWithPatients(fleet.nodes),
	);
}

describe("the options of a training", () => followToModel(OPTIONS));
describe("choosing rows and columns", () => followToModel(SELECTING));
describe("repeating a training", () => followToModel(REPEATING));
