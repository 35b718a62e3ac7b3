/**
 * Timestamps and their cycles. A timestamp's code is its day since 1970-01-01 plus its whole hours as a fraction of a
 * day. The time is the wall clock as written: a zone is accepted and ignored.
 */
import { type DateOrder, dateParts, dayWithin, textAfterDate } from "./dateTexts.ts";

export const CYCLES = ["hour", "weekday", "month"] as const;
export type CycleName = (typeof CYCLES)[number];

/** The names of each cycle's places, in the order of their inputs. */
export const CYCLE_PLACES: Readonly<Record<CycleName, readonly string[]>> = {
	hour: Array.from({ length: 24 }, (_, hour) => String(hour)),
	weekday: "Monday Tuesday Wednesday Thursday Friday Saturday Sunday".split(" "),
	month: "January February March April May June July August September October November December".split(" "),
};

const DAY_MS = 86_400_000;
const HOUR_MS = 3_600_000;

/** Returns the cycles of a column that a model sees, in the order of their inputs. */
export function cyclesOf({ parts }: { readonly parts?: readonly CycleName[] | undefined }): CycleName[] {
	return CYCLES.filter((name) => parts?.includes(name) ?? true);
}

/** Returns a timestamp's place in a cycle, from 0: midnight, Monday or January. */
export function placeInCycle(name: CycleName, code: number): number {
	const day = Math.floor(code);
	// Rounding undoes the error of a code that was stored as a float32.
	if (name === "hour") return Math.min(23, Math.round(24 * (code - day)));
	return name === "weekday" ? (((day + 3) % 7) + 7) % 7 : new Date(day * DAY_MS).getUTCMonth();
}

/** Writes a code as `1980-12-31T23:00`. */
export function timestampText(code: number): string {
	return new Date(Math.floor(code) * DAY_MS + placeInCycle("hour", code) * HOUR_MS)
		.toISOString()
		.slice(0, 16);
}

const OFFSET = "(?: ?(?:[Zz]|(?:UTC|GMT)?[+\u2212-]\\d\\d?(?::?\\d\\d){0,2}))?";
/** Only these names, because another word may mean the afternoon. */
const ZONE = "(?: (?:UTC|MSK|[A-Z]{2,4}T|MES?Z)| ?\\[[\\w/+-]+\\])?";
/** What may follow a time, in the syntax that JavaScript and RE2 share. */
export const ZONE_PATTERN = OFFSET + ZONE;
const MINUTES_AND_SECONDS = "(?:[:.h]?([0-5]\\d)(?:[:.]?([0-5]\\d|60)(?:[.,:]\\d+)?)?)?";
/**
 * Captures the hour, the minute, the second and the first letter of AM or PM. SAS puts a colon before a time. An hour of
 * one digit needs a separator, since 130 may be 1:30 or 13:0.
 */
const TIME = new RegExp(
	`^(?:T|:|\\s+(?:at |- )?)(\\d\\d|\\d(?!\\d))${MINUTES_AND_SECONDS}(?:\\s?([AaPp])\\.?[Mm]\\.?)?${ZONE_PATTERN}$`,
);

/**
 * Reads the hour of a timestamp, which is 24 for the end of a day.
 * @param time what follows the date, with its separator. A date alone is at midnight.
 * @returns undefined if it is not a time of day
 */
function hourIn(time: string): number | undefined {
	if (time === "") return 0;
	const [, digits, minute = "00", second = "00", half] = TIME.exec(time) ?? [];
	if (digits === undefined) return undefined;

	const hour = Number(digits);
	if (half !== undefined) return hour > 12 ? undefined : (hour % 12) + (half.toUpperCase() === "P" ? 12 : 0);
	return hour < 24 || (hour === 24 && minute === "00" && second === "00") ? hour : undefined;
}

/** Removes the comma that browsers and Java put between a date and its time. */
export function withoutTimeComma(text: string): string {
	return text.replace(/(?<=\d),(?= (?:at )?\d\d?[:.]\d\d)/, "");
}

/**
 * Returns the code of a timestamp, or undefined if its date or its time is not valid.
 * @param text without surrounding blanks
 * @param bounds the column's first and last day, which decide the century of a two-digit year
 */
export function timestampIn(
	text: string,
	order: DateOrder | undefined,
	bounds: readonly [number, number],
): number | undefined {
	const plain = withoutTimeComma(text);
	const parts = dateParts(plain, order);
	const day = parts && dayWithin(parts, bounds);
	if (day === undefined) return undefined;

	const hour = hourIn(textAfterDate(plain));
	return hour === undefined ? undefined : day + hour / 24;
}
