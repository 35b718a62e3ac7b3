/** Sensitivity and prefix-sum error of the matrix mechanism with a Toeplitz strategy. */
import { AlthingError } from "#crypto/error.ts";
import { requireCount } from "#src/privacy/accounting/matrixMechanism.ts";

/** How often, and how far apart, one record may enter the sum. */
export interface Participation {
	/** The number of released sums, an integer >= 1. */
	readonly steps: number;
	/** The minimum distance between two steps that include the same record, an integer >= 1. */
	readonly minSeparation: number;
	/** The maximum number of steps that include a record, an integer >= 1. */
	readonly maxParticipations: number;
}

/**
 * The first `length` coefficients of the inverse of a lower triangular Toeplitz matrix.
 * @param coefficients of the matrix, the first one not 0; zero beyond its end
 */
export function inverseCoefficients(coefficients: Float64Array, length: number): Float64Array {
	const first = coefficients[0];
	if (first === undefined || first === 0) {
		throw new AlthingError("privacy.bad_matrix", "A Toeplitz matrix needs a first coefficient other than 0.");
	}
	const inverse = new Float64Array(length);
	for (let i = 0; i < length; i++) {
		let sum = i === 0 ? 1 : 0;
		for (let k = 1; k <= Math.min(i, coefficients.length - 1); k++) sum -= coefficients[k]! * inverse[i - k]!;
		inverse[i] = sum / first;
	}
	return inverse;
}

/**
 * Returns the squared norm of the largest change that one record can make to C x, if each of its
 * contributions has norm at most 1. This is |sum_j C e_(j b)|^2, with all participations as early and as
 * close together as allowed. That pattern is the worst case for nonnegative, nonincreasing coefficients
 * (Kalinin, Lampert 2024, Thm. 2).
 * @throws AlthingError `privacy.bad_matrix` for other coefficients, or a pattern out of range
 */
export function toeplitzSensitivitySquared(coefficients: Float64Array, participation: Participation): number {
	const { steps, minSeparation, maxParticipations } = participation;
	requireCount("steps", steps);
	requireCount("minSeparation", minSeparation);
	requireCount("maxParticipations", maxParticipations);
	for (let k = 0; k < coefficients.length; k++) {
		if (!(coefficients[k]! >= 0 && coefficients[k]! <= (coefficients[k - 1] ?? Number.POSITIVE_INFINITY))) {
			throw new AlthingError(
				"privacy.bad_matrix",
				`The sensitivity is known only for coefficients that are nonnegative and do not increase; coefficient ${k} breaks that.`,
			);
		}
	}
	const participations = Math.min(maxParticipations, Math.ceil(steps / minSeparation));
	let total = 0;
	for (let row = 0; row < steps; row++) {
		let change = 0;
		for (let j = 0; j < participations && j * minSeparation <= row; j++) {
			change += coefficients[row - j * minSeparation] ?? 0;
		}
		total += change * change;
	}
	return total;
}

/** Variance of the released prefix sums per unit of noise variance. */
export interface PrefixError {
	/** The variance of the last sum, which is the largest. */
	readonly max: number;
	/** Over all sums. */
	readonly mean: number;
}

/**
 * Returns the error that unit noise z causes in the decoded prefix sums A C^-1 z.
 * @param coefficients the coefficients of C
 * @param steps the number of prefix sums, an integer >= 1
 */
export function prefixError(coefficients: Float64Array, steps: number): PrefixError {
	requireCount("steps", steps);
	const inverse = inverseCoefficients(coefficients, steps);
	let entry = 0;
	let variance = 0;
	let sum = 0;
	for (let k = 0; k < steps; k++) {
		entry += inverse[k]!;
		variance += entry * entry;
		sum += variance;
	}
	return { max: variance, mean: sum / steps };
}
