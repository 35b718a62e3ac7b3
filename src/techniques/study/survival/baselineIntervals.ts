/** Chooses the time intervals of the baseline hazard with which an exact Cox model predicts. README.md has the method. */
import type { ExactSum, Steps } from "../contract/analysis.ts";
import type { StudyTable } from "../contract/table.ts";
import type { Frame } from "../formula/types.ts";
import { countUnitsWhere } from "../regression/smallCounts.ts";
import type { Pool } from "../regression/valueGuards.ts";
import { type Bin, binAt, eventBins, MAX_BIN_SUMS } from "./eventBins.ts";
import { censored } from "./timeGrid.ts";

/** Each sum of the search for the end of follow-up divides the remaining range into this many parts. */
const SEARCH_PARTS = 8;
const MAX_SEARCH_SUMS = 8;
/** The search ends when the range is this share of its upper end. */
const SEARCH_PRECISION = 1 / 40;
export const MAX_INTERVAL_SUMS = MAX_SEARCH_SUMS + MAX_BIN_SUMS + 1;
export const BINS_PER_INTERVAL = 4;

/** The public limits of a baseline. */
export interface BaselinePlan {
	/** The latest possible time. */
	readonly maxTime: number;
	readonly maxBins: number;
	readonly strata: number;
	/** Maps a stratum of the design to one of the baseline, which joins the organizations. */
	findStratum(designStratum: number): number;
}

export interface Interval extends Bin {
	/** Where the interval's last bin starts. If `isTie`, its events count as tied within that bin. */
	readonly lastFrom: number;
}

export interface StratumIntervals {
	/** In order. No event lies between them. Empty if too few units of the stratum have an event. */
	readonly intervals: readonly Interval[];
	/** The time up to which the baseline is known. */
	readonly end: number;
}

/**
 * Returns each stratum's intervals. In each of them, at least the smallest cell of units have an event.
 * @throws AlthingError as {@link eventBins}
 */
export function* chooseBaselineIntervals(
	pool: Pool,
	plan: BaselinePlan,
	events: number,
): Steps<ExactSum, StratumIntervals[]> {
	const end = yield* findFollowUpEnd(pool, plan.maxTime);
	const frameOf = (table: StudyTable) => censored(pool.frameOf(table), end);
	const wanted = Math.max(pool.smallestCell, (BINS_PER_INTERVAL * events) / plan.maxBins);
	const bins = yield* eventBins({ ...pool, frameOf }, end, events, 2 * wanted, plan.maxBins);
	if (bins.length === 0) return [];

	const counts = yield {
		name: "first events",
		length: plan.strata * bins.length,
		span: "counts",
		local: (table) => countFirstEvents(frameOf(table), bins, plan),
	};
	return Array.from({ length: plan.strata }, (_, stratum) => {
		const own = counts.subarray(stratum * bins.length, (stratum + 1) * bins.length);
		return joinBins(bins, own, { wanted, smallestCell: pool.smallestCell, end });
	});
}

/** Returns about the time beyond which fewer than the smallest cell of units are followed, or else `maxTime`. */
function* findFollowUpEnd({ frameOf, smallestCell }: Pool, maxTime: number): Steps<ExactSum, number> {
	let [low, high] = [0, maxTime];
	for (let pass = 1; pass <= MAX_SEARCH_SUMS && high - low > SEARCH_PRECISION * high; pass++) {
		const cuts = Array.from(
			{ length: SEARCH_PARTS - 1 },
			(_, at) => low + ((high - low) * (at + 1)) / SEARCH_PARTS,
		);
		const followed = yield {
			name: `follow-up ${pass}`,
			length: cuts.length,
			span: "counts",
			local(table) {
				const frame = frameOf(table);
				return Float64Array.from(cuts, (cut) => countUnitsWhere(frame, (row) => frame.time[row]! > cut));
			},
		};

		const last = followed.findLastIndex((units) => units >= smallestCell);
		[low, high] = [cuts[last] ?? low, cuts[last + 1] ?? high];
	}
	return high;
}

/** Counts a unit only at its first event in a stratum, so that the counts of several bins add up to distinct units. */
function countFirstEvents(frame: Frame, bins: readonly Bin[], plan: BaselinePlan): Float64Array {
	const counts = new Float64Array(plan.strata * bins.length);
	const firstBins = new Map<number, number>();
	for (let unit = 0; unit + 1 < frame.unitStarts.length; unit++) {
		firstBins.clear();
		for (let row = frame.unitStarts[unit]!; row < frame.unitStarts[unit + 1]!; row++) {
			if (frame.y[row] !== 1) continue;
			const stratum = plan.findStratum(frame.stratum[row]!);
			const bin = binAt(bins, frame.time[row]!);
			if (bin < (firstBins.get(stratum) ?? bins.length)) firstBins.set(stratum, bin);
		}
		for (const [stratum, bin] of firstBins) counts[stratum * bins.length + bin]! += 1;
	}
	return counts;
}

/** Closes an interval as soon as `wanted` units have an event in it. The last one also takes the bins that are left. */
function joinBins(
	bins: readonly Bin[],
	units: Float64Array,
	{ wanted, smallestCell, end }: Readonly<Record<"wanted" | "smallestCell" | "end", number>>,
): StratumIntervals {
	const intervals: Interval[] = [];
	let [first, held] = [0, 0];
	for (const [at, bin] of bins.entries()) {
		held += units[at]!;
		const isLast = at === bins.length - 1;
		if (held < (isLast ? smallestCell : wanted)) continue;
		intervals.push({ ...bin, from: bins[first]!.from, lastFrom: bin.from });
		[first, held] = [at + 1, 0];
	}

	const last = intervals.at(-1);
	if (last === undefined || first === bins.length) return { intervals, end };
	// A jump must not be spread over the time after it, and the few events that are left cannot have an interval.
	if (last.isTie) return { intervals, end: last.to };
	return { intervals: intervals.with(-1, { ...last, to: bins.at(-1)!.to }), end };
}
