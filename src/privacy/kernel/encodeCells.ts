/** Turns a sparse sum into integers, and derives their sensitivity from its caps. sparseSums.md has the proof. */
import { isPowerOfTwo } from "./cellCaps.ts";
import { type CellLayout, countCells, GAIN, RHO, VALUE_STEPS, type WeightedSection } from "./cells.ts";
import { misuse } from "./custody.ts";
import { type CellSum, isExact } from "./sumCells.ts";
import type { UnitGrid } from "./unitSums.ts";

/** Rounding moves a weighted or running sum by at most 1, and floating-point error by less than 1/4. */
const MAPPED_ROUNDING = 1.25;
/** Bounds the scale times the grain, which keeps such sums below 2^45, where that holds. */
const MAX_MAPPED_SCALE = 2 ** 14;

/** A sum before noise, and how far one unit moves it at this participant. All are in integer units. */
export interface EncodedCells extends Pick<CellSum, "reads"> {
	readonly integers: Float64Array;
	readonly l2: number;
	/** Present for caps on rows: one unit moves each of `sections` disjoint parts by at most `each`. */
	readonly l1?: { readonly each: number; readonly sections: number };
}

/**
 * @param grid its scale is the integer units of one row
 * @param isByPerson whether the release promises to protect persons
 * @throws AlthingError `privacy.misuse`
 */
export function encodeCells(sum: CellSum, grid: UnitGrid, isByPerson: boolean): EncodedCells {
	const { layout, reads } = sum;
	const { scale, coordinateBound: bound } = grid;
	if (sum.isByPerson !== isByPerson)
		throw misuse("a sum was bounded for another unit of privacy than the job's");
	const maxScale = isMapped(layout) ? MAX_MAPPED_SCALE / layout.grain : VALUE_STEPS;
	if (!(isPowerOfTwo(scale) && scale <= maxScale && Number.isSafeInteger(bound) && isExact(sum)))
		throw misuse("a sum cannot be encoded exactly on its plan's grid");

	// Math.round is floor(x + 1/2) without an inexact addition. Adding 0 turns -0 into 0.
	const integers = mapTotals(sum).map(
		(total) => Math.max(-bound, Math.min(bound, Math.round((total / VALUE_STEPS) * scale))) + 0,
	);

	if (layout.kind === "rows") {
		const l1 = { each: scale * layout.l1, sections: layout.sections.length };
		return { integers, reads, l1, l2: scale * Math.sqrt(l1.sections * layout.l2Squared) };
	}
	const rounding = isMapped(layout)
		? Math.sqrt(countCells(layout)) * MAPPED_ROUNDING
		: Math.sqrt(layout.cells);
	return { integers, reads, l2: scale * Math.sqrt(layout.squaredNorm) + rounding };
}

function isMapped(layout: CellLayout): boolean {
	return (
		layout.kind === "norm" && layout.sections.some(({ weight = 1, isRunning }) => isRunning || weight < 1)
	);
}

/** Returns the totals with their sections' weights and running sums. */
export function mapTotals({ layout, totals }: Pick<CellSum, "layout" | "totals">): Float64Array {
	if (layout.kind === "rows") return totals;

	const mapped = totals.slice();
	let first = 0;
	for (const section of layout.sections) {
		mapSection(mapped.subarray(first, first + section.length), section);
		first += section.length;
	}
	return mapped;
}

function mapSection(totals: Float64Array, { weight = 1, isRunning }: WeightedSection): void {
	let running = 0;
	for (let i = 0; i < totals.length; i++) {
		totals[i]! *= weight;
		if (!isRunning) continue;
		running = RHO * running + totals[i]!;
		totals[i] = i === totals.length - 1 ? running : GAIN * running;
	}
}
