/**
 * Explains records that have one more cell than their header. Either the header has no cell for the row names, as R's
 * write.table writes it, or the lines end with a separator. The two readings differ by a shift of all columns.
 */
import { AlthingError } from "#crypto/error.ts";
import { isCodeName, isIdentifierName } from "#src/data/identifierNames.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { cellTestOf, isNumberLike, lastFilled } from "./header.ts";
import { fitOf, typedColumn } from "./schemaFit.ts";
import type { SeparatedSample, TextSample } from "./separator.ts";
import type { ScannedLayout } from "./textScan.ts";

export type Surplus = "row-names" | "trailing-separator";

type Rows = SeparatedSample["rows"];

interface Setting
	extends Pick<TextSample, "path" | "text">,
		Pick<ScannedLayout, "separator" | "blankSeparated"> {
	readonly description: DatasetSchema | undefined;
	/** The reading of the dataset's earlier files. */
	readonly earlier: Surplus | undefined;
}

/** The number of records that are tested against the schema. */
const TESTED_RECORDS = 200;
/** In fewer records, integers are often distinct by chance. */
const MIN_DISTINCT_RECORDS = 10;
/** Names of a column that may well count the records, besides those of identifiers. */
const COUNTER = /(?:^|[^a-z])(?:n|nr|no|num|number|obs|seq|case|record|patient|subject|participant)\.?$/i;

/**
 * Separators within cells, such as decimal commas, also add a cell to every record, so before a filled last cell the
 * first cells must look like R's: distinct, and quoted, numbered or followed by a tab.
 * @returns undefined if the records have no surplus cell that could be a row name
 * @throws AlthingError `data.malformed` if both readings are plausible
 */
export function surplusOf(header: readonly string[], records: Rows, setting: Setting): Surplus | undefined {
	const { path, text, separator, blankSeparated, description, earlier } = setting;
	if (records.length === 0 || !records.every((row) => row.length === header.length + 1)) return undefined;
	const first = records.map(([cell = ""]) => cell.trim());
	if (first.includes("") || new Set(first).size < first.length) return undefined;

	const quoted = new Set(Array.from(text.matchAll(/[\r\n]"([^"]*)/g), ([, cell]) => cell!.trim()));
	const isQuoted = first.every((cell) => quoted.has(cell.split('"')[0]!.trim()));
	const isNumbered = first.every((cell, row) => cell === String(row + 1));
	const isLikeTable = isQuoted || (blankSeparated ? isNumbered : separator === "\t");
	const filled = records.filter((row) => lastFilled(row) > header.length);
	if (!isLikeTable && filled.length > 0) return undefined;
	if (2 * filled.length > records.length) return "row-names";

	const [name = ""] = header;
	const isIdName = isIdentifierName(name) || isCodeName(name) || COUNTER.test(name);
	const isUnread = description !== undefined && typedColumn(description, name) === undefined;
	const mayBeFirst = isIdName || isUnread || (!first.every(isNumberLike) && /name|code|key/i.test(name));
	const isLikeR =
		(isNumbered && !mayBeFirst) ||
		(isQuoted && (isNumbered || !mayBeFirst) && hasQuotingOfR(text, name, separator));
	const fitting = fittingReading(header, records.slice(0, TESTED_RECORDS), description);
	const signs = new Set([fitting, earlier].filter((sign) => sign !== undefined));

	if (filled.length === 0) {
		const seconds = records.map((row) => row[1]!);
		// R quotes no number, and either all texts or none.
		const hasRowNumbers =
			areRowNumbers(first, name) &&
			(isQuoted
				? hasQuotingOfR(text, name, separator)
				: !text.includes(`"${name}"`) && (!isIdName || mayBeIds(seconds)));
		const isOpen = signs.size === 0 && (hasRowNumbers || (isQuoted && isLikeR));
		if (!signs.has("row-names") && !isOpen) {
			// Whoever reads the file must be told of the other reading, unless the schema or repeated ids exclude it.
			const isExcluded = signs.size > 0 || (isIdentifierName(name) && !mayBeIds(seconds));
			const isPlain = !isLikeTable && !hasRowNumbers && isExcluded;
			return isPlain && earlier === undefined ? undefined : "trailing-separator";
		}
		// A column without any value is rare, so row names need more than a schema that fits them better.
		if (!signs.has("trailing-separator") && (earlier ?? (isLikeR ? fitting : undefined))) return "row-names";
	} else if (!signs.has("trailing-separator")) {
		// Without row names, the filled records have a stray separator.
		const isWritten = isQuoted && (isLikeR || filled.length > 1);
		const hasRowNames =
			!filled.some((row) => mayBeSplit(row.at(-2)!, text, separator)) &&
			(isWritten || areInPlace(filled, records, isIdName));
		if (signs.size > 0 || hasRowNames) return "row-names";
	}
	throw new AlthingError(
		"data.malformed",
		`Data file ${path} has one more cell in each record than in its header, and the last is mostly empty. If the first cell holds row names, pass --layout row-names. If the lines end with a separator, pass --layout trailing-separator.`,
		{ path },
	);
}

/** A subset keeps its rows' numbers, and so does a sorted table. In a short one, any integers may be distinct. */
function areRowNumbers(cells: readonly string[], name: string): boolean {
	if (!cells.every((cell) => /^[1-9]\d*$/.test(cell))) return false;
	if (/year/i.test(name) && cells.every((cell) => /^(?:19|20)\d\d$/.test(cell))) return false;
	const numbers = cells.map(Number);
	return cells.length >= MIN_DISTINCT_RECORDS || numbers.every((number) => number <= 2 * cells.length);
}

/** Below a header that begins with an id, row names would be followed by ids. */
function mayBeIds(cells: readonly string[]): boolean {
	return new Set(cells).size === cells.length && !cells.some((cell) => /^-?\d*[.,]\d+$/.test(cell.trim()));
}

/** Whether a cell is a text without quotes, whose rest a stray separator may have moved to the next cell. */
function mayBeSplit(cell: string, text: string, separator: string): boolean {
	const isText = /\p{L}/u.test(cell) && !isNumberLike(cell) && !/^(?:NA|NaN|TRUE|FALSE)$/.test(cell);
	return isText && !text.includes(`${separator}"${cell.split('"')[0]}`);
}

/** R quotes its header, its row names and other texts, but no number. */
function hasQuotingOfR(text: string, firstName: string, separator: string): boolean {
	const lines = text.split(/[\r\n]+/, TESTED_RECORDS);
	return text.includes(`"${firstName}"`) && lines.some((line) => line.split(separator).some(isNumberLike));
}

/** Returns the reading under which at least half a column's worth of cells more fit the schema. */
function fittingReading(
	header: readonly string[],
	records: Rows,
	description: DatasetSchema | undefined,
): Surplus | undefined {
	let lead = 0;
	for (const [place, name] of header.entries()) {
		const column = typedColumn(description, name);
		if (column === undefined) continue;
		const fitAt = (at: number) =>
			fitOf(
				column,
				records.map((row) => row[at]!),
			);
		const [inPlace, shifted] = [fitAt(place), fitAt(place + 1)];
		// The last column is nearly empty if it is shifted, and wide bounds would take any number in its stead.
		if (place === header.length - 1) lead += column.kind === "number" ? 0 : inPlace.valid;
		if (inPlace.valid + shifted.valid > 0) lead += shifted.invalid - inPlace.invalid;
	}
	if (2 * Math.abs(lead) < records.length) return undefined;
	return lead > 0 ? "trailing-separator" : "row-names";
}

/** Whether the records that fill the last cell are otherwise like the others, and not shifted by a stray separator. */
function areInPlace(filled: Rows, records: Rows, isIdName: boolean): boolean {
	if (isIdName && !mayBeIds(records.map((row) => row[1]!))) return false;

	const last = records[0]!.length - 1;
	const others = records.filter((row) => lastFilled(row) <= last);
	const fits = Array.from({ length: last }, (_, place) => cellTestOf(others, place));
	const endsInProse = others.some((row) => /\S\s+\S/.test(row[last - 1]!));
	// A doubled separator leaves an empty cell.
	const hasGaps = fits.map((_, place) => others.some((row) => row[place] === ""));
	const isInPlace = (row: readonly string[]) =>
		fits.every((isLike, place) => (row[place] === "" ? hasGaps[place] : isLike(row[place]!))) &&
		(!fits[last - 1]!(row[last]!) || (filled.length > 1 && !endsInProse));
	return 2 * filled.filter(isInPlace).length > filled.length;
}
