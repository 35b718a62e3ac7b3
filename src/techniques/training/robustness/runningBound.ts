/**
 * The adaptive norm bound, which every node derives from the previous round's estimated norms.
 *
 * The bound must come down from an initial guess while attackers send the longest updates allowed. A median
 * would count them, and a loose bound lets them drive honest norms up, which keeps it loose. The 40th
 * percentile is below the honest median even if a fifth are attackers at the maximum norm. It is also high
 * enough that a fifth at the minimum norm cannot starve honest updates, which the 33rd percentile is not. The
 * bound can grow again: if more than three fifths are clipped, the percentile equals the bound.
 */
import { ascending } from "#crypto/aggregation/orderStatistics.ts";

const QUANTILE = 0.4;
/** The ratio of the bound to the quantile. */
const ROOM = 1.25;
/** The maximum factor by which the bound changes between rounds. */
const MAX_CHANGE = 1.5;
/** The bound stays above this fraction of the maximum, which the grid is designed for. */
const MIN_PART = 2 ** -10;

/**
 * Returns the next round's bound.
 * @param norms the norms of the updates in the last sum, at least one
 * @param bound the last round's bound
 * @param largest the maximum bound
 */
export function nextNormBound(norms: readonly number[], bound: number, largest: number): number {
	const order = ascending(Float64Array.from(norms));
	const below = norms[order[Math.floor(QUANTILE * (norms.length - 1))]!]!;
	const least = Math.max(bound / MAX_CHANGE, largest * MIN_PART);
	return Math.min(Math.max(below * ROOM, least), bound * MAX_CHANGE, largest);
}
