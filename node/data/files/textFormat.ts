/**
 * Detects the dialect of a delimited text file: encoding, separator, header position and number notation. The
 * dialect is detected once and stored with the dataset, so that every later pass reads the file the same way.
 */
import { z } from "zod";
import { ENCODINGS, type Encoding } from "#src/data/encodingNames.ts";
import type { StatedFormats, StatedLayout } from "#src/data/features/columnFormat.ts";
import { normalText } from "#src/data/features/text.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { chooseEncoding, requireLetters } from "./encodingChoice.ts";
import { empty } from "./fileKind.ts";
import { isBlank, lastFilled, looksLikeRecord } from "./header.ts";
import { MAX_LINE_BYTES } from "./limits.ts";
import { notationOf } from "./notation.ts";
import { rowsOf } from "./separator.ts";
import { type PackedText, startOf } from "./textBytes.ts";
import { type GivenHeader, layoutOf, type TextLayout } from "./textLayout.ts";
import { checkText } from "./textStructure.ts";
import { sheetSchema } from "./workbook/sheet.ts";

export const textFormatSchema = z.strictObject({
	gzip: z.boolean(),
	encoding: z.enum(ENCODINGS),
	/** The encoding is a code page that the operator has not stated. */
	isEncodingAssumed: z.literal(true).optional(),
	separator: z.string().length(1),
	/** See PackedText. */
	sheet: sheetSchema.optional(),
	blankSeparated: z.literal(true).optional(),
	/** Quotes are ordinary characters. */
	literalQuotes: z.literal(true).optional(),
	/** Rows above the header, or above the first record if there is none: titles, blank lines. */
	headerRow: z.int().gte(0),
	/** `none`: the names come from the schema. `short`: the header has no cell for the row names. */
	header: z.enum(["none", "short"]).optional(),
	/** The records end with a separator that the header lacks. Set only if the operator or the first cells raised the question. */
	trailingSeparator: z.literal(true).optional(),
	/** The header leaves the first column unnamed. */
	rowNames: z.literal(true).optional(),
	/** The indices of columns that have neither a name nor a value, such as margins and spacers. */
	emptyColumns: z.array(z.int()).optional(),
	/** Rows above the header that look like records. */
	recordsAbove: z.int().gte(1).optional(),
	/** The first lines that open a quoted cell which may have swallowed records. */
	doubtfulLines: z.array(z.int()).optional(),
	/** The number of cells in a record. `columns` names those that are filled in at least one record. */
	cells: z.int().gte(1),
	columns: z.array(z.string()),
	/** Irregularities that DuckDB must be configured to tolerate (see textScan.ts). */
	oneLineEnd: z.boolean(),
	blankRows: z.enum(["none", "whole", "short"]),
	decimal: z.enum([".", ","]),
	slashDates: z.enum(["day-first", "month-first"]).optional(),
	records: z.int().gte(1),
	/** The size of the decompressed text. */
	bytes: z.int(),
});
export type TextFormat = z.infer<typeof textFormatSchema>;

export type InheritedFormat = Pick<TextFormat, "separator" | "encoding" | "header" | "trailingSeparator">;

export interface TextExpectation {
	/** The schema. Its column names identify the header, or name the columns of a headerless file. */
	readonly description?: DatasetSchema | undefined;
	/** Identifies the header of a file without a schema. */
	readonly given?: GivenHeader | undefined;
	/** What the operator has declared. */
	readonly decimal?: "." | "," | undefined;
	readonly encoding?: Encoding | undefined;
	readonly layout?: StatedLayout | undefined;
	/** The format of the dataset's earlier files. It settles what a file with the same separator leaves open. */
	readonly inherited?: InheritedFormat | undefined;
	/** May refuse the file by the names of its columns, before its records are scanned. */
	readonly checkHeader?: ((names: readonly string[]) => void) | undefined;
}

/** The sample size for detecting the header, separator and notation. */
const SAMPLE_BYTES = 2 ** 18;
/** A sample with fewer lines is retaken at a size that fits two lines of maximum length. */
const MIN_SAMPLE_LINES = 3;
const NAMED_LINES = 5;

/**
 * Detects the dialect and validates the whole file. Errors never quote a cell.
 * @throws AlthingError `data.unreadable`, `data.empty`, `data.no_header`, `data.malformed`, `data.past_limit`
 */
export async function textFormat(
	file: PackedText,
	{
		description,
		given,
		decimal,
		encoding: stated,
		layout: traits = [],
		inherited,
		checkHeader,
	}: TextExpectation = {},
): Promise<TextFormat> {
	const { path, gzip, sheet } = file;
	const { encoding, isAssumed } = await chooseEncoding(file, stated, inherited?.encoding);
	if (isAssumed && description !== undefined) requireLetters(path, encoding, description);
	const sample = await sampleOf(file, encoding);
	const layoutFor = (separator: string | undefined, literalQuotes: boolean | undefined) =>
		layoutOf({ path, ...sample, separator, literalQuotes }, description, given, traits, inherited);
	const isLiteral = traits.includes("literal-quotes");
	const first = layoutFor(sheet && ",", isLiteral || undefined);
	checkHeader?.(first.names.map(nameColumn));
	const { separator, blankSeparated } = first;

	const headerLine = sample.text.split(/\r\n?|\n/, first.headerRow + 1)[first.headerRow] ?? "";
	const { layout, ...checked } = await checkText({ ...file, blankSeparated, encoding }, first, {
		isLiteral,
		hasQuotedHeader: /^\ufeff?"/.test(headerLine),
		layoutWith: (literalQuotes) => layoutFor(separator, literalQuotes),
	});

	const { headerRow, header, cells, names } = layout;
	const { bytes, records, isFilled, oneLineEnd, blankRows } = checked.structure;
	if (records === 0) throw empty(path);
	const width = Math.max(isFilled.lastIndexOf(1) + 1, lastFilled(names));
	const emptyColumns = [...names.keys()].filter(
		(place) => place < width && !names[place] && !isFilled[place],
	);
	const optional = {
		isEncodingAssumed: isAssumed || undefined,
		sheet,
		blankSeparated,
		literalQuotes: layout.literalQuotes,
		header,
		trailingSeparator: layout.trailingSeparator,
		rowNames: (names[0] === "" && width > 1) || undefined,
		emptyColumns: emptyColumns.length > 0 ? emptyColumns : undefined,
		recordsAbove: recordsAbove(layout) || undefined,
		doubtfulLines: checked.doubtfulLines.length > 0 ? checked.doubtfulLines.slice(0, NAMED_LINES) : undefined,
	};
	return {
		gzip,
		encoding,
		separator,
		headerRow,
		...Object.fromEntries(Object.entries(optional).filter(([, value]) => value !== undefined)),
		cells,
		columns: names.slice(0, width).map(nameColumn),
		oneLineEnd,
		blankRows,
		...notationOf(layout.records.flat(), sheet === undefined ? decimal : "."),
		records,
		bytes,
	};
}

function nameColumn(name: string, place: number): string {
	return name || `column ${place + 1}`;
}

/** Returns what must be stated to find a file's format again, whatever was guessed when it was stored. */
export function statedAs({
	encoding,
	header,
	literalQuotes,
}: TextFormat): Pick<StatedFormats, "layout" | "encoding"> {
	const layout: StatedLayout = ["trailing-separator"];
	if (header === "short") layout.push("row-names");
	if (literalQuotes) layout.push("literal-quotes");
	return { layout, encoding };
}

function recordsAbove({ fullRowsAbove, records }: TextLayout): number {
	return fullRowsAbove.filter((row) => looksLikeRecord(row, records)).length;
}

/**
 * Returns the dialect that release 0.1 assumed: commas, a header on the first non-blank line, and well-formed
 * records.
 */
export async function formerFormat(text: PackedText): Promise<TextFormat> {
	const rows = rowsOf(new TextDecoder().decode(await startOf(text, SAMPLE_BYTES)), ",", true);
	const headerRow = rows.findIndex((row) => !isBlank(row));
	const header = rows[headerRow];
	if (header === undefined) throw empty(text.path);
	return {
		gzip: text.gzip,
		encoding: "utf-8",
		separator: ",",
		headerRow,
		cells: header.length,
		columns: header.map(normalText),
		oneLineEnd: true,
		blankRows: "none",
		decimal: ".",
		records: 1,
		bytes: 0,
	};
}

async function sampleOf(file: PackedText, encoding: Encoding) {
	const read = async (bytes: number) => {
		const start = await startOf(file, bytes);
		return { text: new TextDecoder(encoding).decode(start), isWhole: start.length < bytes };
	};
	const sample = await read(SAMPLE_BYTES);
	const lines = sample.text.split(/[\r\n]+/, MIN_SAMPLE_LINES + 1).length - 1;
	return sample.isWhole || lines >= MIN_SAMPLE_LINES ? sample : read(2 * MAX_LINE_BYTES + SAMPLE_BYTES);
}
