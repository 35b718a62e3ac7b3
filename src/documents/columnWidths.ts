/** Fits the columns of a table of results to a page. */
import { textWidthPx } from "../charts/svg.ts";
import { linesOf, type ResultsTable } from "./blocks.ts";

/** The width of a page's text and of a cell's padding, in ems of the table's font as {@link textWidthPx} estimates them. */
const [PAGE_EMS, PADDING_EMS] = [70, 1.2];
/** Wider cells wrap. */
const MAX_CELL_EMS = 20;
/** The space after the estimate in `25 [22, 30]` and `1.2 (0.9 to 1.6)`. */
const BEFORE_INTERVAL = /(?<=^\S+) (?=\[|\(.* to )/;

/** Returns each column's width in ems. Titles may wrap between words, and other cells only if they are very long. */
export function columnWidths({ columns, rows, indented = [] }: ResultsTable): number[] {
	const indent = indented.length > 0 ? 1.5 : 0;
	return columns.map((title, at) => {
		const titleEms = Math.max(...linesOf(title).map((line) => textWidthPx(line, 1.1)));
		const lines = rows.flatMap((row) => linesOf(row[at] ?? ""));
		const cellEms = lines.reduce((most, line) => Math.max(most, textWidthPx(line, 1)), 0);
		const ems = Math.max(Math.min(titleEms, MAX_CELL_EMS * 0.7), cellEms + (at === 0 ? indent : 0));
		return Math.min(ems, MAX_CELL_EMS) + PADDING_EMS;
	});
}

/**
 * Fits a table that is wider than a page. It puts intervals under their estimates if that saves a part, and splits the rest
 * into several tables, each of which repeats the first column.
 */
export function fittedTables(table: ResultsTable): ResultsTable[] {
	const rows = table.rows.map((row) =>
		row.map((cell, at) => (at === 0 ? cell : cell.replace(BEFORE_INTERVAL, "\n"))),
	);
	const [wide, narrow] = [splitTables(table), splitTables({ ...table, rows })];
	return narrow.length < wide.length ? narrow : wide;
}

function splitTables(table: ResultsTable): ResultsTable[] {
	const [first = 0, ...widths] = columnWidths(table);
	const parts = [{ picked: [0], ems: first }];
	for (const [at, ems] of widths.entries()) {
		if (parts.at(-1)!.ems + ems > PAGE_EMS) parts.push({ picked: [0], ems: first });
		parts.at(-1)!.picked.push(at + 1);
		parts.at(-1)!.ems += ems;
	}
	return parts.map(({ picked }, part) => ({
		...table,
		title: part === 0 ? table.title : `${table.title} (continued)`,
		columns: picked.map((at) => table.columns[at]!),
		rows: table.rows.map((row) => picked.map((at) => row[at] ?? "")),
	}));
}
