/**
 * Spells date functions as arithmetic on days since 1970-01-01, so that no exporter needs a calendar. The
 * calendar is the proleptic Gregorian one, and every intermediate value is exact in float64.
 */
import { z } from "zod";
import { dayOf } from "../features/featureColumns.ts";
import { invalid } from "./limits.ts";
import type { StepList, Term } from "./stepList.ts";
import { quotedText } from "./syntax.ts";

/** 0001-01-01 and 9999-12-31. */
const FIRST_DAY = -719_162;
const LAST_DAY = 2_932_896;

const DAYS_PER_400_YEARS = 146_097;
/** From 0000-03-01 to 1970-01-01. */
const EPOCH_DAYS = 719_468;

const isoDate = z.iso.date();

export const DATE_PARTS = ["day", "month", "year"] as const;
export type DatePart = (typeof DATE_PARTS)[number];

/** @throws AlthingError `expression.invalid` unless the text is an ISO date in range */
export function literalDay(text: string, position: number): number {
	if (isoDate.safeParse(text).success && dayOf(text) >= FIRST_DAY) return dayOf(text);
	throw invalid(position, `${quotedText(text)} is not a date. Write a day of the calendar as '2020-01-31'.`);
}

/** Returns null for a date out of range. */
export function validDate(steps: StepList, date: Term): Term {
	const isInRange = steps.apply(
		"and",
		steps.apply("less", FIRST_DAY - 1, date),
		steps.apply("less", date, LAST_DAY + 1),
	);
	return steps.apply("if", isInRange, date, null);
}

/** Adds or subtracts days. The result is null unless they are whole. */
export function movedDate(steps: StepList, op: "add" | "subtract", date: Term, days: Term): Term {
	const isWhole = steps.apply("equal", days, steps.apply("floor", days));
	return validDate(steps, steps.apply(op, date, steps.apply("if", isWhole, days, null)));
}

/** Returns the months since January of year 0 and the day of the month, by Howard Hinnant's `civil_from_days`. */
function civil(steps: StepList, date: Term): { months: Term; day: Term } {
	const times = (term: Term, factor: number): Term => steps.apply("multiply", term, factor);
	const minus = (from: Term, ...terms: Term[]): Term => steps.apply("subtract", from, steps.sum(...terms));
	const over = (term: Term, divisor: number): Term => steps.quotient(term, divisor);
	// Years start in March here, so that a leap day ends its year.
	const days = steps.sum(date, EPOCH_DAYS);
	const era = over(days, DAYS_PER_400_YEARS);
	const dayOfEra = minus(days, times(era, DAYS_PER_400_YEARS));
	const leapDays = minus(steps.sum(over(dayOfEra, 1460), over(dayOfEra, 146_096)), over(dayOfEra, 36_524));
	const yearOfEra = over(minus(dayOfEra, leapDays), 365);
	const dayOfYear = minus(
		steps.sum(dayOfEra, over(yearOfEra, 100)),
		times(yearOfEra, 365),
		over(yearOfEra, 4),
	);
	const monthOfYear = over(steps.sum(times(dayOfYear, 5), 2), 153);
	return {
		months: steps.sum(times(era, 4800), times(yearOfEra, 12), monthOfYear, 2),
		day: minus(steps.sum(dayOfYear, 1), over(steps.sum(times(monthOfYear, 153), 2), 5)),
	};
}

export function datePart(steps: StepList, part: DatePart, date: Term): Term {
	const { months, day } = civil(steps, date);
	if (part === "day") return day;
	return part === "year" ? steps.quotient(months, 12) : steps.sum(steps.apply("remainder", months, 12), 1);
}

/** Returns the day of the week as DuckDB's `weekday` does: 0 is Sunday. */
export function weekdayOf(steps: StepList, date: Term): Term {
	const days = steps.sum(date, 4);
	return steps.apply("subtract", days, steps.apply("multiply", steps.quotient(days, 7), 7));
}

/** Returns the hour in a timestamp's code (features/timestamps.ts). */
export function hourOf(steps: StepList, code: Term, day: Term): Term {
	return steps.apply(
		"floor",
		steps.sum(steps.apply("multiply", steps.apply("subtract", code, day), 24), 0.5),
	);
}

/** Counts the boundaries of days, months or years from `start` to `end`, as DuckDB's `date_diff` does. */
export function boundariesBetween(steps: StepList, part: DatePart, start: Term, end: Term): Term {
	const count = (date: Term): Term => {
		if (part === "day") return date;
		return part === "year" ? datePart(steps, part, date) : civil(steps, date).months;
	};
	return steps.apply("subtract", count(end), count(start));
}

/**
 * Counts the completed days, months or years from `start` to `end`, as DuckDB's `date_sub` does. The last day
 * of a shorter month completes a month, so a person born on February 29 ages on February 28 in common years.
 */
export function completedBetween(steps: StepList, part: DatePart, start: Term, end: Term): Term {
	const days = steps.apply("subtract", end, start);
	if (part === "day") return days;
	const isBackward = steps.apply("less", days, 0);
	const later = steps.apply("if", isBackward, start, end);
	const from = civil(steps, steps.apply("if", isBackward, end, start));
	const to = civil(steps, later);
	const monthGoesOn = steps.apply("less", 1, civil(steps, steps.sum(later, 1)).day);
	const isShort = steps.apply("and", steps.apply("less", to.day, from.day), monthGoesOn);
	const months = steps.apply("subtract", steps.apply("subtract", to.months, from.months), isShort);
	return steps.apply("multiply", steps.sign(days), part === "year" ? steps.quotient(months, 12) : months);
}
