/**
 * Quantiles of the number of rows per person, from which an analyst chooses `rowsPerPerson`. Each person counts once,
 * in one of 64 public cells: one for each count up to 16, and then eight for each doubling up to 1,024.
 */
import type { Estimate, NoiseLaw } from "./estimate.ts";
import { type QuantilesAnswer, quantilesAnswer } from "./quantiles.ts";

export const ROW_COUNT_LEVELS = 3;
export const ROW_COUNT_CELLS = 4 ** ROW_COUNT_LEVELS;

const EXACT_COUNTS = 16;
const CELLS_A_DOUBLING = 8;

export interface RowCountsAnswer extends Pick<QuantilesAnswer, "quantiles"> {
	readonly kind: "rowsPerPerson";
	/** The number of persons with a matching row. */
	readonly persons: Estimate;
}

/** Returns the largest count in a cell, and 0 for the cell -1. */
export function largestRowCount(cell: number): number {
	if (cell < EXACT_COUNTS) return cell + 1;
	const doublings = Math.floor((cell - EXACT_COUNTS) / CELLS_A_DOUBLING) + 1;
	return (CELLS_A_DOUBLING + 1 + (cell % CELLS_A_DOUBLING)) * 2 ** doublings;
}

/** Returns the cell of a count of at least 1. The last cell also holds all larger counts. */
export function rowCountCell(rows: number): number {
	let cell = 0;
	while (cell < ROW_COUNT_CELLS - 1 && largestRowCount(cell) < rows) cell++;
	return cell;
}

/** Estimates the quantiles from the noisy tree of counts. Each value is rounded up to the end of its cell. */
export function rowCountsAnswer(fractions: number[], law: NoiseLaw, nodes: Float64Array): RowCountsAnswer {
	const { quantiles, records } = quantilesAnswer(
		{ bounds: [0, ROW_COUNT_CELLS], levels: ROW_COUNT_LEVELS, fractions },
		law,
		nodes,
	);
	const upTo = (edge: number) => largestRowCount(Math.max(1, Math.ceil(edge)) - 1);
	return {
		kind: "rowsPerPerson",
		quantiles:
			quantiles?.map(({ fraction, value, interval: [low, high] }) => ({
				fraction,
				value: upTo(value),
				interval: [largestRowCount(low - 1) + 1, upTo(high)],
			})) ?? null,
		persons: records!,
	};
}
