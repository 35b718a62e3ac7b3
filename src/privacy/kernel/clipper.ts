/** What the dense and the sparse form of a sum over units (unitSums.ts) have in common. */

export interface UnitSum {
	readonly length: number;
	/** The L2 norm to which each unit's vector is clipped. */
	readonly bound: number;
}

/** Adds clipped units in whole steps. */
export interface Clipper {
	readonly totals: Float64Array;
	/** Adds the unit with the rows from `start` up to `end`. One that throws or is not finite counts as zeros. */
	add(start: number, end: number): void;
	/** Erases the totals and the last unit. */
	close(): void;
}
