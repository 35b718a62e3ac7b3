import { expect } from "vitest";
import type { CellSum } from "#src/privacy/kernel/sumCells.ts";

export const sitesOf = (participants: number) => ({
	participants,
	corruption: 0,
	minimumSurvivors: participants,
});

/** Adds vectors of the 64-bit ring with BigInt. */
export function wideTotal(vectors: readonly Uint32Array[]): Uint32Array {
	const values = vectors.map((vector) => new BigInt64Array(vector.slice().buffer));
	return new Uint32Array(values.reduce((sum, one) => sum.map((value, i) => value + one[i]!)).buffer);
}

/** Returns the accumulators of `copies` copies of some records, and expects that doubles hold them exactly. */
export function repeated(sums: Float64Array, copies: number): Float64Array {
	const exact = (sum: number) => BigInt(sum * 2 ** 40);
	const totals = sums.map((sum) => sum * copies);
	expect(totals.findIndex((total, i) => exact(total) !== exact(sums[i]!) * BigInt(copies))).toBe(-1);
	return totals;
}

/** As {@link repeated}, for a sparse sum. */
export function repeatedCells(sum: CellSum, copies: number): CellSum {
	return { ...sum, units: sum.units * copies, totals: repeated(sum.totals, copies) };
}
