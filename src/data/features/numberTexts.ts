/** Parses numbers, given a column's decimal mark. */
import { halfWidth } from "./text.ts";

export const DECIMAL_MARKS = ["point", "comma"] as const;
export type DecimalMark = (typeof DECIMAL_MARKS)[number];

/** Apostrophes and spaces of several widths can group digits with either decimal mark. */
const GROUPERS = " \u00a0\u2009\u202f'\u2019";

/** Captures the sign, the whole part, its grouping character, the fraction and the exponent. */
function grammar(mark: string, grouper: string): RegExp {
	const grouped = `[1-9]\\d{0,2}([${grouper}${GROUPERS}])\\d{3}(?:\\3\\d{3})*`;
	return new RegExp(`^([+\u2212-]?)(?=[${mark}]?\\d)(${grouped}|\\d*)(?:[${mark}](\\d*))?([eE][+-]?\\d+)?$`);
}

const GRAMMARS = { point: grammar(".", ","), comma: grammar(",", "."), unknown: grammar(".", "") };
/** The most common numbers, which need no grammar and always fit a float32. */
const PLAIN = /^-?\d{1,18}(?:\.\d+)?$/;

/**
 * Reads a decimal number. Digits may be grouped in threes, and a grouped number never starts with 0, so `0,850` is not
 * 850. Hexadecimal, `Infinity` and `1_000` are not numbers.
 * @param text without surrounding blanks; full-width characters count as ASCII
 * @param decimal undefined where the mark is unknown: a point is then the decimal mark, and a comma is not accepted
 * @returns the nearest float64; undefined for any other text, and beyond the range of float32, which models take
 */
export function numberIn(text: string, decimal?: DecimalMark): number | undefined {
	if (decimal !== "comma" && PLAIN.test(text)) return Number(text);

	const parts = GRAMMARS[decimal ?? "unknown"].exec(halfWidth(text));
	if (parts === null) return undefined;
	const [, sign, whole = "", grouper, fraction = "", exponent = ""] = parts;
	if (grouper !== undefined && exponent !== "") return undefined;
	const digits = grouper === undefined ? whole : whole.replaceAll(grouper, "");
	const size = Number(`${digits}.${fraction}${exponent}`);
	if (!Number.isFinite(Math.fround(size))) return undefined;
	return sign === "" || sign === "+" ? size : -size;
}

/** The signs that begin a result beyond a limit, for use in a character class. */
export const LIMIT_SIGNS = "<>≤≥";
const BEYOND_LIMIT = new RegExp(String.raw`^(?:[${LIMIT_SIGNS}]=?\s*[-+]?[\d.,]+|[\d.,]+\+|[-+]?inf)$`, "i");

/** Whether a normalized text is a result beyond a limit, such as `> 89`, `<0.01` or `90+`. */
export function isBeyondLimit(text: string): boolean {
	return BEYOND_LIMIT.test(text);
}
