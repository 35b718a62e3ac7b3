/** Detects the separator of a delimited text file from its first rows. */
import { withTabs } from "./blankSeparated.ts";
import { commonWidth, isBlank, isComment, isNumberLike, knownNames, MAX_ROWS_ABOVE } from "./header.ts";

export const SEPARATORS = [",", ";", "\t", "|"];
/** Enough to recognize a header. */
const MAX_SAMPLE_ROWS = 20_000;
/** The share of rows that must have the same number of cells when blanks separate them. */
const MIN_BLANK_SHARE = 0.9;
/** The share of records, rounded up, whose number of cells does not count against a separator. */
const MAX_FAULTY_SHARE = 0.01;
/** Equals no character. */
const NO_QUOTE = "";

export interface TextSample {
	readonly path: string;
	readonly text: string;
	/** Whether the sample is the whole file. */
	readonly isWhole: boolean;
	/** The separator, if it is already known. */
	readonly separator?: string | undefined;
	/** Whether quotes between tabs are ordinary characters, if that is already known. */
	readonly literalQuotes?: boolean | undefined;
}

export interface SeparatedSample {
	readonly separator: string;
	/** The rows were read with a tab for each run of blanks. */
	readonly blankSeparated?: true;
	/** Each line was read as one row. */
	readonly literalQuotes?: true;
	readonly rows: readonly (readonly string[])[];
}

type Misfits = (rows: SeparatedSample["rows"]) => number;

interface Choice extends SeparatedSample {
	/** The largest number of schema column names found in one row. */
	readonly known: number;
	/** The most common number of cells, and the share of rows that have it; 0 for a single column. */
	readonly width: number;
	readonly share: number;
}

/**
 * Splits a sample with the separator that yields the most known names, or else the most even rows.
 * @param misfits how badly rows fit the schema, which decides between equally even ones
 */
export function separated(
	{ text: sample, isWhole, separator: known, literalQuotes }: TextSample,
	names: ReadonlySet<string>,
	misfits: Misfits,
): SeparatedSample {
	const split = (text: string, separator: string, quote?: string): Choice => {
		const rows = rowsOf(text, separator, isWhole, MAX_SAMPLE_ROWS, quote);
		const known = Math.max(0, ...rows.slice(0, MAX_ROWS_ABOVE).map((row) => knownNames(row, names)));
		const { width, share } = commonWidth(rows);
		return { separator, rows, known, share: width > 1 ? share : 0, width };
	};
	const choiceOf = (separator: string): Choice => {
		const literal = (): Choice => ({ ...split(sample, separator, NO_QUOTE), literalQuotes: true });
		if (separator === "\t" && literalQuotes) return literal();
		const quoted = split(sample, separator);
		const isOpen = separator === "\t" && literalQuotes === undefined && sample.includes('"');
		return isOpen ? withoutSwallowing(quoted, literal()) : quoted;
	};

	// Excel declares the separator on a line of its own.
	const stated = known ?? /^\ufeff?"?sep=(.)"?[\r\n]/i.exec(sample)?.[1];
	if (stated !== undefined) return choiceOf(stated);
	// All absent separators give the same single column, so only the first is tried.
	const absent = SEPARATORS.filter((separator) => !sample.includes(separator)).slice(1);
	const best = SEPARATORS.filter((separator) => !absent.includes(separator))
		.map(choiceOf)
		.reduce((one, other) => better(one, other, misfits));
	if (!sample.includes(" ") || (best.known > 0 && best.known === names.size)) return best;
	const blanks: Choice = { ...split(withTabs(sample), "\t"), blankSeparated: true };
	return prefersBlanks(blanks, best) ? blanks : best;
}

/** A stray quote can swallow the rest of a sample, which then shows neither its separator nor its header. */
function withoutSwallowing(quoted: Choice, literal: Choice): Choice {
	const isAsGood = literal.known >= quoted.known && literal.share >= quoted.share;
	return isAsGood && literal.rows.length > quoted.rows.length ? literal : quoted;
}

function better(best: Choice, other: Choice, misfits: Misfits): Choice {
	if (other.known !== best.known) return other.known > best.known ? other : best;
	const isOpen = best.known === 0 && other.share > 0;
	const lead = evenness(other) - evenness(best) || (isOpen ? misfits(best.rows) - misfits(other.rows) : 0);
	if (lead !== 0) return lead > 0 ? other : best;
	// The comma is tried first. It may be a decimal mark, and is the likelier one to occur within texts.
	if (best.separator !== "," || other.share === 0) return other.width > best.width ? other : best;
	return (digitsInNumbers(other) - digitsInNumbers(best) || other.width - best.width) >= 0 ? other : best;
}

/**
 * Returns the share of rows with the common number of cells, and forgives a few faulty records. Those must get the file
 * refused, and not have it split at a comma that every line happens to have.
 */
function evenness({ separator, rows, width, share }: Choice): number {
	if (share === 0 || separator === ",") return share;
	const filled = rows.filter((row) => !isBlank(row));
	const first = filled.findIndex((row) => row.length === width);
	const below = filled.slice(first);
	// A header may lack a cell for the row names, or the records' last separator.
	const header = Number(width > 2 && filled[first - 1]?.length === width - 1);
	const faulty = below.filter((row) => row.length !== width).length;
	return faulty <= Math.ceil(MAX_FAULTY_SHARE * below.length)
		? (header + below.length) / filled.length
		: share;
}

/** Returns how many digits the median row has in cells that are numbers. Split at its commas, `1,5;2,5` has two of four. */
function digitsInNumbers({ rows }: Choice): number {
	const isNumber = (cell: string) => isNumberLike(cell) && cell.indexOf(",") === cell.lastIndexOf(",");
	const counts = rows.map((row) => row.filter(isNumber).join("").replace(/\D/g, "").length);
	return counts.sort((a, b) => a - b)[counts.length >> 1] ?? 0;
}

/**
 * Cells may contain blanks, so blanks are chosen only if they reveal schema names, or numbers that no other
 * separator does.
 */
function prefersBlanks(blanks: Choice, other: Choice): boolean {
	if (blanks.known + other.known > 0) return blanks.known > other.known;
	// The first row may be a header without a cell for the row names.
	const [first = [], ...records] = blanks.rows.filter((row) => !isBlank(row) && !isComment(row));
	if (first.length < 2 || commonWidth(records).share < MIN_BLANK_SHARE) return false;
	const hasNumbers = ({ rows }: Choice) =>
		2 * rows.filter((row) => row.some(isNumberLike)).length > records.length;
	return hasNumbers(blanks) && !hasNumbers(other) && (other.share === 0 || other.separator === "\t");
}

/** Parses the first rows of a text. The last row may be truncated. */
export function rowsOf(
	text: string,
	separator: string,
	isWhole: boolean,
	maxRows = Number.POSITIVE_INFINITY,
	quote = '"',
): string[][] {
	const rows: string[][] = [];
	let row: string[] = [];
	let cell = "";
	let quoted = false;
	const endCell = () => {
		row.push(cell);
		cell = "";
	};
	const isSpecial = (letter: string) =>
		letter === separator || letter === "\n" || letter === "\r" || letter === quote;
	for (let i = text.startsWith("\ufeff") ? 1 : 0; i < text.length && rows.length < maxRows; i++) {
		const letter = text[i]!;
		if (quoted) {
			if (letter !== quote) cell += letter;
			else if (text[i + 1] === quote) cell += text[++i];
			else quoted = false;
		} else if (letter === quote && cell.trim() === "") {
			quoted = true;
			cell = "";
		} else if (letter === separator) endCell();
		else if (letter === "\n" || letter === "\r") {
			if (letter === "\r" && text[i + 1] === "\n") i++;
			endCell();
			rows.push(row);
			row = [];
		} else {
			// One slice is much cheaper than a string that grows by letters.
			const start = i;
			while (i + 1 < text.length && !isSpecial(text[i + 1]!)) i++;
			cell += text.slice(start, i + 1);
		}
	}
	if (isWhole && (row.length > 0 || cell !== "")) {
		endCell();
		rows.push(row);
	}
	return rows;
}
