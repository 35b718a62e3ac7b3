/** Heuristics that locate the header among the first rows of a delimited text file. */

import { isMissingWord } from "../../../src/data/features/cellCodes.ts";
import { caseless, normalText } from "../../../src/data/features/text.ts";

/** The header must be within this many rows of the start. */
export const MAX_ROWS_ABOVE = 50;

/** Normalizes a header cell. Spreadsheet headers often contain line breaks to fit their columns. */
export function columnName(cell: string): string {
	return normalText(cell.replace(/[\s\ufeff]+/g, " "));
}

/** @param names the known names, normalized with `caseless` */
export function knownNames(row: readonly string[], names: ReadonlySet<string>): number {
	return new Set(row.map((cell) => caseless(columnName(cell)))).intersection(names).size;
}

export function isBlank(row: readonly string[]): boolean {
	return row.every((cell) => cell.trim() === "");
}

/** Whether a row is Excel's `sep=` line, or begins with a `#` that is not part of an Excel error value. */
export function isComment([first = ""]: readonly string[]): boolean {
	return /^\s*(?:#(?![A-Z]+[/!?])|sep=)/.test(first);
}

export function commonWidth(rows: readonly (readonly string[])[]): {
	readonly width: number;
	readonly share: number;
} {
	const counts = new Map<number, number>();
	const filled = rows.filter((row) => !isBlank(row));
	for (const { length } of filled) counts.set(length, (counts.get(length) ?? 0) + 1);
	const [width, count] = [...counts].reduce((most, one) => (one[1] > most[1] ? one : most), [0, 0]);
	return { width, share: count / filled.length };
}

type Rows = readonly (readonly string[])[];

/**
 * Returns the row that contains the most schema names, or undefined if no row contains any.
 * @param isOrdered whether the schema is written for files without a header
 */
export function namedHeader(rows: Rows, names: ReadonlySet<string>, isOrdered: boolean): number | undefined {
	const known = rows.slice(0, MAX_ROWS_ABOVE).map((row) => knownNames(row, names));
	const most = Math.max(0, ...known);
	if (most === 0) return undefined;
	const place = known.indexOf(most);
	const isRecord = (isOrdered || most < names.size) && hasNamesAsValues(rows[place]!, rows, names);
	return isRecord ? undefined : place;
}

/** Whether a row is a record whose categories are spelled like their columns, such as `smoker` or `spam`. */
function hasNamesAsValues(row: readonly string[], rows: Rows, names: ReadonlySet<string>): boolean {
	const others = otherRows(row, rows);
	const recurs = (cell: string, place: number) => others.some((other) => other[place] === cell);
	return (
		row.every((cell, place) => knownNames([cell], names) === 0 || recurs(cell, place)) &&
		!hasTextAboveNumbers(row, rows)
	);
}

/** Returns the row that looks like a header, or undefined if the first rows look like records. */
export function likelyHeader(rows: Rows): number | undefined {
	const first = rows.slice(0, MAX_ROWS_ABOVE);
	// A title fills few cells. The first full row is the header, or a record below a header with gaps.
	const { width } = commonWidth(rows);
	const filled = (row: readonly string[]) => row.filter((cell) => cell.trim() !== "").length;
	const fullWidth = Math.min(width, Math.max(...rows.map(lastFilled)));
	const full = first.findIndex((row) => filled(row) >= fullWidth);
	if (full < 0) return undefined;
	const isHeader = (place: number) =>
		isNumbered(rows[place]!) || !looksLikeRecord(rows[place]!, rows.slice(place + 1));
	if (isHeader(full)) return full;
	// Records with gaps may come between the header and the first full row.
	const above = [...first.keys()].slice(0, full).filter((place) => filled(first[place]!) * 2 >= width);
	return (
		above.findLast(isHeader) ??
		above.findLast((place) => hasTextAboveNumbers(first[place]!, rows.slice(place + 1)))
	);
}

export function lastFilled(row: readonly string[]): number {
	return row.findLastIndex((cell) => cell.trim() !== "") + 1;
}

export function isNumberLike(cell: string): boolean {
	return /^[+-]?[.,]*\d[\d.,]*(?:e[+-]?\d+)?$/i.test(cell.trim());
}

/** Whether a row numbers its columns as pandas does for an array, with or without an index column. */
function isNumbered(row: readonly string[]): boolean {
	const cells = row[0] === "" && row[1] === "0" && row.length > 2 ? row.slice(1) : row;
	const first = Number(cells[0]);
	return (first === 0 || first === 1) && cells.every((cell, place) => cell.trim() === String(place + first));
}

export function holdsNumbers(rows: Rows, place: number): boolean {
	return rows.filter((row) => isNumberLike(row[place] ?? "")).length * 2 >= rows.length;
}

/** Returns the other rows, without blank ones and without headers repeated by concatenation. */
function otherRows(row: readonly string[], rows: Rows): Rows {
	return rows.filter((other) => !isBlank(other) && other.some((cell, place) => cell !== row[place]));
}

/** Whether a row has numbers where other rows do, or values that recur in them. */
export function looksLikeRecord(row: readonly string[], rows: Rows): boolean {
	const others = otherRows(row, rows);
	return row.some((cell, place) => {
		const text = cell.trim();
		if (text === "") return false;
		return isNumberLike(text)
			? holdsNumbers(others, place)
			: others.some((other) => other[place]?.trim() === text);
	});
}

/** Whether a row has text above a numeric column, the strongest sign of an unknown header. */
export function hasTextAboveNumbers(row: readonly string[], below: Rows): boolean {
	const others = otherRows(row, below);
	return (
		others.length > 0 &&
		row.some(
			(cell, place) => !isNumberLike(cell) && !isMissingWord(cell.trim()) && holdsNumbers(others, place),
		)
	);
}
