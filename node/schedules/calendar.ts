/** Calendar periods in UTC, numbered from zero at a schedule's start. All times are Unix milliseconds. */
import type { Period } from "../api/jobs/schedulePeriods.ts";

type Span = Period | "year";

const DAY_MS = 86_400_000;
const DAYS = { day: 1, week: 7 };
const MONTHS = { month: 1, quarter: 3, year: 12 };

/** The most periods that can begin in one year. */
export const PERIODS_PER_YEAR: Readonly<Record<Period, number>> = {
	day: 366,
	week: 53,
	month: 12,
	quarter: 4,
};

/** Returns when a period begins. In a month without the start's day, that is on its last day. */
export function beginningOf(index: number, span: Span, startMs: number): number {
	if (span === "day" || span === "week") return startMs + index * DAYS[span] * DAY_MS;
	const date = new Date(startMs);
	const month = date.getUTCMonth() + index * MONTHS[span];
	const lastDay = new Date(Date.UTC(date.getUTCFullYear(), month + 1, 0)).getUTCDate();
	return date.setUTCMonth(month, Math.min(date.getUTCDate(), lastDay));
}

/** Returns the number of the period that contains a time, which is negative before the start. */
export function periodAt(timeMs: number, span: Span, startMs: number): number {
	if (span === "day" || span === "week") return Math.floor((timeMs - startMs) / (DAYS[span] * DAY_MS));
	const monthOf = (ms: number) => 12 * new Date(ms).getUTCFullYear() + new Date(ms).getUTCMonth();
	const index = Math.floor((monthOf(timeMs) - monthOf(startMs)) / MONTHS[span]);
	return beginningOf(index, span, startMs) <= timeMs ? index : index - 1;
}
