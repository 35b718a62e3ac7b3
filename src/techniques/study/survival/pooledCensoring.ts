/**
 * The weights of a Fine-Gray model with a common baseline. They come from one Kaplan-Meier estimate of the time to
 * censoring in each stratum, at the resolution of the bins that hold the events.
 *
 * Segment 2b is the gap before bin b, and segment 2b + 1 is the bin. The order of the exits within a segment is not
 * revealed, so they count as evenly mixed. In a bin of tied events, the censored rows leave last, as in R's `finegray`.
 */
import { exp, log } from "#src/statistics/elementary.ts";
import type { ExactSum, Steps } from "../contract/analysis.ts";
import type { StudyTable } from "../contract/table.ts";
import type { Frame } from "../formula/types.ts";
import type { Guarded } from "../regression/guards.ts";
import { type Bin, binAt, isBefore } from "./eventBins.ts";

/** One stratum's counts in a bin. */
export interface BinCounts {
	readonly events: number;
	/** The rows at risk at the bin's two ends. */
	readonly before: number;
	readonly after: number;
}

/** One stratum's estimate. */
export interface Censoring {
	/** By segment: the chance of being uncensored, for a row that leaves in it. */
	readonly uncensored: readonly number[];
	/** The counts of the subdistribution hazard, in which earlier competing events stay at risk with their weights. */
	readonly counts: readonly BinCounts[];
}

/** How the rows with a competing event stay at risk. */
export interface Staying {
	/** By interval: the share of their weight that passes to the next one, or 0 at the end of a stratum. */
	readonly uncensored: Float64Array;
	/**
	 * Returns a row's mean weight in its last interval, and the weight there from which `uncensored` gives the later ones.
	 * Undefined if no event follows the row.
	 */
	weigh(frame: Frame, row: number): { readonly share: number; readonly passed: number } | undefined;
}

/**
 * Returns each stratum's estimate, from one sum.
 * @param followed by stratum and bin
 */
export function* sumCensoring(
	{ frameOf }: Guarded,
	markCompeting: (table: StudyTable) => Float64Array,
	bins: readonly Bin[],
	followed: readonly BinCounts[][],
): Steps<ExactSum, Censoring[]> {
	const width = countSegmentWords(bins.length);
	const totals = yield {
		name: "competing events",
		length: followed.length * width,
		span: "counts",
		local: (table) => countCompeting(frameOf(table), markCompeting(table), bins, followed.length),
	};
	return followed.map((own, stratum) =>
		estimateCensoring(bins, own, totals.subarray(stratum * width, (stratum + 1) * width)),
	);
}

/** Returns the segment of a time, which is 2 × bins after the last bin. */
function findSegment(bins: readonly Bin[], time: number): number {
	const at = binAt(bins, time);
	return 2 * at + Number(at < bins.length && !isBefore(time, bins[at]!));
}

/** Returns the number of values that {@link countCompeting} has for each stratum. */
function countSegmentWords(bins: number): number {
	return 2 * bins + 1;
}

/**
 * Returns for each stratum the competing events in each segment, and then the number of rows.
 * @param isCompeting by row of the frame
 */
function countCompeting(
	{ rows, stratum, time }: Frame,
	isCompeting: Float64Array,
	bins: readonly Bin[],
	strata: number,
): Float64Array {
	const width = countSegmentWords(bins.length);
	const counts = new Float64Array(strata * width);
	for (let row = 0; row < rows; row++) {
		const [first, segment] = [stratum[row]! * width, findSegment(bins, time[row]!)];
		if (segment < width - 1) counts[first + segment]! += isCompeting[row]!;
		counts[first + width - 1]! += 1;
	}
	return counts;
}

/** @param competing one stratum's totals of {@link countCompeting} */
function estimateCensoring(
	bins: readonly Bin[],
	counts: readonly BinCounts[],
	competing: Float64Array,
): Censoring {
	const uncensored: number[] = [];
	let [followed, chance, staying] = [competing.at(-1)!, 1, 0];
	/** Passes the next segment, and returns the weight of the competing events that are at risk after it. */
	const pass = (left: number, events: number, isTie: boolean) => {
		const leaving = competing[uncensored.length]!;
		const factor = estimateFactor(followed, left, followed - left - events - leaving, isTie);
		const own = isTie ? chance : chance * Math.sqrt(factor);
		uncensored.push(own);
		[followed, chance, staying] = [left, chance * factor, staying + leaving / own];
		return staying * chance;
	};

	const weighted = counts.map(({ events, before, after }, at) => {
		const stayingBefore = pass(before, 0, false);
		const stayingAfter = pass(after, events, bins[at]!.isTie);
		return { events, before: before + stayingBefore, after: after + stayingAfter };
	});
	return { uncensored, counts: weighted };
}

/** Returns the chance of passing a segment uncensored. It stays positive after the last row, where nothing depends on it. */
function estimateFactor(followed: number, left: number, censored: number, isTie: boolean): number {
	if (censored <= 0) return 1;
	const remaining = Math.max(left, 0.5);
	if (isTie) return remaining / (remaining + censored);
	return exp((log(remaining / followed) * censored) / (followed - left));
}

interface Layout {
	readonly strataStarts: readonly number[];
	/** By stratum and bin: its interval, and the hazard of that interval's earlier bins. */
	readonly starts: readonly { readonly interval: number; readonly earlier: number }[][];
	/** By interval. */
	readonly hazards: readonly number[];
}

/** Averages the chance of being uncensored over the hazard of each interval. */
export function weighStaying(
	bins: readonly Bin[],
	steps: readonly { readonly hazard: number }[][],
	{ starts, hazards, strataStarts }: Layout,
	censoring: readonly Censoring[],
): Staying {
	const means = new Float64Array(hazards.length);
	// By stratum and bin: the part of its interval's mean that the later bins contribute.
	const later = starts.map((placed, stratum) => {
		const parts = new Float64Array(placed.length);
		for (let at = placed.length - 1; at >= 0; at--) {
			const { interval } = placed[at]!;
			parts[at] = means[interval]!;
			const share = steps[stratum]![at]!.hazard / hazards[interval]!;
			means[interval]! += share * censoring[stratum]!.uncensored[2 * at + 1]!;
		}
		return parts;
	});

	const weigh: Staying["weigh"] = (frame, row) => {
		const [stratum, segment] = [frame.stratum[row]!, findSegment(bins, frame.time[row]!)];
		const at = segment >> 1;
		if (at >= starts[stratum]!.length) return undefined;

		const [{ interval, earlier }, { uncensored }] = [starts[stratum]![at]!, censoring[stratum]!];
		const [own, hazard] = [uncensored[segment]!, steps[stratum]![at]!.hazard];
		// The row has its full weight in the bin where it leaves.
		const inBin = (hazard * uncensored[2 * at + 1]!) / own;
		const share = (earlier + inBin) / hazards[interval]! + later[stratum]![at]! / own;
		return { share, passed: means[interval]! / own };
	};
	const uncensored = means.map((mean, at) => (strataStarts.includes(at + 1) ? 0 : means[at + 1]! / mean));
	return { uncensored, weigh };
}
