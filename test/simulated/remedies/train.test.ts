/** Mistakes in `althing train` and in registering a file. The cases share three members of a federation. */
import { afterAll, beforeAll, describe } from "vitest";
import { Fleet } from "../../daemon/fleet.ts";
import { generatePatients, openWithPatients, SCHEMA } from "../../daemon/remedies/patients.ts";
import { type Case, followRemedies, type Step } from "../../daemon/remedies/remedy.ts";
import { shortenTrainings } from "../shortTrainings.ts";

/** The schema and the linear model make a training quick. */
const QUICK = "--schema schema.yaml --model logistic_regression";
const TRAIN = `althing train patients.csv --label died --epsilon 1 ${QUICK}`;
const TRAINED = "test -f model/model-card.md";
const ADD = 'althing data add "$NAME" patients.csv';
const ADDED = 'althing data show "$NAME"';
const RENAME_AGE = "sed -i 1s/age/Alter/ patients.csv";
const MAP_AGE = "echo 'age: Alter' > mapping.yaml";
const FEW_PATIENTS: Step = (shell) => shell.write("patients.csv", generatePatients(150));

/** What the user knows about the columns without reading the records. */
const PUBLIC_KNOWLEDGE: Readonly<Record<string, string>> = {
	age: "18,100",
	sex: "F,M",
	ward: "cardiology,icu,surgery",
	bmi: "10,60",
	days: "0,365",
	died: "0,1",
};

const DECLARATIONS = Object.entries(PUBLIC_KNOWLEDGE)
	.map(([name, values]) => `${/sex|ward|died/.test(name) ? "--categories" : "--bounds"} ${name}=${values}`)
	.join(" ");

function fillSchema(file: string): Step {
	return (shell) => {
		const filled = shell
			.read(file)
			.replace("classes: FILL", "classes: [0, 1]")
			.replace(
				/^( +(\w+): \{.*?)(?:\[ ?FILL, FILL ?\]|FILL)/gm,
				(_, start, column) => `${start}[${PUBLIC_KNOWLEDGE[column]}]`,
			);
		shell.write(file, filled);
	};
}

const TRAINING: readonly Case[] = [
	{
		name: "no label",
		mistake: `althing train patients.csv --epsilon 1 ${QUICK}`,
		code: "usage.invalid",
		remedy: (message) => [message.addFlag("--label", "died")],
	},
	{
		name: "neither --epsilon nor --exact",
		mistake: "althing train patients.csv --label died",
		code: "usage.invalid",
		remedy: (message) => [message.addFlag("--exact")],
	},
	{
		name: "a misspelled label",
		mistake: "althing train patients.csv --label deid --exact",
		code: "train.no_column",
		remedy: (message) => [message.correct("deid", "died")],
	},
	{
		name: "an unknown kind of model",
		mistake: TRAIN.replace("logistic_regression", "logit"),
		code: "usage.invalid",
		remedy: (message) => [message.correct("logit", "logistic_regression")],
	},
	{
		name: "an existing model, then --force",
		before: [TRAIN],
		mistake: TRAIN,
		code: "model.file_exists",
		remedy: (message) => ["rm model/model-card.md", message.addFlag("--force")],
	},
	{
		name: "an existing model, then the suggested folder",
		before: ["mkdir model; touch model/model-card.md"],
		mistake: TRAIN,
		code: "model.file_exists",
		remedy: (message) => [message.addFlag("--output", message.match(/\S+model-2/))],
		check: "test -f model-2/model-card.md",
	},
	{
		name: "a file as the output folder",
		mistake: `${TRAIN} --output schema.yaml`,
		code: "train.bad_output",
		remedy: (message) => [message.addFlag("--output", "model")],
	},
	{
		name: "too few records, then the suggested schema file",
		before: [FEW_PATIENTS],
		mistake: "althing train patients.csv --label died --epsilon 0.2 --model logistic_regression",
		code: "train.too_few_records",
		remedy: (message) => [fillSchema(message.match(/\S+\.schema\.yaml/)), message.findCommand("train")],
	},
	{
		name: "too few records, then the suggested flags",
		before: [FEW_PATIENTS],
		mistake: "althing train patients.csv --label died --epsilon 0.2 --model logistic_regression",
		code: "train.too_few_records",
		remedy: (message) => {
			const flags = message.match(/^ +--bounds .*/m);
			return [message.line + flags.replace(/(\w+)=\S+/g, (_, name) => `${name}=${PUBLIC_KNOWLEDGE[name]}`)];
		},
	},
	{
		name: "an exhausted budget",
		before: [`${ADD} --schema schema.yaml`, 'althing budget set "$NAME" --epsilon 0.5'],
		mistake: 'althing train --data "$NAME" --epsilon 1 --model logistic_regression',
		code: "budget.exceeded",
		remedy: (message) => [message.line.replace("--epsilon 1", `--epsilon ${message.match(/\b0\.[45]\d*/)}`)],
	},
	{
		name: "an exhausted budget, then a higher limit",
		before: [`${ADD} --schema schema.yaml`, 'althing budget set "$NAME" --epsilon 0.5'],
		mistake: 'althing train --data "$NAME" --epsilon 1 --model logistic_regression',
		code: "budget.exceeded",
		remedy: (message) => [`${message.findCommand("budget set")} "$NAME" --epsilon 2`, message.line],
	},
	{
		name: "an identifier that repeats, without --person",
		before: [`awk '{ print (NR == 1 ? "id" : int(NR / 2)) "," $0 }' patients.csv > visits.csv`],
		mistake: "althing train visits.csv --label died --epsilon 8 --model logistic_regression",
		code: "data.choose_unit",
		remedy: (message) => [message.addFlag("--person", "id")],
	},
	{
		name: "a label with cells that are not numbers",
		before: ["sed -i '2,9s/,[0-9.]*,\\([0-9]*,[01]\\)$/,<5,\\1/' patients.csv"],
		mistake: "althing train patients.csv --label bmi --epsilon 8 --model linear_regression",
		code: "data.not_numeric",
		remedy: (message) => ["sed -i '/<5/d' patients.csv", message.line],
	},
	{
		name: "a column that is named twice",
		before: ["sed -i 1s/days/age/ patients.csv"],
		mistake: TRAIN,
		code: "data.duplicate_column",
		remedy: (message) => [`sed -i 1s/${message.find("age")}/days/2 patients.csv`, message.line],
	},
	{
		name: "bounds in the wrong order",
		mistake: "althing train patients.csv --label died --exact --bounds age=110,0",
		code: "train.bad_declaration",
		remedy: (message) => [message.correct("110,0", "0,110")],
	},
	{
		name: "a mapping without a schema",
		before: [RENAME_AGE, MAP_AGE],
		mistake:
			"althing train patients.csv --label died --epsilon 1 --model logistic_regression --mapping mapping.yaml",
		code: "usage.invalid",
		remedy: (message) => [message.addFlag("--schema", "schema.yaml")],
	},
	{
		name: "a time without an event",
		mistake: "althing train patients.csv --time days --epsilon 4 --schema schema.yaml",
		code: "usage.invalid",
		remedy: (message) => [message.addFlag("--event", "died")],
	},
	{
		name: "a misspelled dataset",
		before: [`${ADD} --schema schema.yaml`],
		mistake: "althing train --data patiens --epsilon 1 --model logistic_regression",
		code: "data.not_found",
		remedy: (message) => [
			`${message.findCommand("data ls")} | grep "$NAME"`,
			message.line.replace("patiens", '"$NAME"'),
		],
	},
	{
		name: "training again on the same file",
		before: ['cp patients.csv "$NAME.csv"', `${TRAIN.replace("patients", '"$NAME"')} --output first`],
		mistake: 'althing train --again "$NAME" "$NAME.csv"',
		code: "data.nothing_new",
		remedy: (message) => [message.findCommand("train --again")],
	},
];

const REGISTERING: readonly Case[] = [
	{
		name: "no schema",
		mistake: ADD,
		code: "usage.invalid",
		remedy: (message) => [
			`${message.findCommand("data describe")} patients.csv --output draft.yaml`,
			fillSchema("draft.yaml"),
			message.addFlag("--schema", "draft.yaml"),
		],
	},
	{
		name: "a draft that was not filled in",
		before: ["althing data describe patients.csv --output draft.yaml"],
		mistake: `${ADD} --schema draft.yaml`,
		code: "usage.open_description",
		remedy: (message) => [
			`${message.findCommand("data describe")} patients.csv --output second.yaml ${message.find("--default-bounds")} 0,365 ${message.find("--copy-categories")} sex,ward`,
			message.line.replace("draft", "second"),
		],
	},
	{
		name: "a draft that would replace a file",
		mistake: "althing data describe patients.csv --output schema.yaml",
		code: "usage.file_exists",
		remedy: (message) => [message.addFlag("--force")],
		check: "grep FILL schema.yaml",
	},
	{
		name: "a column with another name",
		before: [RENAME_AGE],
		mistake: `${ADD} --schema schema.yaml`,
		code: "data.wrong_columns",
		remedy: (message) => [MAP_AGE, message.addFlag("--mapping", "mapping.yaml")],
	},
	{
		name: "a column that the schema lacks",
		before: [(shell) => shell.write("schema.yaml", SCHEMA.replace(/ +days:.*\n/, ""))],
		mistake: `${ADD} --schema schema.yaml`,
		code: "data.wrong_columns",
		remedy: (message) => [
			(shell) => shell.setKey("schema.yaml", message.find("ignore"), [message.find("days")]),
			message.line,
		],
	},
	{
		name: "a word in a column of numbers",
		before: ["sed -i '2s/^[0-9]*/unknown/' patients.csv"],
		mistake: `${ADD} --schema schema.yaml`,
		code: "data.not_numeric",
		remedy: (message) => [
			(shell) => shell.setKey("schema.yaml", `features.columns.age.${message.find("missing")}`, "middle"),
			message.addFlag("--missing-values", "unknown"),
		],
	},
	{
		name: "a column in another unit",
		before: ["sed -i '2,$s/\\.//; 2,$s/,\\([0-9][0-9]\\),\\([0-9]*,[01]\\)$/,\\10,\\2/' patients.csv"],
		mistake: `${ADD} --schema schema.yaml`,
		code: "data.unlikely_values",
		remedy: (message) => [
			"echo 'bmi: { factor: 0.1 }' > mapping.yaml",
			message.addFlag("--mapping", "mapping.yaml"),
		],
	},
	{
		name: "a name that another dataset has",
		before: [`${ADD} --schema schema.yaml`],
		mistake: `${ADD} --schema schema.yaml`,
		code: "data.exists",
		remedy: (message) => ['althing data rm "$NAME"', message.line],
	},
	{
		name: "the schema of a misspelled member",
		before: [`${ADD} --schema schema.yaml --publish --data-dir "$SECOND"`],
		mistake: `${ADD} --schema-from Harbr --wait 60`,
		code: "federation.member_not_found",
		remedy: (message) => [message.correct("Harbr", "Harbor")],
	},
];

let proposal: Promise<void>;

/** Harbor proposes a training on its own file. Its command keeps waiting for the other members. */
const PROPOSE: Step = (shell) => {
	shell.write("harbor.csv", generatePatients());
	proposal = shell.start(
		`althing --data-dir "$SECOND" train harbor.csv --label died --epsilon 2 --model logistic_regression ${DECLARATIONS} --federation --name "$NAME" --yes`,
	);
};

/** A training across the federation is slow, so only one case runs it. */
const FINISH_TRAINING: Step = async (shell) => {
	shell.write("lakeside.csv", generatePatients());
	await shell.run('althing --data-dir "$THIRD" job approve "$NAME" --file lakeside.csv --wait 60');
	await proposal;
	await shell.run(TRAINED);
};
const ACCEPTED = `althing job status "$NAME" --json | grep '"decision": "accepted"'`;

const APPROVING: readonly Case[] = [
	{
		name: "no file",
		mistake: 'althing job approve "$NAME" --wait 60',
		code: "job.needs_file",
		remedy: (message) => [message.findCommand("job approve", { FILE: "patients.csv" })],
		check: FINISH_TRAINING,
	},
	{
		name: "a column with another name, then the suggested mapping",
		before: [RENAME_AGE],
		mistake: 'althing job approve "$NAME" --file patients.csv --wait 60',
		code: "data.wrong_columns",
		remedy: (message) => [message.findCommand("--accept-mapping")],
	},
	{
		name: "categories with other codes, then the written mapping",
		before: ["sed -i 's/,F,/,female,/; s/,M,/,male,/' patients.csv"],
		mistake: 'althing job approve "$NAME" --file patients.csv --wait 60',
		code: "data.mapping_needed",
		remedy: (message) => [message.addFlag("--mapping", message.match(/\S+\.mapping\.yaml/))],
	},
];

let fleet: Fleet;
shortenTrainings();
beforeAll(async () => {
	fleet = await Fleet.start(3, (index) => ({ organization: ["North", "Harbor", "Lakeside"][index]! }));
	await fleet.found();
});
afterAll(() => fleet?.end());

const openShell = () => openWithPatients(fleet.nodes);

describe("training alone", () =>
	followRemedies(
		TRAINING.map((one) => ({ check: TRAINED, ...one })),
		openShell,
	));

describe("registering a file", () =>
	followRemedies(
		REGISTERING.map((one) => ({ check: ADDED, ...one })),
		openShell,
	));

describe("approving another member's training", () =>
	followRemedies(
		APPROVING.map(({ before = [], ...one }) => ({ check: ACCEPTED, ...one, before: [PROPOSE, ...before] })),
		openShell,
	));
