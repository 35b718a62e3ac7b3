import { countWhile } from "#src/statistics/countWhile.ts";
import type { ExactSum, Steps } from "../contract/analysis.ts";
import type { StudyTable } from "../contract/table.ts";
import { createRefusal } from "../findings/shared.ts";
import type { Pool } from "../regression/valueGuards.ts";

/** Each sum cuts a crowded bin into this many equal parts. */
const PARTS = 4;
/** The narrowest bin is then about the resolution of a float32. */
export const MAX_BIN_SUMS = 12;
export const MAX_BINS = 400;
/** Events in the narrowest bin count as tied only if the follow-up is this many times as long. */
const MIN_RESOLUTION = 1000;

/** Holds the times above `from` and up to `to`. A bin from 0 also holds 0. */
export interface Bin {
	readonly from: number;
	readonly to: number;
	/** Whether it holds many events at practically one time. */
	readonly isTie: boolean;
}

/** Returns the index of the first bin that ends at or after a time, or the number of bins. */
export function binAt(bins: readonly Pick<Bin, "to">[], time: number): number {
	return countWhile(bins.length, (bin) => bins[bin]!.to < time);
}

export function isBefore(time: number, { from }: Pick<Bin, "from">): boolean {
	return from > 0 && time <= from;
}

/**
 * Returns the bins that hold events, in order. A bin with fewer than `crowd` events is never cut.
 * @param end the latest possible time
 * @throws AlthingError `study.underflow` if the times are too small for their bound
 */
export function* eventBins(
	pool: Pool,
	end: number,
	events: number,
	crowd: number,
	maxBins = MAX_BINS,
): Steps<ExactSum, Bin[]> {
	let bins = [{ from: 0, to: end, events }];
	for (let pass = 1; pass <= MAX_BIN_SUMS; pass++) {
		const parts = bins.filter((bin) => bin.events >= crowd).flatMap(partsOf);
		if (parts.length === 0 || bins.length + parts.length - parts.length / PARTS > maxBins)
			return bins.map(({ from, to }) => ({ from, to, isTie: false }));

		const local = (table: StudyTable) => eventsIn(parts, pool, table);
		const counts = yield { name: `event times ${pass}`, length: parts.length, span: "counts", local };
		const counted = parts.map((part, at) => ({ ...part, events: counts[at]! }));
		bins = [...bins.filter((bin) => bin.events < crowd), ...counted.filter((part) => part.events > 0)];
		bins.sort((one, other) => one.from - other.from);
	}

	const found = bins.map(({ from, to, events }) => ({ from, to, isTie: events >= crowd }));
	if (found.some(({ from, to, isTie }) => isTie && MIN_RESOLUTION * (to - from) > found.at(-1)!.to))
		throw createRefusal("study.underflow/times");
	return found;
}

function partsOf({ from, to }: Pick<Bin, "from" | "to">): Pick<Bin, "from" | "to">[] {
	const edge = (at: number) => (at === PARTS ? to : from + ((to - from) * at) / PARTS);
	return Array.from({ length: PARTS }, (_, at) => ({ from: edge(at), to: edge(at + 1) }));
}

function eventsIn(parts: readonly Pick<Bin, "from" | "to">[], pool: Pool, table: StudyTable): Float64Array {
	const { time, y } = pool.frameOf(table);
	const counts = new Float64Array(parts.length);
	for (let row = 0; row < time.length; row++) {
		const at = y[row] === 1 ? binAt(parts, time[row]!) : parts.length;
		if (at < parts.length && !isBefore(time[row]!, parts[at]!)) counts[at]! += 1;
	}
	return counts;
}
