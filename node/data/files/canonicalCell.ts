/**
 * The canonical code of a cell: one number for all the ways in which Excel, pandas, R, Parquet and Postgres write the
 * same value. It depends on the cell alone, never on a schema or on a format inferred from other cells.
 *
 * Different values may share a code (1,200 is 1200 or 1.2, and 3/4/80 is in March or April). That only correlates their
 * parts: see src/data/split/split.ts.
 *
 * FROZEN. The train/test split of stored datasets is a function of these codes, so nothing here is shared with the
 * reading of described columns.
 */
import { shortened } from "./legacyRawCode.ts";

const words = (code: number, list: string) => list.split(" ").map((word) => [word, code] as const);
const WORDS = new Map([
	...words(Number.NaN, "na n/a #n/a #nv #na <na> nan -nan nat null none nil (null) \\n - -- . ?"),
	...words(1, "true t yes y wahr vrai verdadero verdadeiro vero waar"),
	...words(0, "false f no n falsch faux falso onwaar"),
	...words(Number.POSITIVE_INFINITY, "inf +inf -inf infinity +infinity -infinity"),
]);
export const MONTHS = "jan feb mar apr may jun jul aug sep oct nov dec".split(" ");

const PLAIN = /^[+-]?(?:\d+[.,]?\d*|[.,]\d+)(?:e[+-]?\d+)?$/;
/** Matches a number with digit groups. The decimal mark must differ from the group separator. */
const GROUPED = /^([+-]?\d{1,3}([,. \u00a0\u2009\u202f'\u2019])\d{3}(?:\2\d{3})*)(?:(?!\2)[.,](\d*))?$/;
const DATE = /^(\d{1,4})([./-])(\d{1,2})\2(\d{1,4})(?:$|[t ] *)(.*)$/;
const NAMED_MONTH = /^(\d{1,2})[ ./-]*([a-z]{3})[a-z]*[ ./-]*(\d{4}|\d\d)(?:$|[t: ] *)(.*)$/;
const TIME = /^(\d{1,2}):(\d\d)(?::\d\d(?:[.,]\d+)?)? ?([ap]m)? ?(?:z|utc|[+-]\d\d(?::?\d\d){0,2})?$/;
/** The maximum length of a date or a number, except for the exact decimal expansion of a float. */
const MAX_VALUE_LENGTH = 64;
const LONG_DECIMAL = /^[+-]?\d+[.,]\d+(?:e[+-]?\d+)?$/i;

/** @returns NaN for a missing value */
export function canonicalText(cell: string): number {
	const text = shortened(
		cell
			.normalize("NFC")
			.trim()
			.replace(/^\u2212/, "-"),
	);
	if (text === "") return Number.NaN;
	if (text.length > MAX_VALUE_LENGTH && !LONG_DECIMAL.test(text)) return digest(text);
	const lower = text.toLowerCase();
	const word = WORDS.get(lower);
	if (word !== undefined) return word;
	const number = lower.endsWith("%") ? numberIn(lower.slice(0, -1).trimEnd()) / 100 : numberIn(lower);
	return Number.isNaN(number) ? digest(momentIn(lower) ?? text) : canonicalNumber(number);
}

/** Returns the code of a cell that the source stores as a number. */
export function canonicalNumber(value: number): number {
	if (Math.abs(value) === Number.POSITIVE_INFINITY) return Number.POSITIVE_INFINITY;
	// Excel and R keep 15 digits, pandas may change the 17th, and a float32 column keeps 7.
	const rounded = Math.abs(value) < 2 ** 24 ? Math.fround(value) : Math.round(value);
	const size = Math.abs(rounded);
	// With a thousands separator, such an integer is indistinguishable from a number with three decimals.
	return size >= 1e3 && size < 1e6 && Number.isInteger(size) ? Math.fround(rounded / 1000) : rounded;
}

/** Returns NaN if the text is not a number. */
function numberIn(text: string): number {
	if (PLAIN.test(text)) return Number(text.replace(",", "."));
	const groups = GROUPED.exec(text);
	return groups === null ? Number.NaN : Number(`${groups[1]!.replace(/[^\d-]/g, "")}.${groups[3] ?? ""}`);
}

/**
 * Normalizes a date, a time or both by dropping the parts that re-saving a file can lose: the century, the
 * order of day and month, seconds and the time zone.
 */
function momentIn(text: string): string | undefined {
	const date = dateIn(text);
	const minute = minuteIn(date?.time ?? text);
	if (minute === undefined) return undefined;
	if (date === undefined) return `\0${minute}`;
	const { year, dayAndMonth } = date;
	return `\0${year % 100}/${Math.min(...dayAndMonth)}/${Math.max(...dayAndMonth)}/${minute}`;
}

function dateIn(text: string): { year: number; dayAndMonth: number[]; time: string } | undefined {
	const [, first = "", , second, third, time] = DATE.exec(text) ?? [];
	if (time !== undefined) {
		const [year, other] = first.length > 2 ? [first, third] : [third, first];
		return { year: Number(year), dayAndMonth: [Number(second), Number(other)], time };
	}
	const [, day, name = "", year, rest] = NAMED_MONTH.exec(text) ?? [];
	const month = MONTHS.indexOf(name) + 1;
	return month === 0 ? undefined : { year: Number(year), dayAndMonth: [Number(day), month], time: rest! };
}

/** Minutes since midnight; 0 for a date without a time. */
function minuteIn(time: string): number | undefined {
	if (time === "") return 0;
	const [, hour, minute, half] = TIME.exec(time) ?? [];
	if (hour === undefined) return undefined;
	const hours = half === undefined ? Number(hour) : (Number(hour) % 12) + (half === "pm" ? 12 : 0);
	return 60 * hours + Number(minute);
}

/**
 * Returns 52 bits from two multiplicative hashes of the UTF-16 code units, scaled beyond the range of numbers
 * found in tables.
 */
export function digest(text: string): number {
	let high = 0x811c9dc5;
	let low = 0x9e3779b1;
	for (let i = 0; i < text.length; i++) {
		high = Math.imul(high ^ text.charCodeAt(i), 0x01000193);
		low = Math.imul((low ^ (low >>> 15)) + text.charCodeAt(i), 0x85ebca6b);
	}
	return ((high >>> 12) * 2 ** 32 + (low >>> 0) + 1) * 2 ** 512;
}
