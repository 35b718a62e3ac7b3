/** Mistakes in the file, the schema and the options of `althing data add`. The cases share one node. */
import { afterAll, beforeAll, describe } from "vitest";
import { Fleet } from "../../daemon/fleet.ts";
import { openWithPatients } from "../../daemon/remedies/patients.ts";
import { type Case, followRemedies, type Step } from "../../daemon/remedies/remedy.ts";
import { shortenTrainings } from "../shortTrainings.ts";

const ADD = 'althing data add "$NAME" patients.csv --schema schema.yaml';
const MAPPED = `${ADD} --mapping mapping.yaml`;
const NO_AGE = "sed -i '2s/^[0-9]*//' patients.csv";
const NO_HEADER = "sed -i 1d patients.csv";

function setKey(key: string, value: unknown): Step {
	return (shell) => shell.setKey("schema.yaml", key, value);
}

/** Appends a column to the file, in which the records repeat these cells. */
function addCells(name: string, cells: readonly string[]): Step {
	return (shell) => {
		const [header, ...records] = shell.read("patients.csv").trimEnd().split("\n");
		const lines = records.map((record, row) => `${record},${cells[row % cells.length]}`);
		shell.write("patients.csv", `${header},${name}\n${lines.join("\n")}\n`);
	};
}

function addColumn(name: string, column: object, cells: readonly string[]): Step[] {
	return [addCells(name, cells), setKey(`features.columns.${name}`, column)];
}

const DATE = { kind: "date", bounds: ["2000-01-01", "2030-12-31"] };

const OPTIONS: readonly Case[] = [
	{
		name: "a schema file without its extension",
		mistake: ADD.replace(".yaml", ""),
		code: "data.unknown_description",
		remedy: () => [ADD],
	},
	{
		name: "--budget-of without a reason",
		mistake: `${ADD} --budget-of "$NAME"`,
		code: "data.bad_budget_choice",
		remedy: (message) => [message.addFlag("--reason", "'Other patients'")],
	},
	{
		name: "a separate budget for a copy",
		before: [ADD.replace("$NAME", "$NAME-first")],
		mistake: `${ADD} --budget-of "$NAME" --reason copy`,
		code: "data.bad_budget_choice",
		remedy: (message) => [
			message.removeFlag("--reason").replace(`${message.find("--budget-of")} "$NAME"`, ""),
		],
	},
	{
		name: "a capacity below the number of records",
		mistake: `${ADD} --capacity 100`,
		code: "data.over_capacity",
		remedy: (message) => [`${ADD} --capacity ${message.match(/\d+(?=\D*$)/)}`],
	},
	{
		name: "an empty mapping",
		before: ["echo '{}' > mapping.yaml"],
		mistake: MAPPED,
		code: "data.bad_mapping",
		remedy: () => [ADD],
	},
	{
		name: "a mapping whose codes are the wrong way around",
		before: ["sed -i s/,F,/,female,/ patients.csv", "echo 'sex: { values: { F: female } }' > mapping.yaml"],
		mistake: MAPPED,
		code: "data.bad_mapping",
		remedy: (message) => [
			`echo 'sex: { values: { female: ${message.find("F")} } }' > mapping.yaml`,
			message.line,
		],
	},
	{
		name: "a mapping of a number that stands for a missing value",
		before: [
			"sed -i '2s/^[0-9]*/999/' patients.csv",
			setKey("features.columns.age.missing", 60),
			`echo 'age: { values: { "999": 60 } }' > mapping.yaml`,
		],
		mistake: MAPPED,
		code: "data.bad_mapping",
		remedy: (message) => [
			`echo 'age: { ${message.find("missingValues")}: [999] }' > mapping.yaml`,
			message.line,
		],
	},
];

const CELLS: readonly Case[] = [
	{
		name: "an empty cell",
		before: [NO_AGE],
		mistake: ADD,
		code: "data.not_numeric",
		remedy: (message) => [setKey(`features.columns.age.${message.find("missing")}`, 60), message.line],
	},
	{
		name: "a censored value",
		before: ["sed -i '2s/^[0-9]*/> 89/' patients.csv"],
		mistake: ADD,
		code: "data.not_numeric",
		remedy: (message) => [(shell) => shell.write("mapping.yaml", message.match(/(?<=`)age: [^`]+/)), MAPPED],
	},
	{
		name: "a column of text that is declared as numbers",
		before: [setKey("features.columns.ward", { kind: "number", bounds: [0, 9] })],
		mistake: ADD,
		code: "data.not_numeric",
		remedy: (message) => [
			"sed -i '/^    ward:/,/^    bmi:/{/bmi:/!d}' schema.yaml",
			setKey(message.find("ignore"), ["ward"]),
			message.line,
		],
	},
	{
		name: "other words for yes and no",
		before: addColumn("smoker", { kind: "yes-no" }, ["current", "never", "no"]),
		mistake: ADD,
		code: "data.not_numeric",
		remedy: (message) => [
			setKey(`features.columns.smoker.${message.find("yes")}`, ["current"]),
			setKey(`features.columns.smoker.${message.find("no")}`, ["never", "no"]),
			message.line,
		],
	},
	{
		name: "a class that the schema lacks",
		before: ["sed -i '2,9s/[01]$/2/' patients.csv"],
		mistake: ADD,
		code: "data.unknown_label",
		remedy: (message) => [setKey("label.classes", ["0", "1", "2"]), message.line],
	},
	{
		name: "a missing label",
		before: ["sed -i '2,9s/[01]$//' patients.csv"],
		mistake: ADD,
		code: "data.missing_label",
		remedy: (message) => [
			setKey("label", { kind: "none" }),
			setKey("features.columns.died", { kind: "category", values: ["0", "1"] }),
			message.line,
			`althing train --data "$NAME" ${message.find("--label")} died --epsilon 1 --model logistic_regression`,
		],
	},
	{
		name: "values outside the bounds",
		before: ["sed -i '2,$s/^/1/' patients.csv"],
		mistake: ADD,
		code: "data.unlikely_values",
		remedy: (message) => [message.addFlag("--accept")],
	},
	{
		name: "dates in an unknown order",
		before: addColumn("admitted", DATE, ["01/02/2020", "03/04/2021", "05/06/2022"]),
		mistake: ADD,
		code: "data.ambiguous_dates",
		remedy: (message) => [`${message.line} ${message.match(/--date-format [dmy]{3}/)}`],
	},
	{
		name: "dates with two-digit years",
		before: addColumn("born", { ...DATE, bounds: ["1900-01-01", "2030-12-31"] }, ["21/02/20", "23/04/15"]),
		mistake: `${ADD} --date-format dmy`,
		code: "data.ambiguous_dates",
		remedy: (message) => [setKey("features.columns.born.bounds", DATE.bounds), message.line],
	},
	{
		name: "numbers with an unknown decimal mark",
		before: [
			// The decimal points of another column would settle the question.
			"sed -i 's/[.][0-9]//' patients.csv",
			...addColumn("cost", { kind: "number", bounds: [0, 9000] }, ['"1,200"', '"3,450"', '"2,725"']),
		],
		mistake: ADD,
		code: "data.ambiguous_numbers",
		remedy: (message) => [`${message.line} ${message.match(/--decimal \w+/)}`],
	},
	{
		name: "one number with another decimal mark",
		before: addColumn("kg", { kind: "number", bounds: [0, 200] }, ['"62,0"', ...Array(700).fill("70.5")]),
		mistake: ADD,
		code: "data.not_numeric",
		remedy: (message) => [
			setKey(`features.columns.kg.${message.find("unreadable")}`, "missing"),
			setKey("features.columns.kg.missing", "middle"),
			setKey(`features.columns.kg.${message.match(/(?<=`)decimal/)}`, "point"),
			message.line,
		],
	},
	{
		name: "a record without a person",
		before: [addCells("pid", [...Array.from({ length: 299 }, (_, person) => `p${person}`), ""])],
		mistake: `${ADD} --person pid`,
		code: "data.missing_person",
		remedy: (message) => ["sed -i '/,$/d' patients.csv", message.line],
	},
];

const FILES: readonly Case[] = [
	{
		name: "no header",
		before: [NO_HEADER, addCells("1", ["2"]), setKey("ignore", ["room"])],
		mistake: ADD,
		code: "data.no_header",
		remedy: (message) => [
			setKey(message.find("columnOrder"), ["age", "sex", "ward", "bmi", "days", "died", "room"]),
			message.line,
		],
	},
	{
		name: "a line with too many cells",
		before: ["sed -i '300s/$/,1,2/' patients.csv"],
		mistake: ADD,
		code: "data.malformed",
		remedy: (message) => [`sed -i '${message.find("300")}s/,1,2$//' patients.csv`, message.line],
	},
	{
		name: "a wrong encoding",
		before: [String.raw`LC_ALL=C sed -i '2,9s/,[FM],/,m\xe4nnlich,/' patients.csv`],
		mistake: `${ADD} --encoding utf-8`,
		code: "data.malformed",
		remedy: (message) => [`${ADD} ${message.find("--encoding")} windows-1252`],
	},
];

let fleet: Fleet;
shortenTrainings();
beforeAll(async () => {
	fleet = await Fleet.start(1);
});
afterAll(() => fleet?.end());

const openShell = () => openWithPatients(fleet.nodes);

describe("the options of a registration", () => followRemedies(OPTIONS, openShell));
describe("cells that do not fit the schema", () => followRemedies(CELLS, openShell));
describe("files that cannot be read", () => followRemedies(FILES, openShell));
