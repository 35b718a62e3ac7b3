/**
 * The raw code of a text cell, as datasets with the `raw` split were registered with it.
 *
 * FROZEN. The train/test split, the content digest and the overlap sketch of stored datasets are functions of these
 * codes: a change would move records between the parts. So nothing here is shared with the reading of described columns.
 */
import { hash } from "node:crypto";

/** The notation of a whole file, as it was stored at registration. */
export interface LegacyNotation {
	readonly decimal: "." | ",";
	/** The order of day and month in dates with slashes. Absent if the cells do not reveal it. */
	readonly slashDates?: "day-first" | "month-first" | undefined;
}

const MISSING = new Set("|na|n/a|#n/a|#nv|nan|null|none|nil|(null)|\\n|-|--|.|?".split("|"));
const GROUPS = {
	".": /^([+-]?\d{1,3}(?:[, \u00a0\u2009\u202f'\u2019]\d{3})+)(?:\.(\d*))?$/,
	",": /^([+-]?\d{1,3}(?:[. \u00a0\u2009\u202f'\u2019]\d{3})+)(?:,(\d*))?$/,
};
const DAY_MS = 86_400_000;

/** Whitespace as JavaScript trims it. */
export const BLANKS =
	" \t\n\r\f\v\u00a0\u1680\u2000\u2001\u2002\u2003\u2004\u2005\u2006\u2007\u2008\u2009\u200a\u2028\u2029\u202f\u205f\u3000\ufeff";
/** A long text is replaced by this mark and digits of its MD5, which the reading engine can compute too. */
export const LONG = "\u0002";
export const LONG_DIGITS = 11;
const LONG_FROM_BYTES = 13;

/** @returns a function from a cell to a float32: its number, its day since 1970, a 24-bit digest, or NaN if missing */
export function legacyRawCodeOf(notation: LegacyNotation): (cell: string) => number {
	return (cell) => {
		const text = cell.normalize("NFC").trim();
		if (text.length < 7 && MISSING.has(text.toLowerCase())) return Number.NaN;
		if (!/^[\d+.\u2212-]/.test(text)) return digest(shortened(text));
		const value = Math.fround(legacyNumberIn(text.replace("\u2212", "-"), notation));
		return Number.isFinite(value) ? value : (legacyDayIn(text, notation) ?? digest(shortened(text)));
	};
}

/** Parses a trimmed text with an ASCII minus sign as a number. Returns NaN if it is not a number. */
export function legacyNumberIn(text: string, { decimal }: LegacyNotation): number {
	const groups = GROUPS[decimal].exec(text);
	if (groups !== null) return Number(`${groups[1]!.replace(/[^\d+-]/g, "")}.${groups[2] ?? ""}`);
	if (decimal === ".") return Number(text);
	return text.includes(".") ? Number.NaN : Number(text.replace(",", "."));
}

function isoText(text: string, { slashDates }: LegacyNotation): string {
	const parts = /^(\d{1,4})([./-])(\d{1,2})\2(\d{1,4})(?=$|[T ])/.exec(text);
	if (parts === null) return text;
	const [, first = "", separator, second = "", third = ""] = parts;
	const iso = (year: string, month: string, day: string) =>
		`${year}-${month.padStart(2, "0")}-${day.padStart(2, "0")}`;
	if (first.length === 4) return iso(first, second, third);
	if (separator === ".") return iso(third, second, first);
	if (separator !== "/" || slashDates === undefined) return text;
	return slashDates === "day-first" ? iso(third, second, first) : iso(third, first, second);
}

/** Parses the date in a trimmed text as days since 1970. */
export function legacyDayIn(text: string, notation: LegacyNotation): number | undefined {
	const date = /^(\d{4}-\d\d-\d\d)(?:$|[T ])/.exec(isoText(text, notation))?.[1];
	if (date === undefined) return undefined;
	const ms = Date.parse(`${date}T00:00:00Z`);
	return Number.isFinite(ms) && new Date(ms).toISOString().startsWith(date) ? ms / DAY_MS : undefined;
}

/** Returns a normalized text unchanged, or a mark and a digest if the text is long. */
export function shortened(text: string): string {
	const isShort = text.length < LONG_FROM_BYTES && Buffer.byteLength(text) < LONG_FROM_BYTES;
	return isShort || text <= ":" ? text : `${LONG}${hash("md5", text).slice(0, LONG_DIGITS)}`;
}

/** FNV-1a over UTF-16, folded to the 24 bits that a float32 holds. */
function digest(text: string): number {
	let hash = 0x811c9dc5;
	for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193);
	return (hash ^ (hash >>> 24)) & 0xffffff;
}
