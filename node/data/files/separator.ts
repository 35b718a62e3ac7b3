/**
 * Chooses the separator of a delimited text file. The header decides, because its names are public. Otherwise only the
 * number of cells in most rows counts. A file is refused unless all its records have that number, so adding one record
 * cannot change how the others are split.
 */
import { withTabs } from "./blankSeparated.ts";
import {
	commonWidth,
	isBlank,
	isComment,
	isNumberLike,
	isQuantity,
	knownNames,
	MAX_ROWS_ABOVE,
} from "./header.ts";

export const SEPARATORS = [",", ";", "\t", "|"];
/** Enough to recognize a header. */
const MAX_SAMPLE_ROWS = 20_000;
/** The share of rows that must have the same number of cells when blanks separate them. */
const MIN_BLANK_SHARE = 0.9;
/** Added to the number of cells. Commas also occur within texts, and decimal commas give `1,5;2,5` a cell too many. */
const HEAD_START: Readonly<Record<string, number>> = { ";": 1.5, "\t": 1.5, "|": 0.5 };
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

/** What the schema and the flags say about a file. */
export interface Declared {
	/** The schema's column names, normalized with `caseless`. */
	readonly names: ReadonlySet<string>;
	/** The header's line, counted from 1. */
	readonly line: number | undefined;
	/** Whether the schema fits records of so many cells, if the file has no header. */
	fits(cells: number): boolean;
}

interface Choice extends SeparatedSample {
	/** The largest number of schema column names found in one row. */
	readonly known: number;
	/** The most common number of cells, and the share of rows that have it; 0 for a single column. */
	readonly width: number;
	readonly share: number;
}

/** Splits a sample with the separator that ranks highest. */
export function separated(
	{ text: sample, isWhole, separator: known, literalQuotes }: TextSample,
	declared: Declared,
): SeparatedSample {
	const { names } = declared;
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
		.reduce((one, other) => (outranks(other, one, declared) ? other : one));
	if (!sample.includes(" ") || (best.known > 0 && best.known === names.size)) return best;
	const blanks: Choice = { ...split(withTabs(sample), "\t"), blankSeparated: true };
	return prefersBlanks(blanks, best) ? blanks : best;
}

/** A stray quote can swallow the rest of a sample, which then shows neither its separator nor its header. */
function withoutSwallowing(quoted: Choice, literal: Choice): Choice {
	const isAsGood = literal.known >= quoted.known && literal.share >= quoted.share;
	return isAsGood && literal.rows.length > quoted.rows.length ? literal : quoted;
}

function outranks(one: Choice, other: Choice, { line, fits }: Declared): boolean {
	const rank = ({ separator, rows, known, width, share }: Choice): number[] => {
		if (share <= 0.5) return [known, 0, 0, 0, share];
		const first = (line ? rows[line - 1] : rows.find((row) => !isBlank(row) && !isComment(row))) ?? [];
		// A header may lack a cell for the row names, or the records' last separator.
		const isAsWide = first.length > 1 && [width, width - 1].includes(first.length);
		// A title, such as `Ward 4, May`, has a blank after its comma. A record has numbers, whatever separates them.
		const hasNames = !first.some((cell) => cell.startsWith(" ") || cell.split(/[,;\t|]/).some(isQuantity));
		const isHeader = isAsWide && (line !== undefined || hasNames);
		return [
			known,
			1,
			Number(known === 0 && fits(width)),
			Number(isHeader),
			width + (HEAD_START[separator] ?? 0),
		];
	};
	const [own, others] = [rank(one), rank(other)];
	return (own.map((score, i) => score - others[i]!).find(Boolean) ?? 0) > 0;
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
