/**
 * The affine map that centers and decorrelates a model's inputs, from their noised first and second moments. Directions
 * whose variance the noise hides are treated alike, and are not stretched further.
 */

import type { MomentStatistic } from "#src/jobs/kernel/statistic.ts";
import { mapEigenvalues, symmetricEigen } from "#src/statistics/eigen.ts";
import {
	cholesky,
	dot,
	identity,
	invertLower,
	multiply,
	multiplyVector,
	packedLength,
	transpose,
	unpackUpper,
} from "#src/statistics/matrices.ts";
import type { Block, Columns } from "./columns.ts";
import { COUNT_UNIT, type Means, STATISTICS_NORM } from "./measuring.ts";
import type { Scaling } from "./scaling.ts";

/** Maps a row vector x to x × matrix - offset. */
export interface Whitening {
	/** Block diagonal. Each block is upper triangular and row-major. */
	readonly matrix: Float64Array;
	readonly offset: Float64Array;
	/** Estimates of the mapped inputs' total variance, and of their largest variance in any direction. */
	readonly totalVariance: number;
	readonly largestVariance: number;
}

/** The scale of a 0-or-1 input, whatever its frequency, so that rare categories get small weights. */
const INDICATOR_SCALE = 0.7;
/** The usual total variance of one categorical column at that scale. */
const INDICATOR_VARIANCE = 1.6;
/** The squared clipping radius over the total variance. Clipping changes a row's length, but not its direction. */
const CLIPPED_SHARE = 0.8;
/** The weights of the first and second moments in a row's vector: 0.4^2 + 0.9^2 < 1. */
const MEAN_WEIGHT = 0.4;
const MOMENT_WEIGHT = 0.9;
/** A direction is stretched as if it had at least this variance. */
const MIN_VARIANCE = 0.15;
/** The inputs are enlarged to this total variance, because the bias would otherwise dominate each clipped gradient. */
const MIN_TOTAL_VARIANCE = 8;

/** Returns the map that only centers and scales the numeric inputs. */
export function diagonalWhitening(columns: Columns, { centers, scales }: Scaling): Whitening {
	const factors = new Float64Array(columns.inputs).fill(1 / INDICATOR_SCALE);
	const offset = new Float64Array(columns.inputs);
	let totalVariance = INDICATOR_VARIANCE * columns.indicators;
	for (const [i, { input }] of columns.numeric.entries()) {
		if (input === undefined) continue;
		factors[input] = 1 / scales[i]!;
		offset[input] = centers[i]! / scales[i]!;
		totalVariance += 1;
	}
	const matrix = new Float64Array(columns.matrixLength);
	for (const { first, size, matrixAt } of columns.blocks)
		for (let i = 0; i < size; i++) matrix[matrixAt + i * size + i] = factors[first + i]!;
	return { matrix, offset, totalVariance, largestVariance: totalVariance };
}

/**
 * Writes a row's mapped inputs. It skips the categories that a row lacks and no other zero. A blank row therefore takes at
 * least as long as a real one, which the padding of cohorts relies on (../local/rehearsal.ts).
 */
export function whitenRow(
	{ blocks, inputs, groups }: Columns,
	{ matrix, offset }: Whitening,
	features: Float32Array,
	into: Float64Array,
): void {
	const blockSize = blocks[0]!.size;
	const add = (input: number): void => {
		const { first, size, matrixAt } = blocks[Math.floor(input / blockSize)]!;
		addMultiple(into, input, first + size, features[input]!, matrix, matrixAt + (input - first) * (size + 1));
	};

	for (let i = 0; i < inputs; i++) into[i] = -offset[i]!;
	for (const { first, size } of groups) {
		let isSet = false;
		for (let input = first; input < first + size; input++)
			if (features[input] !== 0) {
				add(input);
				isSet = true;
			}
		if (isSet) continue;

		// The matrices are triangular, so a group's longest row is its first or begins a block.
		add(first);
		const nextBlock = first - (first % blockSize) + blockSize;
		if (nextBlock < first + size) add(nextBlock);
	}
}

/** Adds `factor` times the matrix's entries from `start` on. In a closure, the loop would reload its arrays. */
function addMultiple(
	into: Float64Array,
	from: number,
	to: number,
	factor: number,
	matrix: Float64Array,
	start: number,
): void {
	for (let j = from, at = start; j < to; j++) into[j]! += factor * matrix[at++]!;
}

/**
 * A row's vector is u and the upper triangles of u uᵀ within the blocks, where u holds its mapped inputs and has norm at
 * most 1. Entries off the diagonal are multiplied by sqrt(2), so the triangles have norm at most |u|^2.
 */
export function momentsOf(columns: Columns, whitening: Whitening, factor: number): MomentStatistic {
	const shrinkage = 1 / radiusOf(whitening);
	return {
		kind: "moments",
		write: ({ features }, into) => {
			whitenRow(columns, whitening, features, into);
			for (let i = 0; i < into.length; i++) into[i]! *= shrinkage;
		},
		blockSizes: columns.blocks.map(({ size }) => size),
		weights: [COUNT_UNIT, STATISTICS_NORM * MEAN_WEIGHT, STATISTICS_NORM * MOMENT_WEIGHT],
		factor,
	};
}

function radiusOf({ totalVariance }: Whitening): number {
	return Math.sqrt(CLIPPED_SHARE * totalVariance);
}

/** Returns the map that also whitens what rounds of {@link momentsOf} measured under `before`. */
export function whitened(columns: Columns, before: Whitening, means: Means): Whitening {
	const radius = radiusOf(before);
	const mean = shrunkMean(columns, means, radius / MEAN_WEIGHT);
	const unit = (radius * radius) / MOMENT_WEIGHT;
	// The noise's eigenvalues reach this value (Wigner's semicircle law).
	const noiseLevel = unit * means.noise * Math.sqrt(2 * columns.blocks[0]!.size);
	const floor = Math.max(MIN_VARIANCE, noiseLevel);
	const [matrix, offset] = [before.matrix.slice(), before.offset.map((value, i) => value + mean[i]!)];
	let total = 0;
	for (const block of columns.blocks) {
		const { first, size, matrixAt } = block;
		const eigen = symmetricEigen(covarianceOf(block, means.values.subarray(columns.inputs), unit, mean));
		for (const value of eigen.values) total += value / Math.max(value, floor);
		// Only a sum that a participant has corrupted is too ill-conditioned to factor.
		const lower = cholesky(mapEigenvalues(eigen, (value) => Math.max(value, floor))) ?? identity(size);
		const inverse = invertLower(lower);
		matrix.set(multiply(matrix.subarray(matrixAt, matrixAt + size * size), transpose(inverse)), matrixAt);
		offset.set(multiplyVector(inverse, offset.subarray(first, first + size)), first);
	}
	// Under heavy noise the measured total is unreliable, and often too low.
	const atLeast = noiseLevel > 1 ? Math.min(columns.inputs, (radius * radius) / floor) / 4 : 0;
	const totalVariance = Math.min(columns.inputs, Math.max(1, atLeast, total));
	// Correlations between blocks remain.
	return { matrix, offset, totalVariance, largestVariance: Math.sqrt(columns.blocks.length) };
}

/** Shrinks the noised mean toward zero (James and Stein 1961). */
function shrunkMean({ inputs }: Columns, { values, noise }: Means, unit: number): Float64Array {
	const mean = values.subarray(0, inputs);
	const [signal, ofNoise] = [dot(mean, mean), inputs * noise * noise];
	const kept = signal > ofNoise ? 1 - ofNoise / signal : 0;
	return mean.map((value) => value * kept * unit);
}

function covarianceOf(block: Block, packed: Float64Array, unit: number, mean: Float64Array): Float64Array {
	const { first, size, packedAt } = block;
	return unpackUpper(packed.subarray(packedAt, packedAt + packedLength(size))).map((moment, at) => {
		const [i, j] = [Math.floor(at / size), at % size];
		return moment * unit * (i === j ? 1 : Math.SQRT1_2) - mean[first + i]! * mean[first + j]!;
	});
}

/** Returns the map that training uses. */
export function enlarged({ inputs }: Columns, whitening: Whitening): Whitening {
	const squared = Math.max(1, Math.min(MIN_TOTAL_VARIANCE, inputs) / whitening.totalVariance);
	const factor = Math.sqrt(squared);
	return {
		matrix: whitening.matrix.map((value) => value * factor),
		offset: whitening.offset.map((value) => value * factor),
		totalVariance: whitening.totalVariance * squared,
		largestVariance: whitening.largestVariance * squared,
	};
}
