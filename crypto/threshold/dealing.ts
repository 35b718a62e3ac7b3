/**
 * Feldman verifiable secret sharing. A dealing shares one secret per purpose among the holders and commits to
 * the coefficients. A new key is the sum of several dealings, so no party knows it. To reshare a key, holders
 * deal their own shares.
 */
import { equalBytes } from "../encoding/cbor.ts";
import {
	addScalars,
	type Element,
	hashToScalar,
	isScalar,
	multiplyScalars,
	type Scalar,
} from "../primitives/ristretto255.ts";
import {
	type Commitments,
	committedValue,
	forEachPurpose,
	GROUPS,
	PURPOSES,
	type Purpose,
	type SecretValues,
} from "./keyset.ts";
import { erasePolynomial, evaluate, polynomialOf } from "./polynomial.ts";

export interface Dealt {
	readonly commitments: Commitments;
	/** The secret coefficients, lowest first. Erase them after creating the proof of possession. */
	readonly coefficients: Readonly<Record<Purpose, readonly Scalar[]>>;
	/** The values of each holder, in order. The first holder has index 1. */
	readonly values: readonly SecretValues[];
}

/**
 * Deals one secret per purpose. The result is deterministic, so an interrupted dealer does not equivocate.
 * @param seed 32 secret bytes; erase them once the key is generated
 * @param context separates the polynomials derived from one seed
 * @param threshold the number of coefficients per polynomial
 * @param secrets the secrets to deal; fresh ones by default
 */
export function deal(request: {
	readonly seed: Uint8Array;
	readonly context: Uint8Array;
	readonly threshold: number;
	readonly holders: number;
	readonly secrets?: SecretValues | undefined;
}): Dealt {
	const { seed, context, threshold, holders, secrets } = request;
	const dealt = forEachPurpose((purpose) => {
		const coefficients = Array.from({ length: threshold }, (_, k) =>
			k === 0 && secrets !== undefined
				? Uint8Array.from(secrets[purpose])
				: hashToScalar("althing/threshold/coefficient", seed, context, purpose, k),
		);
		const polynomial = polynomialOf(coefficients);
		const values = Array.from({ length: holders }, (_, i) => evaluate(polynomial, i + 1));
		erasePolynomial(polynomial);
		return { coefficients, commitments: coefficients.map((c) => GROUPS[purpose].multiplyBase(c)), values };
	});
	return {
		commitments: forEachPurpose((purpose) => dealt[purpose].commitments),
		coefficients: forEachPurpose((purpose) => dealt[purpose].coefficients),
		values: Array.from({ length: holders }, (_, i) =>
			forEachPurpose((purpose) => dealt[purpose].values[i] as Scalar),
		),
	};
}

/**
 * Whether a holder's values match the commitments. Zero is rejected, because its public share would reveal
 * it.
 */
export function areValuesOf(commitments: Commitments, index: number, values: SecretValues): boolean {
	try {
		return PURPOSES.every(
			(purpose) =>
				isScalar(values[purpose]) &&
				equalBytes(
					committedValue(commitments, purpose, index),
					GROUPS[purpose].multiplyBase(values[purpose]),
				),
		);
	} catch {
		return false;
	}
}

/** Whether the commitments are valid elements, with exactly `threshold` per purpose. */
export function areCommitments(commitments: Commitments, threshold: number): boolean {
	try {
		return PURPOSES.every(
			(purpose) =>
				commitments[purpose].length === threshold && committedValue(commitments, purpose, 1).length > 0,
		);
	} catch {
		return false;
	}
}

/** Sums a holder's values from several dealings, with optional weights. */
export function combineValues(
	values: readonly SecretValues[],
	weights?: readonly Scalar[] | undefined,
): SecretValues {
	return forEachPurpose((purpose) =>
		values
			.map((value, i) =>
				weights === undefined ? value[purpose] : multiplyScalars(weights[i] as Scalar, value[purpose]),
			)
			.reduce(addScalars),
	);
}

/**
 * Combines commitments as {@link combineValues} combines values. With a hundred holders this takes about a
 * second, so it yields after each coefficient.
 */
export function* combineCommitments(
	dealings: readonly Commitments[],
	weights?: readonly Scalar[] | undefined,
): Generator<void, Commitments> {
	const combined = forEachPurpose((): Element[] => []);
	for (const purpose of PURPOSES)
		for (let k = 0; k < (dealings[0]?.[purpose].length ?? 0); k++) {
			const elements = dealings.map((dealing) => dealing[purpose][k] as Element);
			combined[purpose].push(GROUPS[purpose].combine(elements, weights));
			yield;
		}
	return combined;
}
