/**
 * A step defines what one round measures and how the sum updates the state. It depends only on the global
 * state, so every participant derives the same step. It avoids exp and log, which processors round
 * differently.
 */
import { uniformIntegers } from "../../training/selection/publicDraw.ts";
import type { TreeState } from "./treeState.ts";

/** One training record under the current model. The arrays are reused for the next record. */
export interface Example {
	/** Holds the record's bin in each column, from `offset` on. */
	bins: Uint16Array;
	offset: number;
	/** A class index, or a scaled number. */
	label: number;
	/** The log-odds, for two classes. */
	score: number;
	/** Label minus prediction, for each output. For classification, its L2 norm is at most 1. */
	readonly residual: Float64Array;
	/** The second derivative of the loss for each output, scaled to an L2 norm of at most 1. */
	readonly curvature: Float64Array;
	/** 1, or 1/k for each of a person's k rows, so that together they move the sums no more than one record. */
	weight: number;
	/** The steps per unit to which weighted values are rounded, a power of two. */
	readonly grid: number;
}

export interface Step {
	/** The bin edges of each column. */
	readonly edges: readonly (readonly number[])[];
	/** The total number of values in all histograms. */
	readonly histogramLength: number;
	/** Adds a record to the histograms. Every added value must come from {@link weighted}. */
	add(histograms: Float64Array, example: Example): void;
	/** A linear function of the histograms. In a job with noise one record moves it by at most its weight in L2 norm. */
	vector(histograms: Float64Array): Float64Array;
	/**
	 * @param sum the sum of the survivors' vectors
	 * @param deviation the standard deviation of the noise on each of its coordinates
	 */
	next(sum: Float64Array, deviation: number): TreeState;
}

/** Bounds on the vectors of one kind of step, in any state. */
export interface StepSize {
	/** The maximum number of coordinates. */
	readonly length: number;
	/** The maximum number of coordinates that one record, or in `largestStep` one person, changes. */
	readonly touched: number;
}

const GRID = 2 ** 18;
/** Doubles hold integers up to 2^53, and a record or person adds at most 1, plus rounding error, to a sum. */
const EXACT_STEPS = 9e15;

/**
 * Returns a grid on which a weight of 1/k loses no precision, or else the finest one that keeps all sums exact.
 * @param persons a public bound on a participant's persons, at most 34 billion
 */
export function gridFor(rowsPerPerson: number, persons: number): number {
	let grid = GRID;
	while (grid < GRID * rowsPerPerson && 2 * grid * persons <= EXACT_STEPS) grid *= 2;
	return grid;
}

/**
 * Rounds towards zero, by default to a multiple of 2^-18. Sums of such values are exact in doubles, so that no record changes how
 * the others' sum is rounded (Casacuberta et al. 2022).
 */
export function onGrid(value: number, grid = GRID): number {
	return Math.trunc(value * grid) / grid;
}

/** Returns what a record adds to a sum for `value`. */
export function weighted({ weight, grid }: Example, value: number): number {
	return onGrid(weight * value, grid);
}

/** Returns the start offset of each consecutive part, followed by the total length. */
export function startsOf(lengths: readonly number[]): number[] {
	const starts = [0];
	for (const length of lengths) starts.push(starts.at(-1)! + length);
	return starts;
}

/** Uniform in [0, below). */
export type Draw = (below: number) => number;

/** The public randomness of the state's next step. */
export function drawsOf({ seed, steps }: TreeState): Draw {
	return uniformIntegers({ jobId: "trees", round: steps, beacon: seed });
}

/**
 * Draws one integer from each of `count` equal strata of [0, below), in ascending order. Returns all integers
 * if there are at most `count`.
 */
export function stratified(draw: Draw, count: number, below: number): number[] {
	if (below <= count) return Array.from({ length: below }, (_, place) => place);
	const startOf = (stretch: number) => Math.floor((stretch * below) / count);
	return Array.from({ length: count }, (_, i) => startOf(i) + draw(startOf(i + 1) - startOf(i)));
}

/**
 * Residuals and curvatures are scaled to norms of at most 1. The Newton step is their ratio times this
 * factor.
 */
export const NEWTON_FACTOR = 4;
