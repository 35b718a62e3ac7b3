/**
 * The piecewise-exponential model of survival (Friedman 1982). The baseline hazard is constant within each interval, so
 * the likelihood is a Poisson one and needs no risk sets. An interval includes its upper end, and the last one is open.
 */
import { edgesUpTo } from "../../trees/model/treeModel.ts";
import type { SiteRows } from "./siteRows.ts";
import type { Target } from "./state.ts";

/**
 * Returns the time that a row counts with. It is at most twice the end of the follow-up, so that one wrong time cannot
 * dilute the last interval's hazard. An event at the end of an interval counts at its middle, as in a life table. Coarse
 * times, such as whole years, would otherwise give risks that are too low. An event at time 0 counts at the middle of the
 * first interval, because it would have no exposure.
 */
export function readTime({ records }: SiteRows, target: Target, row: number): number {
	const { times } = target;
	const time = Math.min(Math.fround(records.labels[row]!), 2 * times.at(-1)!);
	if (!records.events![row]) return time;
	const interval = findInterval(target, time);
	return time === 0 || time === times[interval] ? (times[interval]! + (times[interval - 1] ?? 0)) / 2 : time;
}

export function findInterval({ times }: Target, time: number): number {
	const passed = edgesUpTo(times, time);
	return Math.min(times.length - 1, times[passed - 1] === time ? passed - 1 : passed);
}

/** Returns the time that the rows spent in each interval, each multiplied by a factor. */
export function sumExposures(
	site: SiteRows,
	target: Target,
	rows: Int32Array,
	findFactor: (row: number) => number,
): Float64Array {
	const { times } = target;
	const exposures = new Float64Array(times.length);
	const ending = new Float64Array(times.length);
	for (const row of rows) {
		const time = readTime(site, target, row);
		const interval = findInterval(target, time);
		const factor = findFactor(row);
		exposures[interval]! += factor * (time - (times[interval - 1] ?? 0));
		ending[interval]! += factor;
	}
	for (let i = times.length - 2, later = 0; i >= 0; i--) {
		later += ending[i + 1]!;
		exposures[i]! += later * (times[i]! - (times[i - 1] ?? 0));
	}
	return exposures;
}

/** Returns the cumulative hazard at the upper end of each interval. */
export function accumulateHazards({ times }: Target, hazards: ArrayLike<number>): number[] {
	let total = 0;
	return times.map((time, i) => {
		total += hazards[i]! * (time - (times[i - 1] ?? 0));
		return total;
	});
}

/** Returns the baseline's cumulative hazard at each row's time. */
export function integrateHazards(site: SiteRows, target: Target, hazards: ArrayLike<number>): Float64Array {
	const cumulative = accumulateHazards(target, hazards);
	return new Float64Array(site.count).map((_, row) => {
		const time = readTime(site, target, row);
		const i = findInterval(target, time);
		return (cumulative[i - 1] ?? 0) + hazards[i]! * (time - (target.times[i - 1] ?? 0));
	});
}
