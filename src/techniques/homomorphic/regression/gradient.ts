/**
 * The gradient of a regression whose scores are the sum of two secret parts, a + v.
 * The sigmoid is approximated by 0.5 + 0.15012 u - 0.001593 u^3, its least-squares cubic on [-8, 8] (Kim et
 * al., Secure Logistic Regression Based on Homomorphic Encryption, 2018). A record's error is then own(a) +
 * own(v) + 3 c a^2 v + 3 c a v^2, a sum of products with one factor from each party. The gradient for one
 * party's columns X therefore needs three products of its matrices with the other party's vectors:
 *   X^T error = X^T own(a) + X^T own(v) + (3 c a^2 X)^T v + (3 c a X)^T v^2
 */
import type { EncryptedJob } from "./specification.ts";

type Kind = EncryptedJob["model"]["kind"];

const LINEAR = 0.15012;
const CUBIC = -0.001593;
/**
 * The bound on each party's part of a score. It keeps the sum where the polynomial is close to the sigmoid.
 */
export const MAX_SCORE = 4;
/** Fixed-point scales. Sums over 1,024 records stay below 2^47. */
export const VECTOR_SCALE = 2 ** 14;
export const MATRIX_SCALE = 2 ** 15;

/** One side's columns of some records, and its part of the model. */
export interface Side {
	/** records x columns, row after row, each value from -1 to 1. */
	readonly features: Float64Array;
	readonly weights: Float64Array;
	/** Present only for the label holder. */
	readonly labels?: Float64Array | undefined;
}

/** This side's part of each record's score. */
export function scoresOf({ features, weights }: Pick<Side, "features" | "weights">): Float64Array {
	const columns = weights.length;
	return Float64Array.from({ length: features.length / columns }, (_, record) => {
		let score = 0;
		for (let j = 0; j < columns; j++)
			score += (features[record * columns + j] as number) * (weights[j] as number);
		return Math.min(MAX_SCORE, Math.max(-MAX_SCORE, score));
	});
}

/** The part of each record's error that this party can compute locally. */
export function ownErrors(kind: Kind, scores: Float64Array, labels?: Float64Array): Float64Array {
	const half = kind === "logistic_regression" ? 0.5 : 0;
	return scores.map((score, record) => {
		const predicted = kind === "logistic_regression" ? LINEAR * score + CUBIC * score ** 3 : score;
		return labels === undefined ? predicted : predicted + half - (labels[record] as number);
	});
}

/** Vectors that the other side multiplies without seeing them. */
export function offeredVectors(
	kind: Kind,
	scores: Float64Array,
	errors: Float64Array,
): readonly Float64Array[] {
	const vectors =
		kind === "logistic_regression" ? [errors, scores, scores.map((score) => score ** 2)] : [errors];
	return vectors.map((vector) => vector.map((value) => Math.round(value * VECTOR_SCALE)));
}

/** Matrices for the other side's {@link offeredVectors}: columns x records, row after row. */
export function ownMatrices(kind: Kind, { features, weights }: Side, scores: Float64Array): Float64Array[] {
	const columns = weights.length;
	const factors =
		kind === "logistic_regression"
			? [() => 1, (a: number) => 3 * CUBIC * a ** 2, (a: number) => 3 * CUBIC * a]
			: [() => 1];
	return factors.map((factor) => {
		const matrix = new Float64Array(features.length);
		for (const [record, score] of scores.entries())
			for (let j = 0; j < columns; j++)
				matrix[j * scores.length + record] = Math.round(
					(features[record * columns + j] as number) * factor(score) * MATRIX_SCALE,
				);
		return matrix;
	});
}

/** X^T errors, with one value per column. */
export function plainProducts({ features, weights }: Side, errors: Float64Array): Float64Array {
	const sums = new Float64Array(weights.length);
	for (const [record, error] of errors.entries())
		for (let j = 0; j < sums.length; j++)
			sums[j] = (sums[j] as number) + (features[record * sums.length + j] as number) * error;
	return sums;
}

/**
 * The gradient of the mean loss over a batch.
 * @param own {@link plainProducts}
 * @param encrypted {@link ownMatrices} times the other side's {@link offeredVectors}; absent for one side's model alone
 */
export function gradientOf(side: Side, own: Float64Array, encrypted?: Float64Array): Float64Array {
	const records = side.features.length / side.weights.length;
	return own.map((sum, j) => (sum + (encrypted?.[j] ?? 0) / (VECTOR_SCALE * MATRIX_SCALE)) / records);
}
