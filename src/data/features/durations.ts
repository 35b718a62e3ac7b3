/** Units of time. A source may store a duration in any of them, so it is converted before it becomes a number. */
import { caseless } from "./text.ts";

const DAY_SECONDS = 86_400;
/** A year has 365.25 days and a month is a twelfth of it, as in R's package survival and in UCUM. */
const SECONDS = {
	nanoseconds: 1e-9,
	microseconds: 1e-6,
	milliseconds: 1e-3,
	seconds: 1,
	minutes: 60,
	hours: 3600,
	days: DAY_SECONDS,
	weeks: 7 * DAY_SECONDS,
	months: (365.25 / 12) * DAY_SECONDS,
	years: 365.25 * DAY_SECONDS,
};
export type TimeUnit = keyof typeof SECONDS;
export const TIME_UNITS = Object.keys(SECONDS) as [TimeUnit, ...TimeUnit[]];

/** The unit of inferred schemas, and of labels, which have no key for one. */
export const DEFAULT_TIME_UNIT = "days" satisfies TimeUnit;

/** `m` is left out, because it may mean minutes, months or meters. */
const ABBREVIATIONS: Readonly<Record<TimeUnit, readonly string[]>> = {
	nanoseconds: ["ns"],
	microseconds: ["us", "\u03bcs"],
	milliseconds: ["ms"],
	seconds: ["s", "sec", "secs"],
	minutes: ["min", "mins"],
	hours: ["h", "hr", "hrs"],
	days: ["d"],
	weeks: ["wk", "wks"],
	months: ["mo"],
	years: ["y", "yr", "yrs"],
};

/** Returns the unit of time that a schema's `unit` names, in the singular, the plural or abbreviated. */
export function timeUnitIn(text = ""): TimeUnit | undefined {
	const name = caseless(text);
	return TIME_UNITS.find(
		(unit) => unit === name || unit === `${name}s` || ABBREVIATIONS[unit].includes(name),
	);
}

/**
 * Returns the conversion between two units. One of its two numbers is 1, so a result is rounded only once, and equal
 * durations stay equal whatever unit they come from.
 */
export function timeRatio(from: TimeUnit, to: TimeUnit): { readonly times: number; readonly over: number } {
	const ratio = (large: TimeUnit, small: TimeUnit) =>
		Number((SECONDS[large] / SECONDS[small]).toPrecision(15));
	return SECONDS[from] >= SECONDS[to]
		? { times: ratio(from, to), over: 1 }
		: { times: 1, over: ratio(to, from) };
}

export function secondsIn(unit: TimeUnit, seconds: number): number {
	const { times, over } = timeRatio("seconds", unit);
	return (seconds * times) / over;
}
