/**
 * Converts numeric worksheet cells to text. Excel stores dates as numbers, and only the cell's number format
 * identifies them.
 */
import { getFormatDateInfo, isDateFormat } from "numfmt";

/** The text of a numeric cell: all its digits with a decimal point, or an ISO 8601 date or time. */
export type NumberWriter = (value: number) => string;

/** Built-in formats have no pattern in the file (ECMA-376, part 1, 18.8.30), including East Asian and Thai ones. */
const BUILT_IN_TIMES = [18, 19, 20, 21, 32, 33, 45, 46, 47, 75, 76, 78, 79, 80];
const BUILT_IN_DATES = [
	14, 15, 16, 17, 22, 27, 28, 29, 30, 31, 34, 35, 36, 50, 51, 52, 53, 54, 55, 56, 57, 58, 71, 72, 73, 74, 77,
	81,
];

const DAY_MS = 86_400_000;
/** Serial numbers of 1970-01-01. */
const UNIX_EPOCH = { 1900: 25_569, 1904: 24_107 };
/** Excel treats 1900 as a leap year. */
const FIRST_OF_MARCH_1900 = 61;
const YEAR_10000 = 2_958_466;

/** @param pattern undefined for a built-in format */
export function numberWriterOf(id: number, pattern: string | undefined, is1904: boolean): NumberWriter {
	const kind = kindOf(id, pattern);
	if (kind === "date") return (serial) => dateText(serial, is1904);
	if (kind === "time") return timeText;
	// Postal codes and other identifiers, which Excel shows and exports with their leading zeros.
	if (pattern !== undefined && /^0{2,}$/.test(pattern))
		return (value) =>
			Number.isInteger(value) && value >= 0 ? String(value).padStart(pattern.length, "0") : numberText(value);
	return numberText;
}

/** Writes 1.234 as 1.2340, so that the point cannot be mistaken for a thousands separator. */
function numberText(value: number): string {
	return String(value).replace(/^-?[1-9]\d{0,2}\.\d{3}$/, "$&0");
}

function kindOf(id: number, pattern: string | undefined): "date" | "time" | "number" {
	if (pattern === undefined) {
		if (BUILT_IN_DATES.includes(id)) return "date";
		return BUILT_IN_TIMES.includes(id) ? "time" : "number";
	}
	if (!isDateFormat(pattern)) return "number";
	const { year, month, day } = getFormatDateInfo(pattern);
	return year || month || day ? "date" : "time";
}

function dateText(serial: number, is1904: boolean): string {
	if (Math.abs(serial) >= YEAR_10000) return "#DATE!";
	const leapDay = !is1904 && serial > 0 && serial < FIRST_OF_MARCH_1900 - 1 ? 1 : 0;
	const ms = Math.round((serial + leapDay - UNIX_EPOCH[is1904 ? 1904 : 1900]) * DAY_MS);
	return new Date(ms)
		.toISOString()
		.replace(/(?:T00:00:00)?\.000Z$|Z$/, "")
		.replace("T", " ");
}

/** Formats a time of day or a duration. */
function timeText(days: number): string {
	const seconds = Math.round(Math.abs(days) * 86_400);
	const parts = [Math.floor(seconds / 3600), Math.floor(seconds / 60) % 60, seconds % 60];
	return (days < 0 ? "-" : "") + parts.map((part) => String(part).padStart(2, "0")).join(":");
}
