/** Kaplan-Meier estimates from sums over time bins. Within a bin, the events come before the censored rows. */

import { sumOf } from "../../statistics/sumOf.ts";
import { getBinFinder } from "./binFinder.ts";
import { buildLogLogInterval } from "./intervals.ts";
import { type Row, type Statistic, sumRows, sumSquaredInfluencesByGroup } from "./passes.ts";
import type { Edges } from "./plan.ts";
import type { Estimate } from "./report.ts";

/** Sums the weights of the censored rows of time bin i at index 2i, and those of its events at 2i + 1. */
function addExit(sums: Float64Array, start: number, bin: number, { outcome, weight }: Row): void {
	sums[start + 2 * bin + outcome]! += weight;
}

/** Returns for each time bin the probability of not being censored before it. It takes one pass. */
export function* estimateCensoring(times: Edges): Statistic<Float64Array> {
	const findBin = getBinFinder(times);
	const bins = times.length + 1;
	const exits = yield* sumRows(2 * bins, (sums, row) => addExit(sums, 0, findBin(row.time), row));
	const later = sumLaterRows(exits);

	const uncensored = new Float64Array(bins).fill(1);
	for (let bin = 1; bin < bins; bin++) {
		const [censored, remaining] = [exits[2 * (bin - 1)]!, later[bin - 1]!];
		uncensored[bin] = uncensored[bin - 1]! * (censored > 0 ? remaining / (remaining + censored) : 1);
	}
	return uncensored;
}

/**
 * Returns each group's risk of the event up to a horizon, in two passes. For independent rows, the variance is Greenwood's.
 * @returns undefined for a group whose follow-up ends before the horizon with a censored row
 */
export function* estimateRisks(
	times: Edges,
	horizon: number,
	groups: number,
	findGroup: (row: Row) => number,
): Statistic<(Estimate | undefined)[]> {
	const findBin = getBinFinder(times);
	// All times after the horizon share one bin.
	const beyond = findBin(horizon) + 1;
	const length = 2 * (beyond + 1);
	const firstBeyond = times[beyond - 1] ?? Number.POSITIVE_INFINITY;
	const findTime = (row: Row) => (row.time >= firstBeyond ? beyond : findBin(row.time));
	const exits = yield* sumRows(groups * length, (sums, row) =>
		addExit(sums, findGroup(row) * length, findTime(row), row),
	);
	const curves = Array.from({ length: groups }, (_, group) =>
		fitCurve(exits.subarray(group * length, (group + 1) * length)),
	);

	const variances = yield* sumSquaredInfluencesByGroup(
		groups,
		findGroup,
		(row, group) => row.weight * curves[group]!.influences[2 * findTime(row) + row.outcome]!,
	);
	return curves.map(({ survival, eventFree, total }, group) => {
		if (eventFree === 0 && survival > 0) return undefined;
		const risk = { value: 1 - survival, variance: variances[group]! };
		return buildLogLogInterval(risk, survival > 0 ? eventFree : total);
	});
}

/** Returns for each time bin the weight of the rows in later bins. */
function sumLaterRows(exits: Float64Array): Float64Array {
	const later = new Float64Array(exits.length / 2);
	for (let bin = later.length - 1; bin > 0; bin--)
		later[bin - 1] = later[bin]! + exits[2 * bin]! + exits[2 * bin + 1]!;
	return later;
}

/** Returns the survival up to the last bin, and in the layout of `exits` the influence of one row on the risk. */
function fitCurve(exits: Float64Array) {
	const later = sumLaterRows(exits);
	const beyond = later.length - 1;
	const influences = new Float64Array(exits.length);
	let [survival, exposure] = [1, 0];
	for (let bin = 0; bin < beyond; bin++) {
		const events = exits[2 * bin + 1]!;
		const survivors = later[bin]! + exits[2 * bin]!;
		if (events > 0) survival *= survivors / (survivors + events);
		if (survivors === 0) continue;
		exposure += events / (survivors + events) / survivors;
		influences[2 * bin] = -exposure;
		influences[2 * bin + 1] = 1 / survivors - exposure;
	}
	influences.fill(-exposure, 2 * beyond);
	return {
		survival,
		eventFree: later[beyond - 1]! + exits[2 * (beyond - 1)]!,
		total: sumOf(exits),
		influences: influences.map((influence) => survival * influence),
	};
}
