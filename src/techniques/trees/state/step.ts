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
}

export interface Step {
	/** The bin edges of each column. */
	readonly edges: readonly (readonly number[])[];
	/** The total number of values in all histograms. */
	readonly histogramLength: number;
	/** Adds a record to the histograms. The added values must be unchanged by {@link onGrid}. */
	add(histograms: Float64Array, example: Example): void;
	/** A linear function of the histograms. In a job with noise one record moves it by at most 1 in L2 norm. */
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
	/** The maximum number of coordinates that one record changes. */
	readonly touched: number;
}

const GRID = 2 ** 18;

/**
 * Rounds towards zero to a multiple of 2^-18. Sums of such values are exact in doubles, so that no record changes how
 * the others' sum is rounded (Casacuberta et al. 2022).
 */
export function onGrid(value: number): number {
	return Math.trunc(value * GRID) / GRID;
}

export function sumOf(values: ArrayLike<number>): number {
	let sum = 0;
	for (let i = 0; i < values.length; i++) sum += values[i]!;
	return sum;
}

export function sumOfSquares(values: ArrayLike<number>): number {
	let sum = 0;
	for (let i = 0; i < values.length; i++) sum += values[i]! * values[i]!;
	return sum;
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
