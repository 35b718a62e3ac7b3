/** Harrell's concordance from a table of times by scores, with the pairs and the variance of R's `concordance`. */

import { clamp } from "../../statistics/clamp.ts";
import { sumOf } from "../../statistics/sumOf.ts";
import { getBinFinder } from "./binFinder.ts";
import { buildWaldInterval } from "./intervals.ts";
import { combineStatistics, type Row, type Statistic, sumRows, sumSquaredInfluences } from "./passes.ts";
import type { ConcordanceBins } from "./plan.ts";
import { sumRankGain } from "./refinedConcordance.ts";
import type { Estimate } from "./report.ts";
import { countPersons } from "./units.ts";

/** Fewer pairs than this are the rounding error of subtracting entries from exits. */
const MIN_PAIRS = 1e-9;

/** Takes two passes. @returns undefined if no pair is comparable */
export function* estimateConcordance(
	bins: ConcordanceBins,
	hasPersons = false,
): Statistic<Estimate | undefined> {
	const fit = yield* fitConcordance(bins, (row) => row.score);
	if (fit === undefined) return undefined;

	const { exits, findInfluence } = fit;
	const [[variance], [gain = 0], [personsWithEvent]] = yield* combineStatistics([
		sumSquaredInfluences(1, (influences, row) => {
			influences[0]! += findInfluence(row);
		}),
		combineStatistics(bins.rank ? [sumRankGain(exits, bins.rank)] : []),
		countPersons({ hasPersons, isCase: (row) => row.outcome === 1, weigh: () => 0 }),
	]);
	const events = Math.max(fit.events, personsWithEvent);
	const value = gain === 0 ? fit.value : clamp(fit.value + gain, 0, 1);
	// One more event with the largest influence keeps a few events that agree by chance from giving a narrow interval.
	const [low, high] = buildWaldInterval({ value, variance: variance! + 1 / (4 * events * events) }).interval;
	return { value, interval: [Math.max(0, low), Math.min(1, high)], standardError: Math.sqrt(variance!) };
}

/**
 * Takes one pass. A censored row outlives the events in its time bin, two events in one time bin are not compared, and
 * two scores in one bin count half. A delayed entry is a censored row with a negative weight.
 */
export function* fitConcordance({ times, scores }: ConcordanceBins, readScore: (row: Row) => number) {
	const [findTime, findScore] = [getBinFinder(times), getBinFinder(scores)];
	const width = scores.length + 1;
	// The table has two lines for each time bin: its events, and then its censored rows.
	const lines = 2 * (times.length + 1);
	const findLine = (time: number, hasEvent: boolean) => 2 * findTime(time) + Number(!hasEvent);
	const table = yield* sumRows(lines * width, (sums, row) => {
		const { time, entry, outcome, weight } = row;
		const bin = findScore(readScore(row));
		sums[findLine(time, outcome === 1) * width + bin]! += weight;
		if (entry > Number.NEGATIVE_INFINITY) sums[findLine(entry, false) * width + bin]! -= weight;
	});

	const { concordant, comparable, events, pairs, agreeing } = countPairs(table, width);
	if (!(pairs > MIN_PAIRS)) return undefined;
	const value = agreeing / pairs;

	/** Returns the row's influence on the concordance, times its weight. */
	function findInfluence(row: Row): number {
		const { time, entry, outcome, weight } = row;
		const bin = findScore(readScore(row));
		const exit = findLine(time, outcome === 1);
		let surplus = concordant[exit * width + bin]! - value * comparable[exit]!;
		if (entry > Number.NEGATIVE_INFINITY) {
			const start = findLine(entry, false);
			surplus -= concordant[start * width + bin]! - value * comparable[start]!;
		}
		return (weight * surplus) / pairs;
	}
	const findCell = (row: Row, time: number, hasEvent: boolean) =>
		findLine(time, hasEvent) * width + findScore(readScore(row));
	return { value, events, findInfluence, exits: { table, width, events, pairs, findCell } };
}

/** Returns the concordant pairs of one row in each cell, its comparable pairs in each line, and the totals. */
function countPairs(table: Float64Array, width: number) {
	const lines = table.length / width;
	const concordant = new Float64Array(table.length);
	const comparable = new Float64Array(lines);
	let [events, pairs, agreeing] = [0, 0, 0];

	// An event is paired with all rows in later lines, and should have the higher score.
	const later = new Float64Array(width);
	for (let line = lines - 1; line >= 0; line--) {
		const start = line * width;
		if (line % 2 === 0) {
			let below = 0;
			for (let bin = 0; bin < width; bin++) {
				concordant[start + bin] = below + later[bin]! / 2;
				agreeing += table[start + bin]! * concordant[start + bin]!;
				below += later[bin]!;
			}
			const own = sumOf(table.subarray(start, start + width));
			comparable[line] = below;
			events += own;
			pairs += own * below;
		}
		for (let bin = 0; bin < width; bin++) later[bin]! += table[start + bin]!;
	}

	// Every row is also paired with the events in earlier lines, and should have the lower score.
	const earlier = new Float64Array(width);
	for (let line = 0; line < lines; line++) {
		const start = line * width;
		let above = 0;
		for (let bin = width - 1; bin >= 0; bin--) {
			concordant[start + bin]! += above + earlier[bin]! / 2;
			above += earlier[bin]!;
		}
		comparable[line]! += above;
		if (line % 2 === 0) for (let bin = 0; bin < width; bin++) earlier[bin]! += table[start + bin]!;
	}
	return { concordant, comparable, events, pairs, agreeing };
}
