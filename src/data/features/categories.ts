/**
 * Matches text against a public list of categories. Cells, labels, queries and predictions all use this rule.
 */
import { caseless, normalText } from "./text.ts";

const DECIMAL = /^([+-]?)(\d*)[.,](\d+)$/;
const THOUSANDS = /^[+-]?[1-9]\d{0,2}[.,]\d{3}$/;

/** A decimal with a point and without trailing zeros: `4.0` is `4`, `250,10` is `250.1`. Leading zeros stay. */
export function shortestDecimal(text: string): string {
	const parts = DECIMAL.exec(text);
	if (parts === null) return text;
	const [, sign, whole, fraction = ""] = parts;
	let end = fraction.length;
	while (fraction[end - 1] === "0") end--;
	return `${sign}${whole || "0"}${end === 0 ? "" : "."}${fraction.slice(0, end)}`;
}

/** Normalizes a text's case, surrounding blanks and trailing fractional zeros. */
export function categoryKey(text: string): string {
	return shortestDecimal(caseless(text));
}

/**
 * Builds the lookup of texts in a list. A text matches the entry that it equals, or else the one with the same
 * {@link categoryKey}. Entries with the same key and different codes are never merged: each needs its own spelling.
 * @returns a function from a text to its entry's code, or to undefined
 */
export function listLookup(
	entries: readonly (readonly [text: string, code: number])[],
): (text: string) => number | undefined {
	const exact = new Map(entries.map(([text, code]) => [normalText(text), code]));
	const byKey = new Map<string, number | undefined>();
	for (const [text, code] of exact) {
		const key = categoryKey(text);
		byKey.set(key, byKey.has(key) && byKey.get(key) !== code ? undefined : code);
	}
	return (given) => {
		const text = normalText(given);
		const code = exact.get(text);
		if (code !== undefined) return code;
		// Do not read 1,000 as 1 if 1000 is also listed.
		if (THOUSANDS.test(text) && byKey.has(text.replace(/[.,]/, ""))) return undefined;
		return exact.get(shortestDecimal(text)) ?? byKey.get(categoryKey(text));
	};
}

/** Builds the lookup of a text's index in a public list, by {@link listLookup}; -1 for a text outside the list. */
export function categoryIndex(values: readonly string[]): (text: string) => number {
	const lookup = listLookup(values.map((value, index) => [value, index]));
	return (text) => lookup(text) ?? -1;
}
