/** Files that `althing train`, `data describe` or `data add` cannot read as they are. The cases share one node. */
import { afterAll, beforeAll, describe } from "vitest";
import { Fleet } from "../../daemon/fleet.ts";
import { openWithPatients } from "../../daemon/remedies/patients.ts";
import { type Case, followRemedies } from "../../daemon/remedies/remedy.ts";
import type { Shell } from "../../daemon/remedies/shell.ts";
import { shortenTrainings } from "../shortTrainings.ts";

const PRIVATE = "althing train patients.csv --label died --epsilon 4 --model logistic_regression";
const DESCRIBE = "althing data describe patients.csv --label died --default-bounds 0,400 --output draft.yaml";
const ADD = 'althing data add "$NAME" patients.csv --schema schema.yaml';

/** Rewrites the file with an `awk` program. */
const rewrite = (program: string) => `awk -F, '${program}' patients.csv > new.csv; mv new.csv patients.csv`;

/** Saves the patients as JSON Lines, with every third BMI as a text with a decimal comma. */
function saveWithCommas(shell: Shell): void {
	const [, ...rows] = shell.read("patients.csv").trim().split("\n");
	const lines = rows.map((row, i) => {
		const [age, sex, ward, bmi = "", days, died] = row.split(",");
		return JSON.stringify({ age, sex, ward, bmi: i % 3 ? Number(bmi) : bmi.replace(".", ","), days, died });
	});
	shell.write("patients.jsonl", lines.join("\n"));
}

const withCommas = (line: string): Case => ({
	name: "texts with a decimal comma beside stored numbers",
	before: [saveWithCommas],
	mistake: line.replace(".csv", ".jsonl"),
	code: "data.not_numeric",
	remedy: (message) => [`${message.line} ${message.match(/--decimal \w+/)}`],
});

const TRAINING: readonly Case[] = [
	{ ...withCommas(PRIVATE), check: "grep 'bmi.*number' model/model-card.md" },
	{
		name: "--hidden for a linear model",
		mistake: `${PRIVATE} --schema schema.yaml --hidden 8`,
		code: "usage.invalid",
		remedy: (message) => [message.removeFlag("--hidden")],
	},
	{
		name: "a label that is written in two ways",
		before: ["sed -i '2,200s/1$/true/; 2,200s/0$/false/' patients.csv"],
		mistake: PRIVATE,
		code: "data.unknown_label",
		remedy: (message) => [
			`echo 'died: { values: { "false": "0", "true": "1" } }' > mapping.yaml`,
			`${message.addFlag("--schema", "schema.yaml")} ${message.find("--mapping")} mapping.yaml`,
		],
	},
	{
		name: "codes that look like numbers",
		before: [rewrite('{ print $0 "," (NR == 1 ? "icd_code" : "250." (NR % 2 ? "1" : "10")) }')],
		mistake: PRIVATE,
		code: "train.bad_declaration",
		remedy: (message) => [message.addFlag("--ignore", message.find("icd_code"))],
	},
	{
		name: "one date in a column of notes",
		before: [rewrite('{ print $0 "," (NR == 1 ? "unit,notes" : NR == 5 ? "a,03/04/1991" : "b,") }')],
		mistake: PRIVATE,
		code: "data.ambiguous_dates",
		remedy: (message) => [message.addFlag("--ignore", "unit,notes")],
	},
	{
		name: "a misspelled person",
		before: [rewrite('{ print (NR == 1 ? "pid" : ENVIRON["NAME"] "-" NR) "," $0 }')],
		mistake: `${PRIVATE} --person pdi`,
		code: "data.no_person",
		remedy: (message) => [message.line.replace("pdi", "pid")],
	},
	{
		name: "a file whose dataset was extended",
		before: [
			"tail -n 100 patients.csv > rest.csv; head -n 1 patients.csv | cat - rest.csv > new.csv; sed -i '502,$d' patients.csv",
			`${PRIVATE} --schema schema.yaml --output first --json > first.json`,
			(shell) => shell.run(`althing data extend ${JSON.parse(shell.read("first.json")).dataset} new.csv`),
		],
		mistake: `${PRIVATE} --schema schema.yaml`,
		code: "usage.invalid",
		remedy: (message) => [message.findCommand("train --again")],
	},
];

const DESCRIBING: readonly Case[] = [
	{
		name: "the label as the person",
		mistake: `${DESCRIBE} --person died`,
		code: "usage.invalid",
		remedy: (message) => [message.removeFlag("--person")],
	},
	{
		name: "copying the classes of a file that has only one",
		before: ["sed -i '2,$s/1$/0/' patients.csv"],
		mistake: `${DESCRIBE} --copy-categories died`,
		code: "train.bad_declaration",
		remedy: (message) => [`${DESCRIBE} ${message.find("--categories")} died=0,1`],
	},
];

const REGISTERING: readonly Case[] = [
	withCommas(ADD),
	{
		name: "a misspelled file",
		mistake: ADD.replace("patients", "patient"),
		code: "data.unreadable",
		remedy: () => [ADD],
	},
	{
		name: "a column that the header names twice",
		before: [rewrite('{ print $0 "," $1 }')],
		mistake: ADD,
		code: "data.duplicate_column",
		remedy: (message) => [
			"sed -i '1s/age$/age2/' patients.csv; echo 'ignore: [age2]' >> schema.yaml",
			message.line,
		],
	},
	{
		name: "a date format for a column of numbers",
		mistake: `${ADD} --date-format days=dmy`,
		code: "data.bad_format",
		remedy: () => [ADD],
	},
	{
		name: "--budget-of a misspelled dataset",
		before: [
			"head -n 301 patients.csv > first.csv; sed -i 2,301d patients.csv",
			'althing data add "$NAME-first" first.csv --schema schema.yaml',
		],
		mistake: `${ADD} --budget-of "$NAME-frist" --reason 'The same patients'`,
		code: "data.bad_budget_choice",
		remedy: (message) => [
			`${message.findCommand("data ls")} | grep "$NAME-first"`,
			message.line.replace("frist", "first"),
		],
	},
	{
		name: "a condition without special categories",
		mistake: `${ADD} --purpose Research --legal-basis consent --special-categories none --special-condition research`,
		code: "usage.invalid",
		remedy: (message) => [message.removeFlag("--special-condition")],
	},
	{
		name: "JSON Lines that are cut short",
		before: [
			`awk -F, 'NR > 1 { printf "{\\"age\\":%s,\\"sex\\":\\"%s\\",\\"ward\\":\\"%s\\",\\"bmi\\":%s,\\"days\\":%s,\\"died\\":%s}\\n", $1, $2, $3, $4, $5, $6 }' patients.csv > whole.jsonl`,
			"head -c -20 whole.jsonl > patients.jsonl",
		],
		mistake: ADD.replace(".csv", ".jsonl"),
		code: "data.malformed",
		remedy: (message) => ["cp whole.jsonl patients.jsonl", message.line],
	},
];

let fleet: Fleet;
shortenTrainings();
beforeAll(async () => {
	fleet = await Fleet.start(1);
});
afterAll(() => fleet?.end());

const follow = (cases: readonly Case[], check: string) =>
	followRemedies(
		cases.map((one) => ({ check, ...one })),
		() => openWithPatients(fleet.nodes),
	);

describe("training on a file", () => follow(TRAINING, "test -f model/model-card.md"));
describe("drafting a schema", () => follow(DESCRIBING, "test -s draft.yaml"));
describe("registering a file", () => follow(REGISTERING, 'althing data show "$NAME"'));
