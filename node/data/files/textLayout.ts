/**
 * Infers the layout of a delimited text file from its first rows: separator, header, row names and column
 * names.
 */
import { AlthingError } from "#crypto/error.ts";
import {
	columnsNamed,
	headerlessNames,
	isPositionalName,
	positionalName,
	statesOrder,
} from "#src/data/columnOrder.ts";
import type { StatedLayout } from "#src/data/features/columnFormat.ts";
import { caseless } from "#src/data/features/text.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { empty } from "./fileKind.ts";
import {
	columnName,
	commonWidth,
	hasTextAboveNumbers,
	isBlank,
	isComment,
	lastFilled,
	likelyHeader,
	looksLikeRecord,
	MAX_ROWS_ABOVE,
	namedHeader,
} from "./header.ts";
import { lineTooLong, MAX_COLUMNS, tooManyColumns } from "./limits.ts";
import { SEPARATORS, type SeparatedSample, separated, type TextSample } from "./separator.ts";
import { type Surplus, surplusOf } from "./surplusCell.ts";
import type { ScannedLayout } from "./textScan.ts";

export interface TextLayout extends ScannedLayout {
	/** The name of each cell, or an empty string if the header has none for it. */
	readonly names: readonly string[];
	/** The records have an empty surplus cell, and not row names. */
	readonly trailingSeparator?: true;
	/** The records of the sample. */
	readonly records: SeparatedSample["rows"];
	/** Rows above the header with as many cells as a record. */
	readonly fullRowsAbove: SeparatedSample["rows"];
}

type EarlierLayout = Pick<ScannedLayout, "separator" | "header"> & {
	readonly trailingSeparator?: true | undefined;
};

/** What the user has said about the header of a file without a schema. */
export interface GivenHeader {
	/** Some of its names. */
	readonly columns?: readonly string[];
	/** Its line, counted from 1. It overrules the heuristics. */
	readonly line?: number | undefined;
}

export const NAME_THE_HEADER = "If the first line holds the column names, pass --header-line 1.";

/**
 * @param traits what the operator has stated
 * @param inherited the layout of the dataset's earlier files
 * @throws AlthingError `data.empty`, `data.no_header`, `data.malformed`, `data.past_limit`
 */
export function layoutOf(
	sample: TextSample,
	description: DatasetSchema | undefined,
	{ columns = [], line }: GivenHeader = {},
	traits: StatedLayout = [],
	inherited?: EarlierLayout,
): TextLayout {
	const { path, text, isWhole } = sample;
	const names = new Set(description === undefined ? [] : columnsNamed(description).map(caseless));
	requireFirstLineEnd(sample);
	const fits = (cells: number) =>
		description !== undefined && headerlessNames(description, cells) !== undefined;
	const { rows, separator, blankSeparated, literalQuotes } = separated(sample, { names, line, fits });
	if (rows.every(isBlank)) throw isWhole ? empty(path) : lineTooLong(path, rows.length + 1);
	if (commonWidth(rows).width > MAX_COLUMNS) throw tooManyColumns(path);
	const isOrdered = description?.columnOrder !== undefined;
	const headerRow =
		line === undefined
			? (namedHeader(rows, names, isOrdered) ?? unnamedHeader(rows, description, columns, text))
			: givenHeader(path, rows, line);
	const found = { separator, blankSeparated, literalQuotes };
	if (headerRow === undefined) return { ...found, ...withoutHeader(path, rows, description) };
	const records = rows.slice(headerRow + 1).filter((row) => !isBlank(row));
	const header = rows[headerRow]!.slice(
		isNumpyHeader(rows[headerRow]!, commonWidth(records).width) ? 1 : 0,
	).map(columnName);
	if (header.length > MAX_COLUMNS) throw tooManyColumns(path);
	const surplus = commonWidth(records).width - header.length;
	const earlier = inherited?.separator === separator ? surplusIn(inherited) : undefined;
	const reading = traits.includes("row-names")
		? statedRowNames(surplus, traits)
		: traits.includes("trailing-separator")
			? statedTrailing(surplus)
			: surplusOf(header, records, { path, text, ...found, earlier });
	const isShort = reading === "row-names";
	const cells = header.length + Number(isShort);
	return {
		...found,
		headerRow,
		...(isShort ? { header: "short" } : {}),
		...(reading === "trailing-separator" && { trailingSeparator: true }),
		cells,
		names: isShort ? ["", ...header] : header,
		records,
		fullRowsAbove: rows.slice(0, headerRow).filter((row) => cells > 1 && lastFilled(row) === cells),
	};
}

export function surplusIn({ header, trailingSeparator }: EarlierLayout): Surplus | undefined {
	return header === "short" ? "row-names" : trailingSeparator && "trailing-separator";
}

/** @param surplus the cells that a record has more than the header */
function statedRowNames(surplus: number, traits: StatedLayout): Surplus | undefined {
	const fits = surplus === 1 || (surplus === 2 && traits.includes("trailing-separator"));
	return fits ? "row-names" : undefined;
}

function statedTrailing(surplus: number): Surplus | undefined {
	return surplus === 1 ? "trailing-separator" : undefined;
}

/** Rejects an oversized first line before any work is done on its cells. */
function requireFirstLineEnd({ path, text, isWhole }: TextSample): void {
	const end = text.search(/[\r\n]/);
	if (end >= 0 && end < MAX_COLUMNS) return;
	const line = end < 0 ? text : text.slice(0, end);
	const unquoted = line.replace(/"[^"]*"/g, "");
	if (SEPARATORS.some((separator) => unquoted.split(separator, MAX_COLUMNS + 1).length > MAX_COLUMNS))
		throw tooManyColumns(path);
	if (end < 0 && !isWhole) throw lineTooLong(path, 1);
}

/** Returns the row of a header that the user has located. */
function givenHeader(path: string, rows: SeparatedSample["rows"], line: number): number {
	const row = line <= MAX_ROWS_ABOVE ? rows[line - 1] : undefined;
	const refusal = (why: string) => new AlthingError("data.no_header", `Data file ${path} ${why}.`, { path });
	if (row === undefined || isBlank(row))
		throw refusal(
			`has no header in line ${line}. Give --header-line a line that is not empty, from 1 to ${MAX_ROWS_ABOVE}`,
		);

	// Once there is a schema, the header is found by its names.
	const names = new Set(row.map((cell) => caseless(columnName(cell))).filter((name) => name !== ""));
	if (namedHeader(rows, names, false) === line - 1) return line - 1;
	throw refusal(
		`has lines above --header-line ${line} that would be mistaken for its header or records. Remove them`,
	);
}

/**
 * Finds the header of a file that has none of the schema's names. If the schema orders the columns, only
 * clear evidence counts.
 */
function unnamedHeader(
	rows: SeparatedSample["rows"],
	description: DatasetSchema | undefined,
	givenColumns: readonly string[],
	text: string,
): number | undefined {
	const { width } = commonWidth(rows.filter((row) => !isComment(row)));
	const mayBeHeader = (row: readonly string[]) =>
		!isComment(row) || row.length === width || (description === undefined && isNumpyHeader(row, width));
	// A user who names a column V3 expects no header.
	const given = new Set(givenColumns.filter((name) => !isPositionalName(name)).map(caseless));
	const row = likelyHeader(
		rows.map((cells) => (mayBeHeader(cells) ? cells : [])),
		given,
		beginsAsR(text),
	);
	if (row === undefined || description === undefined || !statesOrder(description)) return row;
	return !isComment(rows[row]!) && hasTextAboveNumbers(rows[row]!, rows.slice(row + 1)) ? row : undefined;
}

/** R quotes the whole header, and a record's row number, but no other number. A writer that quotes every cell may begin a record like this too. */
function beginsAsR(text: string): boolean {
	const [header = "", record = ""] = text.split(/\r?\n/, 2);
	const unquoted = (line: string) => line.replace(/"[^"]*"/g, "");
	const isRecord = /\d/.test(unquoted(record)) || /^"1"[,;]/.test(record);
	return /^""[,;]/.test(header) && /^[,;]+$/.test(unquoted(header)) && isRecord;
}

/** NumPy's savetxt writes the header as a comment, so its `#` is one cell too many. */
function isNumpyHeader(row: readonly string[], width: number): boolean {
	return row[0] === "#" && row.length === width + 1;
}

function withoutHeader(
	path: string,
	rows: SeparatedSample["rows"],
	description: DatasetSchema | undefined,
): Omit<TextLayout, "separator"> {
	const { width } = commonWidth(rows);
	// An identifier or a color may also begin with #.
	const isRecord = (row: readonly string[]) =>
		!isComment(row) ||
		(/^#\S/.test(row[0]!) && row.length === width && looksLikeRecord(row.with(0, ""), rows));
	const headerRow = rows.findIndex((row) => !isBlank(row) && isRecord(row));
	if (headerRow < 0) throw empty(path);
	const records = rows.slice(headerRow).filter((row) => !isBlank(row));
	const { width: cells } = commonWidth(records);
	const isStated = description !== undefined && statesOrder(description);
	if (!isStated && hasTextAboveNumbers(records[0]!, records.slice(1))) throw unclearHeader(path, description);
	const namesFor = (count: number) =>
		description === undefined
			? Array.from({ length: count }, (_, place) => positionalName(place))
			: headerlessNames(description, count);
	// Lines may end with a separator.
	const filled = Math.max(...records.map(lastFilled));
	const names = description === undefined ? namesFor(filled) : (namesFor(cells) ?? namesFor(filled));
	if (names === undefined)
		throw noHeader(
			path,
			`its first line looks like a record, and the schema does not give the order of its ${cells} columns. Add a header line, or list all ${cells} under \`columnOrder\` in the schema`,
		);
	const padded = Array.from({ length: Math.max(cells, names.length) }, (_, place) => names[place] ?? "");
	return { headerRow, header: "none", cells: padded.length, names: padded, records, fullRowsAbove: [] };
}

function unclearHeader(path: string, description: DatasetSchema | undefined): AlthingError {
	const doubt = "its first line is partly like a header and partly like a record";
	if (description !== undefined)
		return noHeader(
			path,
			`${doubt}. If it is a header, use its names in the schema. If it is a record, list the columns under \`columnOrder\` in the schema`,
		);
	return new AlthingError(
		"data.no_header",
		`Data file ${path} has no clear header: ${doubt}. ${NAME_THE_HEADER} If it is a record, add a header line.`,
		{ path },
	);
}

function noHeader(path: string, why: string): AlthingError {
	return new AlthingError(
		"data.no_header",
		`Data file ${path} has no header with the schema's names: ${why}.`,
		{
			path,
		},
	);
}
