/** A round's sum on the privacy kernel, which bounds each example whatever the technique computes for its rows. */
import type { Batch } from "../../../learning/batch.ts";
import { clippedSum } from "../../../privacy/kernel/unitSums.ts";

/** Writes a row's vector into zeros. It should have an L2 norm of at most 1, and must not depend on other rows. */
export type WriteRow = (row: number, into: Float64Array) => void;

/** Returns the sum of the examples' vectors, each clipped to norm 1. A person's is the mean of their rows' vectors. */
export function unitSum({ rows, personStarts }: Batch, length: number, writeRow: WriteRow): Float64Array {
	const sum = { length, bound: 1 };
	if (personStarts === undefined) {
		const starts = Uint32Array.from({ length: rows + 1 }, (_, row) => row);
		return clippedSum(sum, starts, (row, _, into) => writeRow(row, into));
	}

	const ofRow = new Float64Array(length);
	return clippedSum(sum, personStarts, (start, end, into) => {
		for (let row = start; row < end; row++) {
			writeRow(row, ofRow.fill(0));
			for (let i = 0; i < length; i++) into[i]! += ofRow[i]! / (end - start);
		}
	});
}

/** The revealed means of the examples' vectors. */
export interface UnitMeans {
	readonly values: Float64Array;
	/** The standard deviation of the noise on each. */
	readonly noise: number;
	/** The estimated number of examples. */
	readonly examples: number;
}
