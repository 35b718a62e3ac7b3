/** The linear map from centered terms to the coordinates that the model is trained in, and back. */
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
import type { Block } from "../automatic/columns.ts";
import type { AdditiveState } from "./additiveState.ts";
import type { Terms } from "./terms.ts";

/** A direction is stretched as if it had this much more variance: a constant, and a multiple of the noise's eigenvalues. */
const RIDGE = { least: 0.02, noises: { classes: 4, number: 2, survival: 4 } };
/** The bias shrinks where the terms have less total variance, because it would dominate each clipped gradient. */
const VARIANCE_OF_FULL_BIAS = 8;
const MIN_LARGEST_VARIANCE = 0.05;
const POWER_ITERATIONS = 30;

/** Returns the covariances of a block's terms, as a square matrix. */
function covarianceIn({ size, packedAt }: Block, covariances: Float64Array): Float64Array {
	return unpackUpper(covariances.subarray(packedAt, packedAt + packedLength(size)));
}

/**
 * Returns the map that whitens the terms as far as the noise allows, scaled to a largest variance of about 1.
 * @param emphasis a factor for each term. A term with a small one is hardly stretched, so it takes little of a row's norm.
 */
export function whitened(
	terms: Terms,
	{ covariances, covarianceNoise }: Pick<AdditiveState, "covariances" | "covarianceNoise">,
	emphasis: Float64Array,
): Pick<AdditiveState, "whitening" | "bias" | "length"> {
	// The noise's eigenvalues reach this value (Wigner's semicircle law).
	const noiseLevel = covarianceNoise * Math.sqrt(2 * terms.blocks[0]!.size);
	const ridge = RIDGE.least + (RIDGE.noises[terms.task] * noiseLevel * dot(emphasis, emphasis)) / terms.count;

	const whitening = new Float64Array(terms.matrixLength);
	let [total, largest] = [0, MIN_LARGEST_VARIANCE];
	for (const block of terms.blocks) {
		const { first, size, matrixAt } = block;
		const ofRow = (at: number) => emphasis[first + Math.floor(at / size)]!;
		const emphasized = covarianceIn(block, covariances).map(
			(value, at) => value * ofRow(at) * emphasis[first + (at % size)]!,
		);
		const ridged = emphasized.map((value, at) => (at % (size + 1) === 0 ? value + ridge : value));
		// Only a sum that a participant has corrupted is too ill-conditioned to factor.
		const inverse = invertLower(cholesky(ridged) ?? identity(size));
		whitening.set(
			transpose(inverse).map((value, at) => value * ofRow(at)),
			matrixAt,
		);

		const top = largestEigenvalue(emphasized, size);
		total += Math.max(0, size - ridge * dot(inverse, inverse));
		largest = Math.max(largest, top / (top + ridge));
	}

	// Correlations between blocks remain.
	largest *= Math.sqrt(terms.blocks.length);
	const variance = Math.max(1, total / largest);
	const bias = Math.min(1, Math.sqrt(variance / VARIANCE_OF_FULL_BIAS));
	return {
		whitening: whitening.map((value) => value / Math.sqrt(largest)),
		bias,
		length: Math.sqrt(variance + bias * bias),
	};
}

/** Estimates it from below, by the power method. */
function largestEigenvalue(matrix: Float64Array, size: number): number {
	let vector: Float64Array = Float64Array.from({ length: size }, (_, i) => 1 / (1 + (i % 5)));
	let norm = 0;
	for (let i = 0; i < POWER_ITERATIONS; i++) {
		const product = multiplyVector(matrix, vector);
		norm = Math.sqrt(dot(product, product));
		if (norm === 0) return 0;
		vector = product.map((value) => value / norm);
	}
	return norm;
}

/** Returns the weights of the centered terms that give the outputs of `weights`. Both are row-major, with a column for each output. */
export function termWeights(
	{ blocks, count, outputs }: Terms,
	whitening: Float64Array,
	weights: Float64Array,
): Float64Array {
	const ofTerms = new Float64Array(count * outputs);
	for (const { first, size, matrixAt } of blocks) {
		const own = weights.subarray(first * outputs, (first + size) * outputs);
		ofTerms.set(multiply(whitening.subarray(matrixAt, matrixAt + size * size), own, size), first * outputs);
	}
	return ofTerms;
}

/** Inverts {@link termWeights}, by back substitution. */
export function coordinateWeights(
	{ blocks, outputs }: Terms,
	whitening: Float64Array,
	ofTerms: Float64Array,
): Float64Array {
	const weights = ofTerms.slice();
	for (const { first, size, matrixAt } of blocks)
		for (let i = size - 1; i >= 0; i--)
			for (let output = 0; output < outputs; output++) {
				let rest = weights[(first + i) * outputs + output]!;
				for (let j = i + 1; j < size; j++)
					rest -= whitening[matrixAt + i * size + j]! * weights[(first + j) * outputs + output]!;
				weights[(first + i) * outputs + output] = rest / whitening[matrixAt + i * size + i]!;
			}
	return weights;
}
