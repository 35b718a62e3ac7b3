/** The transform `km` of R's `cox.zph`. Its sums reveal every event's time, as those of a curve do. */
import type { ExactSum, Steps } from "../contract/analysis.ts";
import type { StudyTable } from "../contract/table.ts";
import type { Pool } from "../regression/valueGuards.ts";

export const RISK_BEFORE_SUMS = 2;
/** The follow-up is divided into this many equal parts, and the times within one count as tied. */
export const TIME_PARTS = 20_000;

/**
 * Returns the function that gives one minus the Kaplan-Meier estimate just before a time, without strata and weights.
 * @param end the latest possible time
 */
export function* estimateRiskBefore(pool: Pool, end: number): Steps<ExactSum, (time: number) => number> {
	const findPart = (time: number) => Math.min(Math.floor((time / end) * TIME_PARTS), TIME_PARTS - 1);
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
	return (time) => 1 - survival[findPart(time)]!;
}
