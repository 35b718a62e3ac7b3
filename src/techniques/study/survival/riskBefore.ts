/** The transform `km` of R's `cox.zph`. Without `revealTimes`, it groups the events' times. */
import type { ExactSum, Steps } from "../contract/analysis.ts";
import type { StudyTable } from "../contract/table.ts";
import type { Pool } from "../regression/valueGuards.ts";
import { binAt } from "./eventBins.ts";
import { joinIntervals, MAX_INTERVALS, MAX_SEARCH_SUMS, searchIntervals } from "./timeIntervals.ts";

export const RISK_BEFORE_SUMS = MAX_SEARCH_SUMS + 2;
/** The follow-up is divided into this many equal parts, and the times within one count as tied. */
export const TIME_PARTS = 20_000;

/**
 * Returns the function that gives one minus the Kaplan-Meier estimate just before a time, without strata and weights.
 * @param end the latest possible time
 */
export function* estimateRiskBefore(
	pool: Pool,
	end: number,
	revealTimes = false,
): Steps<ExactSum, (time: number) => number> {
	const findCell = (time: number) => Math.min(Math.floor((time / end) * TIME_PARTS), TIME_PARTS - 1);
	const intervals = revealTimes ? undefined : yield* groupEvents(pool, findCell);
	const findPart = (time: number) => (intervals ? binAt(intervals, findCell(time)) : findCell(time));
	const countEvents = (table: StudyTable) => {
		const { time, y } = pool.frameOf(table);
		const counts = new Float64Array(TIME_PARTS);
		for (const [row, own] of time.entries()) counts[findPart(own)]! += y[row]!;
		return counts;
	};
	const events = yield { name: "events by time", length: TIME_PARTS, span: "counts", local: countEvents };

	const parts = [...events.keys()].filter((part) => events[part]! > 0);
	const countAtRisk = (table: StudyTable) => {
		const { time, start } = pool.frameOf(table);
		const counts = new Float64Array(TIME_PARTS);
		for (const [row, own] of time.entries()) {
			counts[findPart(own)]!++;
			if (start?.[row]) counts[findPart(start[row]!)]!--;
		}
		for (let part = TIME_PARTS - 2; part >= 0; part--) counts[part]! += counts[part + 1]!;
		return Float64Array.from(parts, (part) => counts[part]!);
	};
	const atRisk = yield { name: "at risk by time", length: parts.length, span: "counts", local: countAtRisk };

	const factors = new Float64Array(TIME_PARTS).fill(1);
	// A row that starts and ends within one part is an event there, and is not counted as at risk.
	for (const [at, part] of parts.entries())
		factors[part] = 1 - events[part]! / Math.max(events[part]!, atRisk[at]!);
	const survival = new Float64Array(TIME_PARTS).fill(1);
	for (let part = 1; part < TIME_PARTS; part++) survival[part] = survival[part - 1]! * factors[part - 1]!;
	return (time) => {
		const part = findPart(time);
		const interval = intervals?.[part];
		const passed = interval ? (findCell(time) - interval.from) / (interval.to - interval.from) : 0;
		return 1 - survival[part]! * (1 - passed * (1 - factors[part]!));
	};
}

function* groupEvents({ frameOf, smallestCell }: Pool, findCell: (time: number) => number) {
	const locate = (table: StudyTable) => {
		const { time, y, unitStarts } = frameOf(table);
		return {
			unitStarts,
			series: y.map((event) => (event ? 0 : Number.NaN)),
			cell: time.map(findCell),
			weight: y,
		};
	};
	const lastCell = TIME_PARTS - 1;
	const search = { lastCell, chosen: [lastCell], smallestCell, maxIntervals: MAX_INTERVALS };
	const { searched } = yield* searchIntervals(1, locate, search);
	return joinIntervals(searched[0]!, smallestCell);
}
