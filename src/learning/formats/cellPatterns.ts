/**
 * The rules for categories, yes-no words and missing values (data/features/cellCodes.ts) as RE2 patterns, the only way
 * in which an ONNX graph can ignore case, blanks and trailing zeros. Every code comes from the node's own reader.
 */
import { categoryKey } from "../../data/features/categories.ts";
import type { CellCode } from "../../data/features/cellCodes.ts";

/** A pattern for whole cells, and the code of the cells that it matches. */
export interface CellRule {
	readonly pattern: string;
	readonly code: number;
}

/** No cell matches two rules of one list. */
export interface CellRules {
	/** Rules for single spellings, which take precedence: for example `F` when `f` is also listed. */
	readonly exact: readonly CellRule[];
	/** Rules that match every spelling of a text. */
	readonly loose: readonly CellRule[];
}

/** The characters that `String.trim` removes. */
export const BLANKS = "[\\t-\\r\\p{Z}\\x{FEFF}]*";
const DECIMAL_KEY = /^([+-]?)(\d+)(?:\.(\d+))?$/;
const THOUSANDS_KEY = /^([+-]?[1-9]\d{0,2})(\d{3})$/;

/**
 * @param texts every normalized text that has a meaning in the column
 * @param read the node's reader for that column
 */
export function cellRules(texts: readonly string[], read: CellCode): CellRules {
	const groups = Map.groupBy(new Set(texts), categoryKey);
	const exact = new Set(
		[...groups.keys()].flatMap(groupedSpellings).filter((text) => groups.has(categoryKey(text))),
	);
	const loose: CellRule[] = [];
	for (const [key, spellings] of groups) {
		const decimal = DECIMAL_KEY.exec(key);
		const code = read(decimal === null ? inOtherCase(key, spellings) : withManyZeros(key, spellings));
		if (!spellings.every((text) => Object.is(read(text), code)))
			for (const text of spellings) exact.add(text);
		loose.push({
			pattern: decimal === null ? `(?i:${caselessPattern(key)})` : decimalPattern(decimal),
			code,
		});
	}
	return { exact: [...exact].map((text) => ({ pattern: literalPattern(text), code: read(text) })), loose };
}

/** `1,000` and `1.000` for 1000: they look like spellings of 1. */
function groupedSpellings(key: string): string[] {
	const [, front, back] = THOUSANDS_KEY.exec(key) ?? [];
	return front === undefined ? [] : [`${front},${back}`, `${front}.${back}`];
}

/**
 * Returns an unlisted capitalization of a word, if there is one. The bits of a counter select the uppercase
 * letters.
 */
function inOtherCase(key: string, spellings: readonly string[]): string {
	const listed = new Set(spellings);
	for (let capitals = 0; capitals <= listed.size; capitals++) {
		let place = 0;
		const text = key
			.replace(/\p{Changes_When_Uppercased}/gu, (letter) =>
				Math.floor(capitals / 2 ** place++) % 2 === 1 ? letter.toUpperCase() : letter,
			)
			.normalize("NFC");
		if (!listed.has(text)) return text;
	}
	return key;
}

/** Returns an unlisted spelling of a decimal that cannot be mistaken for grouped digits. */
function withManyZeros(key: string, spellings: readonly string[]): string {
	const zeros = "0".repeat(Math.max(4, ...spellings.map(({ length }) => length)));
	return `${key}${key.includes(".") ? "" : "."}${zeros}`;
}

function decimalPattern([, sign = "", whole, fraction]: RegExpExecArray): string {
	const withFraction = `${whole === "0" ? "0?" : whole}[.,]${fraction === undefined ? "0+" : `${fraction}0*`}`;
	return `${literalPattern(sign)}(?:${fraction === undefined ? `${whole}|` : ""}${withFraction})`;
}

/** RE2 folds single letters only. In capitals, ß is also SS, and the Turkish ı is I. */
function caselessPattern(key: string): string {
	return key.normalize("NFC").replace(/s{2,}|./gsu, (part) => {
		if (part === "ss") return "(?:ss|ß)";
		if (part === "sss") return "(?:sss|ßs|sß)";
		return part === "i" ? "[iı]" : literalPattern(part);
	});
}

/** Matches a text in its composed and its decomposed Unicode form. */
function literalPattern(text: string): string {
	const escaped = (form: string) =>
		form.replace(/[^\p{L}\p{N}]/gu, (character) => `\\x{${character.codePointAt(0)!.toString(16)}}`);
	return text.replace(/./gsu, (letter) => {
		const decomposed = letter.normalize("NFD");
		return decomposed === letter ? escaped(letter) : `(?:${escaped(letter)}|${escaped(decomposed)})`;
	});
}
