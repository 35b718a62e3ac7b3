/** What the dense and the sparse form of a sum over units (unitSums.ts) have in common. */
import type { Layers } from "../../statistics/exactSummation.ts";

export interface UnitSum {
	readonly length: number;
	/** The L2 norm to which each unit's vector is clipped. */
	readonly bound: number;
}

/** Adds clipped units in whole steps. */
export interface Clipper {
	/** Adds the unit with the rows from `start` up to `end`. One that throws or is not finite counts as zeros. */
	add(start: number, end: number): void;
	/** Adds the totals so far to `sums`, and starts again from zeros. */
	moveTotals(sums: Layers): void;
	/** Ends the sum, after its totals were moved. */
	close(): void;
}
