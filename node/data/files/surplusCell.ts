/**
 * Explains records that have one more cell than their header. Either the header has no cell for the row names, as R's
 * write.table writes it, or the lines end with a separator. The two readings differ by a shift of all columns, so row
 * names are found only if most records show them. One record can get a file refused, but cannot shift the others.
 */
import { AlthingError } from "#crypto/error.ts";
import { isCodeName, isIdentifierName } from "#src/data/identifierNames.ts";
import { isNumberLike, lastFilled } from "./header.ts";
import type { SeparatedSample, TextSample } from "./separator.ts";
import type { ScannedLayout } from "./textScan.ts";

export type Surplus = "row-names" | "trailing-separator";

type Rows = SeparatedSample["rows"];

interface Setting
	extends Pick<TextSample, "path" | "text">,
		Pick<ScannedLayout, "separator" | "blankSeparated"> {
	/** The reading of the dataset's earlier files. */
	readonly earlier: Surplus | undefined;
}

/** The number of records whose quoting is tested. */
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
	const { path, text, separator, blankSeparated, earlier } = setting;
	if (records.length === 0 || !records.every((row) => row.length === header.length + 1)) return undefined;
	const first = records.map(([cell = ""]) => cell.trim());
	if (first.includes("") || new Set(first).size < first.length) return undefined;

	const quoted = new Set(Array.from(text.matchAll(/[\r\n]"([^"]*)/g), ([, cell]) => cell!.trim()));
	const isQuoted = first.every((cell) => quoted.has(cell.split('"')[0]!.trim()));
	const isNumbered = first.every((cell, row) => cell === String(row + 1));
	const isLikeTable = isQuoted || (blankSeparated ? isNumbered : separator === "\t");
	const filled = records.filter((row) => lastFilled(row) > header.length).length;
	if (!isLikeTable && filled > 0) return undefined;
	if (2 * filled > records.length) return "row-names";

	const [name = ""] = header;
	const isIdName = isIdentifierName(name) || isCodeName(name) || COUNTER.test(name);
	const hasIdsNext = mayBeIds(records.map((row) => row[1]!));
	const mayBeFirst = isIdName || (!first.every(isNumberLike) && /name|code|key/i.test(name));
	const hasRowNumbers = areRowNumbers(first, name);
	// R quotes no number, and either all texts or none.
	const isLikeR = isQuoted
		? (hasRowNumbers || !mayBeFirst) && hasQuotingOfR(text, name, separator)
		: hasRowNumbers && !text.includes(`"${name}"`) && (!isIdName || hasIdsNext);
	if (earlier === "row-names" && (isLikeR || filled > 0)) return earlier;
	if (earlier === "trailing-separator" && filled === 0) return earlier;
	if (earlier === undefined && filled === 0 && !isLikeR) {
		// Whoever reads the file must be told of the other reading, unless repeated ids exclude it.
		const isPlain = !isLikeTable && isIdentifierName(name) && !hasIdsNext;
		return isPlain ? undefined : "trailing-separator";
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

/** R quotes its header, its row names and other texts, but no number. */
function hasQuotingOfR(text: string, firstName: string, separator: string): boolean {
	const lines = text.split(/[\r\n]+/, TESTED_RECORDS);
	return text.includes(`"${firstName}"`) && lines.some((line) => line.split(separator).some(isNumberLike));
}
