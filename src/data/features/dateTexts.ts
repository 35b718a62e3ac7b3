/** Parses dates, given a column's order of day, month and year. */
import { halfWidth } from "./text.ts";

export const DATE_ORDERS = ["dmy", "mdy", "ymd"] as const;
export type DateOrder = (typeof DATE_ORDERS)[number];

export interface DateParts {
	/** The year as written, which is below 100 if the century is omitted. */
	readonly year: number;
	readonly hasCentury: boolean;
	/** From 1. */
	readonly month: number;
	readonly day: number;
}

const DAY_MS = 86_400_000;
const DAYS_IN_400_YEARS = 146_097;
const MONTH_NAMES =
	"january february march april may june july august september october november december".split(" ");
const MONTHS = new Map([
	...MONTH_NAMES.flatMap((name, index) => [name, name.slice(0, 3)].map((one) => [one, index + 1] as const)),
	["sept", 9],
]);

/** A time may follow a date. SAS puts a colon before it. */
const END = "(?=$|[T ]|:\\d\\d:)";
const NUMERIC = new RegExp(`^(\\d{1,4})([./-])(\\d{1,2})\\2(\\d{1,4})${END}`);
const MONTH_BETWEEN = new RegExp(`^(\\d{1,4})[ ./-]{0,2}([A-Za-z]{3,9})[ .,/-]{0,2}(\\d{1,4})${END}`);
const MONTH_FIRST = new RegExp(`^([A-Za-z]{3,9})[ ./-]{1,2}(\\d{1,2})[ ,/-]{1,2}(\\d{1,4})${END}`);
/** Programs append `.0` to integers in a column with missing values. */
const EIGHT_DIGITS = new RegExp(`^(\\d{8})(?:\\.0)?${END}`);
/** Plausible years in eight-digit dates. None starts like a month, so `YYYYMMDD` fits no other order. */
const LIKELY_YEAR = /^(?:18|19|20|21)\d\d$/;

/**
 * Splits a date into its parts. A date that starts with a four-digit year or a month name needs no order.
 * @param written without surrounding whitespace; full-width characters count as ASCII
 * @param order undefined if unknown; dates with dots or a month name are then read day first, and others are
 *   not read
 * @returns undefined if the text is not a valid calendar date in this order
 */
export function dateParts(written: string, order?: DateOrder): DateParts | undefined {
	const text = halfWidth(written);
	const numeric = NUMERIC.exec(text);
	if (numeric !== null) {
		const [, first = "", separator, second = "", third = ""] = numeric;
		const usual = separator === "." ? "dmy" : undefined;
		return inOrder(first, second, third, first.length === 4 ? "ymd" : (order ?? usual));
	}
	const digits = EIGHT_DIGITS.exec(text)?.[1];
	return digits === undefined ? withMonthName(text, order) : ofEightDigits(digits, order);
}

/** Returns what follows the date in a text that {@link dateParts} accepts. */
export function textAfterDate(written: string): string {
	const text = halfWidth(written);
	return text.slice(matchDate(text)?.length);
}

/** Whether a text that {@link dateParts} accepts, in any order, has a two-digit year. */
export function omitsCentury(written: string): boolean {
	const date = matchDate(halfWidth(written));
	return date !== undefined && !/\d{4}/.test(date);
}

/** Returns the date at the start of a text, without checking it against the calendar. */
function matchDate(text: string): string | undefined {
	const match =
		NUMERIC.exec(text) ?? EIGHT_DIGITS.exec(text) ?? MONTH_BETWEEN.exec(text) ?? MONTH_FIRST.exec(text);
	return match?.[0];
}

function ofEightDigits(digits: string, order: DateOrder | undefined): DateParts | undefined {
	const [front, back] = [digits.slice(0, 4), digits.slice(4)];
	if (LIKELY_YEAR.test(back)) return inOrder(front.slice(0, 2), front.slice(2), back, order);
	return LIKELY_YEAR.test(front) ? checked(front, back.slice(0, 2), back.slice(2)) : undefined;
}

function withMonthName(text: string, order: DateOrder | undefined): DateParts | undefined {
	const monthOf = (name: string) => String(MONTHS.get(name.toLowerCase()) ?? 0);
	const between = MONTH_BETWEEN.exec(text);
	if (between !== null) {
		const [, first = "", name = "", last = ""] = between;
		const isYearFirst = first.length === 4 || (order === "ymd" && last.length < 4);
		return inOrder(first, monthOf(name), last, isYearFirst ? "ymd" : "dmy");
	}
	const [, name, day = "", year = ""] = MONTH_FIRST.exec(text) ?? [];
	return name === undefined ? undefined : checked(year, monthOf(name), day);
}

function inOrder(
	first: string,
	second: string,
	third: string,
	order: DateOrder | undefined,
): DateParts | undefined {
	if (order === undefined) return undefined;
	if (order === "ymd") return checked(first, second, third);
	return order === "dmy" ? checked(third, second, first) : checked(third, first, second);
}

function checked(year: string, month: string, day: string): DateParts | undefined {
	if ((year.length !== 2 && year.length !== 4) || day.length > 2) return undefined;
	const parts = { year: Number(year), hasCentury: year.length === 4, month: Number(month), day: Number(day) };
	// Among years with the same last two digits, this one is a leap year if any is.
	return dayNumber(parts.hasCentury ? parts.year : 2000 + parts.year, parts) === undefined
		? undefined
		: parts;
}

/** Days since 1970-01-01; undefined for a day that the month does not have. */
function dayNumber(year: number, { month, day }: DateParts): number | undefined {
	if (month < 1 || month > 12 || day < 1) return undefined;
	// The calendar repeats every 400 years, and Date.UTC would take a year below 100 for one after 1900.
	const startOf = (index: number) => Date.UTC(year + 400, index, 1) / DAY_MS - DAYS_IN_400_YEARS;
	const number = startOf(month - 1) + day - 1;
	return day <= 28 || number < startOf(month) ? number : undefined;
}

/**
 * Returns the days from 1970-01-01 to a date. A two-digit year gets the century that puts the date within the
 * bounds.
 * @param bounds the first and last day, counted the same way
 * @returns undefined unless exactly one century fits
 */
export function dayWithin(parts: DateParts, [first, last]: readonly [number, number]): number | undefined {
	if (parts.hasCentury) return dayNumber(parts.year, parts);
	const yearOf = (day: number) => new Date(day * DAY_MS).getUTCFullYear();
	const days: number[] = [];
	for (let year = Math.floor(yearOf(first) / 100) * 100 + parts.year; year <= yearOf(last); year += 100) {
		const day = dayNumber(year, parts);
		if (day !== undefined && day >= first && day <= last) days.push(day);
	}
	return days.length === 1 ? days[0] : undefined;
}
