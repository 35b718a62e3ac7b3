/** Validates the scores of selection mechanisms, and derives their rate from epsilon. */
import { AlthingError } from "#crypto/error.ts";
import { exactFraction, type Rational } from "../samplers/rational.ts";

/** The privacy parameters of a selection. */
export interface SelectionRequest {
	/** The epsilon of one selection, > 0. */
	readonly epsilon: number;
	/** The maximum change of any score between neighbors, an integer >= 1. */
	readonly sensitivity: number;
	/** Set it only if adding a record never lowers a score, as with counts. It halves the noise. */
	readonly monotone: boolean;
}

/**
 * Returns the rate eta in exp(eta score) as an exact fraction: epsilon / (2 sensitivity), or
 * epsilon / sensitivity for monotone scores.
 * @throws AlthingError `privacy.bad_epsilon`, `privacy.bad_sensitivity`
 */
export function selectionRate({ epsilon, sensitivity, monotone }: SelectionRequest): Rational {
	requireEpsilon(epsilon);
	requireSensitivity(sensitivity);
	const { numerator, denominator } = exactFraction(epsilon);
	return { numerator, denominator: denominator * BigInt(sensitivity) * (monotone ? 1n : 2n) };
}

/** @throws AlthingError `privacy.bad_epsilon` unless 0 < epsilon < infinity */
function requireEpsilon(epsilon: number): void {
	if (epsilon > 0 && epsilon < Number.POSITIVE_INFINITY) return;
	throw new AlthingError("privacy.bad_epsilon", `Epsilon must be positive and finite, not ${epsilon}.`, {
		epsilon,
	});
}

/** @throws AlthingError `privacy.bad_sensitivity` unless it is an integer from 1 to 2^52 */
function requireSensitivity(sensitivity: number): void {
	if (Number.isSafeInteger(sensitivity) && sensitivity >= 1 && sensitivity <= 2 ** 52) return;
	throw new AlthingError(
		"privacy.bad_sensitivity",
		`The sensitivity of the scores must be an integer from 1 to 2^52, not ${sensitivity}.`,
		{ sensitivity },
	);
}

/**
 * Returns each score's distance from the maximum score.
 *
 * Scores must be integers, because floating-point arithmetic can exceed the nominal sensitivity (Casacuberta
 * et al. 2022). Whether they are integers depends on the calling code and not on the records, so this error
 * reveals nothing about the data.
 * @throws AlthingError `privacy.bad_scores`
 */
export function gapsOf(scores: ArrayLike<number>): Float64Array {
	let largest = Number.NEGATIVE_INFINITY;
	for (let i = 0; i < scores.length; i++) {
		const score = scores[i]!;
		if (!Number.isSafeInteger(score) || Math.abs(score) > 2 ** 51) {
			throw new AlthingError(
				"privacy.bad_scores",
				"Scores must be integers with magnitude at most 2^51. Round them to a public grid and state the sensitivity on that grid.",
			);
		}
		if (score > largest) largest = score;
	}
	if (scores.length === 0) {
		throw new AlthingError(
			"privacy.bad_scores",
			"The list of scores is empty, so there is nothing to select.",
		);
	}
	return Float64Array.from({ length: scores.length }, (_, i) => largest - scores[i]!);
}
