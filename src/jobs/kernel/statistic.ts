/**
 * How a technique asks for a training round's sum. It describes the sum before any record is read, and gets nothing back.
 * The kernel samples, clips, adds, and derives the sensitivity.
 */
import type { Clipping } from "../../learning/clipping.ts";
import type { SparseVector } from "../../privacy/kernel/sparseUnits.ts";

/** A copy of one encoded row, which the next row overwrites. */
export interface Row {
	readonly features: Float32Array;
	readonly label: number;
}

/**
 * Writes a row's vector into zeros. It must not depend on earlier calls, which the kernel tests on made-up rows. If it
 * throws, the vector is zeros.
 */
export type WriteRow = (row: Row, into: Float64Array) => void;

/** For a vector that is mostly zeros. It is tested like a {@link WriteRow}. If it throws, the whole unit counts as zeros. */
export interface SparseRows {
	readonly addTerms: (row: Row, vector: SparseVector) => void;
}

/** The sum of the units' vectors, each clipped to norm 1 and multiplied by `factor`. A person's is the mean over their rows. */
export interface RowStatistic {
	readonly kind: "rows";
	readonly length: number;
	readonly write: WriteRow | SparseRows;
	readonly factor: number;
	/** Plain, public data from which another thread can build the same statistic, to help with a large sample. */
	readonly recipe?: unknown;
}

/**
 * Like a {@link RowStatistic} of 1, u and the upper triangles of the diagonal blocks of u uᵀ, with sqrt(2) off the diagonal.
 * `write` gives u, which is clipped to norm 1. That is quicker than clipping the products.
 */
export interface MomentStatistic {
	readonly kind: "moments";
	readonly write: WriteRow;
	/** They add up to the length of u. */
	readonly blockSizes: readonly number[];
	/** The factors on the three parts. */
	readonly weights: readonly [count: number, mean: number, product: number];
	readonly factor: number;
}

/** The sum of the units' clipped gradients, multiplied by `factor`. */
export interface GradientStatistic {
	readonly kind: "gradients";
	readonly parameters: Float32Array;
	readonly clipping: Clipping;
	readonly factor: number;
	/** Replaces each row's features. A regression's label becomes (label - center) / scale. */
	readonly standardize?: { readonly write: WriteRow; readonly center: number; readonly scale: number };
	/** Appends a value, to which a unit adds half of this if it was not clipped, and otherwise subtracts half. */
	readonly withinUnit?: number;
	/** Appends the sum of the losses, each capped at `bound`, which counts as `unit`. */
	readonly loss?: { readonly bound: number; readonly unit: number };
}

export type Statistic = RowStatistic | MomentStatistic | GradientStatistic;
