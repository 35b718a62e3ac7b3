/** Heuristics that locate the header among the first rows of a delimited text file. */

import { isMissingWord } from "#src/data/features/cellCodes.ts";
import { LIMIT_SIGNS } from "#src/data/features/numberTexts.ts";
import { caseless, normalText } from "#src/data/features/text.ts";

/** The header must be within this many rows of the start. */
export const MAX_ROWS_ABOVE = 50;
/** With fewer records, a value that occurs once is no surprise. */
const MIN_CATEGORY_RECORDS = 20;
/** A column holds categories if at most this share of its cells occur once. */
const MAX_UNIQUE_SHARE = 0.02;
/** At most this share of rows has a surplus cell, or repeats the header. */
const MAX_STRAY_SHARE = 0.1;
/** Words that records have in place of a value, besides those that are read as missing. */
const PLACEHOLDER = /^(?:unk(?:nown)?|missing|refused|declined|pending|inf(?:inity)?|not .+)$/i;
/** This is not `isBeyondLimit`, because `65+` above plain numbers names an age group, and `~5` is a value. */
const CENSORED = new RegExp(String.raw`^[${LIMIT_SIGNS}~]=? ?[\d.,]+$`);
const WITH_UNIT = /^[\d.,]+ ?(?:%|\p{L}{1,2}|(?:years?|months?|days?|lbs))$/u;
const NAME_WORD = /name|(?:\b|_)(?:id|code|date|address|text|notes?|type|label)(?:\b|_)/i;
const SUBJECT_NAME = /^(?:\w*[_ ])?(?:id|name|group|arm|sample|subject|patient|treatment|condition|gene)$/i;
/** An e-mail or web address. */
const ADDRESS = /^(?:[^\s@]+@[^\s@.]+\.[^\s@]+|https?:\/\/\S+)$/i;
const MIN_PROSE_WORDS = 5;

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
	const [row, above = []] = [rows[place]!, rows[place - 1]];
	const followsRecord = lastFilled(above) === row.length && looksLikeRecord(above, rows);
	const isRecord = (isOrdered || most < names.size || followsRecord) && hasNamesAsValues(row, rows, names);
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

/**
 * Returns the row that looks like a header, or undefined if the first rows look like records.
 * @param given the column names that the user gave, normalized with `caseless`
 * @param isFromR whether the first two lines are quoted as only R quotes a header and a record
 */
export function likelyHeader(rows: Rows, given: ReadonlySet<string>, isFromR = false): number | undefined {
	const rowNames = rowNamesBelow(rows);
	// Only pandas counts from 0. The names may then be anything, such as years.
	if (rowNames && (isFromR || rowNames.every((cell, row) => cell === String(row)))) return 0;

	const first = rows.slice(0, MAX_ROWS_ABOVE);
	// A title fills few cells. The first full row is the header, or a record below a header with gaps.
	const { width } = commonWidth(rows);
	const filled = (row: readonly string[]) => row.filter((cell) => cell.trim() !== "").length;
	const fullWidth = Math.min(width, reachOf(rows));
	const isFirstFull = rowNames !== undefined && !hasTextAboveNumbers(rows[1]!, rows.slice(2));
	const full = isFirstFull ? 0 : first.findIndex((row) => filled(row) >= fullWidth);
	if (full < 0) return undefined;
	const isHeader = (place: number) => {
		const [row, below] = [rows[place]!, rows.slice(place + 1)];
		if (hasAddressOfRecords(row, below)) return false;
		const isUnlikeRecord =
			!looksLikeRecord(row, below) &&
			!isFrequentRecord(row, below) &&
			!hasOnlyValuesAboveQuantities(row, below) &&
			!hasOnlyTextsOfRecords(row, below, given);
		return isNumbered(row) || isUnlikeRecord || hasMostlyNames(row, below, given);
	};
	// Records with gaps may come between the header and the first full row.
	const above = [...first.keys()].slice(0, full).filter((place) => filled(first[place]!) * 2 >= width);
	const isNamed = (place: number) => knownNames(first[place]!, given) > 0;
	const isTable = (place: number) =>
		isHeader(place) && hasTextAboveNumbers(first[place]!, rows.slice(place + 1));
	// A record without numbers can pass for a header too. It is none if a header and its records precede it.
	const isPreceded = above.some(
		(place) =>
			isTable(place) &&
			((isNamed(place) && (!isNamed(full) || looksLikeRecord(first[full]!, rows.slice(full + 1)))) ||
				(place + 1 < full && first.slice(place + 1, full).every((row) => hasNumbersOfRecords(row, rows)))),
	);
	if (!isPreceded && isHeader(full)) return full;
	return (
		above.findLast(isHeader) ??
		above.findLast((place) => hasTextAboveNumbers(first[place]!, rows.slice(place + 1)))
	);
}

/**
 * Returns the first cells of the other rows, if they differ and only the first row lacks one. That is how pandas and R
 * write row names.
 */
function rowNamesBelow([first = [], ...below]: Rows): string[] | undefined {
	const [corner, ...names] = first;
	if (corner !== "" || names.length === 0 || names.some((name) => name.trim() === "")) return undefined;
	const cells = below.filter((row) => !isBlank(row)).map(([cell = ""]) => cell);
	return cells.length > 1 && !cells.includes("") && new Set(cells).size === cells.length ? cells : undefined;
}

/** Returns the last filled column, unless only a few records reach it: one with a surplus cell must not become the header. */
function reachOf(rows: Rows): number {
	const reach = Math.max(...rows.map(lastFilled));
	const { longest = [], others = [] } = Object.groupBy(rows, (row) =>
		lastFilled(row) === reach ? "longest" : "others",
	);
	const areStrays =
		longest.length <= MAX_STRAY_SHARE * others.length && longest.every((row) => row.some(isNumberLike));
	return areStrays ? Math.max(...others.map(lastFilled)) : reach;
}

/** Whether a row has an address above other addresses. No column is named so. */
function hasAddressOfRecords(row: readonly string[], below: Rows): boolean {
	const isAddress = (cell = "") => ADDRESS.test(cell.trim());
	return row.some((cell, place) => isAddress(cell) && below.some((other) => isAddress(other[place])));
}

/** Whether a row recurs more often than the header of joined files does, and has no text above numbers. */
function isFrequentRecord(row: readonly string[], below: Rows): boolean {
	const filled = below.filter((other) => !isBlank(other)).length;
	const copies = filled - otherRows(row, below).length;
	// In a tiny file, the header of a second part exceeds any share.
	if (copies === 1 && row.some((cell) => NAME_WORD.test(cell))) return false;
	return copies > MAX_STRAY_SHARE * filled && !hasTextAboveNumbers(row, below);
}

/** Whether the columns of quantities all continue in a row, as with `Ann,1950-03-01` or `Ann,NA`. */
function hasOnlyValuesAboveQuantities(row: readonly string[], below: Rows): boolean {
	const others = otherRows(row, below);
	const filled = row
		.map((cell, place) => ({ cell: cell.trim(), column: others.map((other) => other[place]?.trim() ?? "") }))
		.filter(({ cell }) => cell !== "");
	const { cells = [], texts = [] } = Object.groupBy(filled, ({ column }) =>
		holdsQuantities(column) ? "cells" : "texts",
	);
	// Beside names, as in `group,24h`, a number with a unit is a name too.
	const isNamed =
		texts.length > 0 &&
		texts.every(({ cell, column }) => {
			const sign = signOf(cell, column, new Set());
			return sign === "above categories" || (sign === "free text" && SUBJECT_NAME.test(cell));
		});
	const isValue = ({ cell, column }: (typeof cells)[number]) => {
		// `Na` is sodium.
		if (!isQuantity(cell)) return isMissingWord(cell) && cell !== "Na";
		// Above plain numbers, `2019-01`, `1st visit` and `15-64` are names.
		const isPlain = column.every((other) => isNumberLike(other) || isMissingWord(other));
		if (/\d(?:st|nd|rd|th)\b|_/.test(cell) && !column.some((other) => /\p{L}/u.test(other))) return false;
		return !isPlain || CENSORED.test(cell) || (cells.length === 1 && !isNamed && WITH_UNIT.test(cell));
	};
	return cells.length > 0 && cells.every(isValue);
}

/**
 * Whether nothing in a row speaks for a header, and some text is written like those below it, as `Ann Smith` or
 * `P-0017` are.
 */
function hasOnlyTextsOfRecords(row: readonly string[], below: Rows, given: ReadonlySet<string>): boolean {
	const others = otherRows(row, below);
	const cells = row.map((text, place) => {
		const [cell, column] = [text.trim(), others.map((other) => other[place]?.trim() ?? "")];
		return { cell, column, sign: signOf(cell, column, given) };
	});
	const isName = ({ cell, sign }: (typeof cells)[number]) =>
		sign === "given name" || sign?.startsWith("above") || isNameWord(cell);
	if (cells.some(isName)) return false;

	return cells.some(({ cell, column, sign }) => {
		if (sign !== "free text" || !/[\s\d@]/.test(cell) || cell.endsWith("?")) return false;
		const shape = shapeOf(cell);
		return 2 * column.filter((other) => shapeOf(other) === shape).length > column.length;
	});
}

/** Whether a short text has a word that is usual in the names of columns. */
export function isNameWord(cell: string): boolean {
	return NAME_WORD.test(cell) && shapeOf(cell) !== "prose";
}

/** Reduces a text to its kinds of characters. All prose has one shape. */
export function shapeOf(text: string): string {
	if (text.split(/\s+/, MIN_PROSE_WORDS).length === MIN_PROSE_WORDS) return "prose";
	return text
		.replace(/\p{Lu}+/gu, "A")
		.replace(/[\p{Ll}\p{Lo}]+/gu, "a")
		.replace(/\d+/g, "9");
}

/** Whether a row has a number wherever most rows do, and there is such a place. */
function hasNumbersOfRecords(row: readonly string[], rows: Rows): boolean {
	const cells = row.filter((_, place) => holdsNumbers(rows, place));
	return cells.some(isNumberLike) && cells.every((cell) => isNumberLike(cell) || isMissingWord(cell.trim()));
}

function holdsQuantities(column: readonly string[]): boolean {
	const present = column.filter((cell) => !isMissingWord(cell));
	return present.filter(isQuantity).length * 2 > present.length;
}

/**
 * Whether a row is a header although some cells look like values, such as `dead` above `dead` and `alive`. Column
 * names are public, so one quantity among its like makes the row a record, unless the user named another cell.
 */
function hasMostlyNames(row: readonly string[], below: Rows, given: ReadonlySet<string>): boolean {
	const others = otherRows(row, below);
	// A repeated row may be a frequent record, whose categories the other rows lack.
	const isRepeated = others.length < below.filter((other) => !isBlank(other)).length;
	const signs = row.map((cell, place) => {
		const column = others.map((other) => other[place]?.trim() ?? "");
		const sign = signOf(cell.trim(), column, given);
		// Names differ, so a text in two cells stands for a value that is missing in both.
		const isTwice = row.indexOf(cell) !== row.lastIndexOf(cell);
		return isTwice && sign?.startsWith("above") ? "value" : sign;
	});
	const count = (sign: Sign) => signs.filter((one) => one === sign).length;

	if (count("given name") > 0 && !isRepeated) return true;
	if (count("quantity") > 0) return false;

	const strong = count("above quantities") + count("given name");
	const names = strong + (isRepeated ? 0 : count("above categories"));
	const values = count("value");
	const isGiven = count("given value") > 0;
	if (isGiven && values === 0) return !hasOnlyTextsOfRecords(row, below, given);

	// One odd cell, such as the code V08 among numbers, is common in a record.
	if (names < 2 && !isGiven) return false;
	// Free text may be a person's name, so it takes more to publish it.
	if (count("free text") > 0) return names > values && (strong > 0 || names > 2);
	return names > values || (names === values && (strong > 0 || isGiven));
}

type Sign =
	"given name" | "given value" | "above quantities" | "above categories" | "quantity" | "value" | "free text";

/** Returns what a cell suggests about its row, compared with the cells below it. */
function signOf(cell: string, column: readonly string[], given: ReadonlySet<string>): Sign | undefined {
	if (cell === "") return undefined;
	const present = column.filter((other) => !isMissingWord(other));
	const isAboveQuantities = holdsQuantities(column);
	const recurs = column.includes(cell);

	// A name such as `2h_glucose` cannot be told from `70 years`, so the other cells decide.
	if (isAboveQuantities && isQuantity(cell))
		return /\p{L}{3}/u.test(cell) && present.every(isNumberLike) ? "value" : "quantity";
	if (knownNames([cell], given) > 0) return recurs ? "given value" : "given name";
	if (recurs || isMissingWord(cell) || PLACEHOLDER.test(cell)) return "value";
	if (isAboveQuantities) return isMarkOrCode(cell, present) ? "value" : "above quantities";
	return holdsCategories(present) ? "above categories" : "free text";
}

/** Whether a cell has a digit before any letter, as numbers, dates, `<5` and `70 kg` do. */
export function isQuantity(cell: string): boolean {
	return /^[^\p{L}\d]*\d/u.test(cell);
}

/** Whether a cell is a mark such as `*`, an Excel error value, or a code such as V08 above other such codes. */
function isMarkOrCode(cell: string, column: readonly string[]): boolean {
	const isCode = (text: string) => /^\p{L}\d[\d.]*$/u.test(text);
	return /^[*?_.\s-]+$|^#[A-Z]+[/!?]/.test(cell) || (isCode(cell) && column.some(isCode));
}

function holdsCategories(cells: readonly string[]): boolean {
	const unique = [...Map.groupBy(cells, (cell) => cell).values()].filter(({ length }) => length === 1);
	return cells.length >= MIN_CATEGORY_RECORDS && unique.length <= MAX_UNIQUE_SHARE * cells.length;
}

export function lastFilled(row: readonly string[]): number {
	return row.findLastIndex((cell) => cell.trim() !== "") + 1;
}

export function isNumberLike(cell: string): boolean {
	return /^[+-]?[.,]*\d[\d.,]*(?:e[+-]?\d+)?$/i.test(cell.trim());
}

/** Whether a row numbers its columns as pandas does for an array, with or without an index column. */
export function isNumbered(row: readonly string[]): boolean {
	const cells = row[0] === "" && row[1] === "0" && row.length > 2 ? row.slice(1) : row;
	const first = Number(cells[0]);
	return (first === 0 || first === 1) && cells.every((cell, place) => cell.trim() === String(place + first));
}

function holdsNumbers(rows: Rows, place: number): boolean {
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

export type CellTest = (cell: string) => boolean;

/**
 * Returns a test for whether a cell fits a column of these records: a number among numbers, a known category,
 * and no prose among words.
 */
export function cellTestOf(records: Rows, place: number): CellTest {
	const cells = records.map((record) => record[place] ?? "");
	const texts = new Set(cells.map((cell) => cell.trim()));
	const hasNumbers = holdsNumbers(records, place);
	const hasCategories = 2 * texts.size <= cells.length;
	const hasBlanks = cells.some((cell) => /\s/.test(cell));
	return (cell) => {
		const text = cell.trim();
		if (texts.has(text) || isMissingWord(text)) return true;
		if (hasNumbers) return isNumberLike(text);
		return !hasCategories && (hasBlanks || !/\s/.test(cell));
	};
}
