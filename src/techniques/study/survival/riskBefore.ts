/** The transform `km` of R's `cox.zph`. Without `revealTimes`, it groups the times as a curve does. */
import type { ExactSum, Steps } from "../contract/analysis.ts";
import type { StudyTable } from "../contract/table.ts";
import type { Frame } from "../formula/types.ts";
import type { Guarded } from "../regression/guards.ts";
import { moveToEnds, sumGroupedExits } from "./groupedExits.ts";
import { totalsAtRisk } from "./jackknife.ts";
import { MAX_INTERVALS, MAX_SEARCH_SUMS } from "./timeIntervals.ts";

/** The exits and the late entries each take a search and a count. */
export const RISK_BEFORE_SUMS = 2 * (MAX_SEARCH_SUMS + 1);
/** The follow-up is divided into this many equal parts, and the times within one count as tied. */
export const TIME_PARTS = 20_000;

type FindPart = (time: number) => number;
/** By part, the events and the rows at risk. */
type Counts = Steps<ExactSum, [events: Float64Array, atRisk: Float64Array]>;

/**
 * Returns the function that gives one minus the Kaplan-Meier estimate just before a time, without strata and weights.
 * @param end the latest possible time
 */
export function* estimateRiskBefore(
	pool: Guarded,
	end: number,
	revealTimes = false,
): Steps<ExactSum, (time: number) => number> {
	const findPart = (time: number) => Math.min(Math.floor((time / end) * TIME_PARTS), TIME_PARTS - 1);
	const [events, atRisk] = yield* revealTimes ? countSingle(pool, findPart) : countGrouped(pool, findPart);

	const survival = new Float64Array(TIME_PARTS + 1).fill(1);
	// A row that starts and ends within one part is an event there, and is not counted as at risk.
	for (const [part, count] of events.entries())
		survival[part + 1] = survival[part]! * (1 - (count && count / Math.max(count, atRisk[part]!)));
	return (time) => 1 - survival[findPart(time)]!;
}

function* countSingle({ frameOf }: Guarded, findPart: FindPart): Counts {
	const countEvents = (table: StudyTable) => {
		const { time, y } = frameOf(table);
		const counts = new Float64Array(TIME_PARTS);
		for (const [row, own] of time.entries()) counts[findPart(own)]! += y[row]!;
		return counts;
	};
	const events = yield { name: "events by time", length: TIME_PARTS, span: "counts", local: countEvents };

	const parts = [...events.keys()].filter((part) => events[part]! > 0);
	const countAtRisk = (table: StudyTable) => {
		const { time, start } = frameOf(table);
		const counts = new Float64Array(TIME_PARTS);
		for (const [row, own] of time.entries()) {
			counts[findPart(own)]!++;
			if (start?.[row]) counts[findPart(start[row]!)]!--;
		}
		const atRisk = totalsAtRisk([counts]);
		return Float64Array.from(parts, (part) => atRisk[part]!);
	};
	const totals = yield { name: "at risk by time", length: parts.length, span: "counts", local: countAtRisk };
	const atRisk = new Float64Array(TIME_PARTS);
	for (const [at, part] of parts.entries()) atRisk[part] = totals[at]!;
	return [events, atRisk];
}

function* countGrouped({ design, frameOf, smallestCell }: Guarded, findPart: FindPart): Counts {
	function* spread(exits: number, read: (frame: Frame) => [times: Float64Array, series: Float64Array]) {
		const locate = (table: StudyTable) => {
			const frame = frameOf(table);
			const [times, series] = read(frame);
			return { series, cell: times.map(findPart), weight: frame.weight, unitStarts: frame.unitStarts };
		};
		const lastCell = TIME_PARTS - 1;
		const search = { lastCell, chosen: [lastCell], smallestCell, maxIntervals: MAX_INTERVALS };
		const [own] = yield* sumGroupedExits({ ...search, parts: 1, exits, locate, scales: undefined });
		return own!.counts.map((cells) => moveToEnds(cells, own!.grouped!.ties));
	}

	const exits = yield* spread(2, ({ time, y }) => [time, y.map((event) => 1 - event)]);
	const remaining = totalsAtRisk(exits);
	if (design.start === undefined) return [exits[0]!, remaining];

	const readEntries = ({ start }: Frame) => start!.map((time) => (time > 0 ? 0 : Number.NaN));
	const waiting = totalsAtRisk(yield* spread(1, (frame) => [frame.start!, readEntries(frame)]));
	// Spreading may put the first events before the first entries, and the curve would fall to 0 there.
	const atRisk = remaining.map((count, part) =>
		Math.min(count, Math.max(smallestCell, count - waiting[part]!)),
	);
	return [exits[0]!, atRisk];
}
