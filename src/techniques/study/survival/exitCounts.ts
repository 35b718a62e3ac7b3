/** The events and censorings of a group on the time grid, from which its curves and tests are computed. */
import type { Counted, Interval } from "./timeIntervals.ts";

/** One array for each cause and a last one for the censorings, each with a value for each cell of the grid. */
export type ByExit = readonly Float64Array[];

/** The records of one group. Without weights, all three are the counts. */
export interface GroupExits {
	readonly group: string;
	readonly counts: ByExit;
	readonly weights: ByExit;
	readonly squaredWeights: ByExit;
	/** Absent with `revealTimes`. */
	readonly grouped?: Grouped;
}

export interface Grouped {
	/** The intervals of the search that hold a row. */
	readonly found: readonly Counted[];
	/** Those among them that hold a time which many records share. */
	readonly ties: readonly Interval[];
	/** The cells that end at the times of the tables. */
	readonly chosen: readonly number[];
	/** The cells up to which each exit was counted and weighed. Elsewhere, the counts are interpolated. */
	readonly counted: readonly number[];
	/** By exit. Each has the smallest cell of units with that exit, unless it is the only one. */
	readonly steps: readonly (readonly Counted[])[];
}
