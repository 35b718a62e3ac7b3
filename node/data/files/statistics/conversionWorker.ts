/**
 * The process that reads an SPSS, Stata or SAS file. It gets a `Conversion` as JSON on standard input. ReadStat cannot
 * pause, so the process blocks on its output until the node has taken it, and holds one record at a time.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { type Conversion, ConversionFault, EXIT_CODES } from "./conversion.ts";
import { openTable, type Table } from "./table/table.ts";
import { Tally } from "./table/tally.ts";
import { exceedsLimit } from "./table/unpackedSize.ts";

const PIECE_CHARACTERS = 2 ** 16;

/** Using `process.stdout` would make the pipe non-blocking. */
const print = (text: string) => writeFileSync(1, text);

function surveyTable({ variables, forEachCell }: Table) {
	const tallies = variables.map((variable) => new Tally(variable));
	let records = 0;
	forEachCell((value, column) => {
		if (column === 0) records++;
		tallies[column]!.add(value);
	});
	return { records, variables: tallies.map((tally) => tally.summarize()) };
}

function printText({ variables, forEachCell }: Table, conversion: Conversion): void {
	const labelled = new Set(conversion.labelled);
	const respelled = new Map(conversion.respelled?.map(([column, texts]) => [column, new Map(texts)]));
	let piece = "";
	function printCell(text: string, column: number): void {
		// A line with one empty cell must not look like a blank line.
		const needsQuotes = /[",\r\n]/.test(text) || (text === "" && variables.length === 1);
		piece += needsQuotes ? `"${text.replaceAll('"', '""')}"` : text;
		piece += column === variables.length - 1 ? "\r\n" : ",";
		if (piece.length < PIECE_CHARACTERS) return;
		print(piece);
		piece = "";
	}

	for (const [column, { name }] of variables.entries()) printCell(name, column);
	forEachCell((value, column) =>
		printCell(variables[column]!.writeCell(value, labelled.has(column), respelled.get(column)), column),
	);
	print(piece);
}

function listVariables({ variables }: Table) {
	return variables.map(({ name, description, isSeconds }) => ({ name, label: description, isSeconds }));
}

const TASKS: Readonly<Record<Conversion["task"], (conversion: Conversion) => void>> = {
	variables: (conversion) => print(JSON.stringify(listVariables(openTable(conversion)))),
	survey: (conversion) => print(JSON.stringify(surveyTable(openTable(conversion)))),
	text: (conversion) => printText(openTable(conversion), conversion),
	exceeds: (conversion) => print(JSON.stringify(exceedsLimit(conversion))),
};

try {
	const conversion: Conversion = JSON.parse(readFileSync(0, "utf8"));
	TASKS[conversion.task](conversion);
} catch (error) {
	if (!(error instanceof ConversionFault)) throw error;
	process.exitCode = EXIT_CODES[error.kind];
}
