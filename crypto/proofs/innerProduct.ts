/**
 * The logarithmic-size inner product argument (Bootle et al. 2016; Buenz et al. 2018, section 3). It is not
 * zero-knowledge, so its inputs must already be blinded.
 */

import { integerOf } from "../encoding/littleEndian.ts";
import { inverse, ScalarVector } from "../primitives/curve/scalarVector.ts";
import type { Element } from "../primitives/ristretto255.ts";
import { commitPositions } from "./generators.ts";
import type { Transcript } from "./transcript.ts";

export interface InnerProductProof {
	/** Two group elements for each halving round. */
	readonly halvings: readonly (readonly [Element, Element])[];
	/** The folded vectors, with {@link REMAINING_VALUES} entries each. */
	readonly left: ScalarVector;
	readonly right: ScalarVector;
}

/** Folding stops at this length, because another round would save few bytes and cost as much as the first. */
export const REMAINING_VALUES = 4;

/** Vectors of equal length, which must be a power of two. */
export interface Vectors {
	readonly left: ScalarVector;
	readonly right: ScalarVector;
	/** The factor that scales each right generator. */
	readonly rightScales: ScalarVector;
	/** The factor that scales the value generator for the inner product. */
	readonly productScale: bigint;
}

/** @param transcript must have absorbed the commitments to the vectors; it is advanced */
export function proveInnerProduct(transcript: Transcript, vectors: Vectors): InnerProductProof {
	const { productScale } = vectors;
	let { left, right } = vectors;
	// Folded generators are linear combinations of the originals, with these coefficients.
	let leftFactors = ScalarVector.powers(1n, left.length);
	let rightFactors = vectors.rightScales;
	const halvings: [Element, Element][] = [];
	while (left.length > REMAINING_VALUES) {
		const half = left.length / 2;
		const [leftLow, leftHigh] = [left.slice(0, half), left.slice(half)];
		const [rightLow, rightHigh] = [right.slice(0, half), right.slice(half)];
		const zeros = ScalarVector.zeros(half);
		// A cross term commits to one half of each vector, with the generators of the opposite halves.
		const pair: [Element, Element] = [
			commitPositions(
				leftLow.innerProduct(rightHigh) * productScale,
				0n,
				leftFactors.times(ScalarVector.joined(zeros, leftLow)),
				rightFactors.times(ScalarVector.joined(rightHigh, zeros)),
			),
			commitPositions(
				leftHigh.innerProduct(rightLow) * productScale,
				0n,
				leftFactors.times(ScalarVector.joined(leftHigh, zeros)),
				rightFactors.times(ScalarVector.joined(zeros, rightLow)),
			),
		];
		halvings.push(pair);

		const x = challengeOf(transcript, pair);
		const y = inverse(x);
		left = leftLow.plus(leftHigh, x);
		right = rightLow.plus(rightHigh, y);
		const ones = ScalarVector.powers(1n, half);
		leftFactors = leftFactors.times(unfolded(ones, y));
		rightFactors = rightFactors.times(unfolded(ones, x));
	}
	return { halvings, left, right };
}

/**
 * The verifier's scalars for the generators and the proof's elements. The weighted sum must equal the
 * commitment.
 */
export interface Weights {
	readonly left: ScalarVector;
	/** These do not include the right generators' scale factors. */
	readonly right: ScalarVector;
	/** The scalars for each round's two elements. */
	readonly halvings: readonly (readonly [bigint, bigint])[];
}

/** @param transcript must be in the same state as the prover's */
export function innerProductWeights(transcript: Transcript, proof: InnerProductProof): Weights {
	const challenges = proof.halvings.map((pair) => challengeOf(transcript, pair));
	const inverted = ScalarVector.of(challenges).inverses().integers();
	let { left, right } = proof;
	for (let round = challenges.length - 1; round >= 0; round--) {
		left = unfolded(left, inverted[round] as bigint);
		right = unfolded(right, challenges[round] as bigint);
	}
	return { left, right, halvings: challenges.map((x, i) => [inverted[i] as bigint, x]) };
}

/** Returns the scalars of the generators before a halving, which multiplied their high half by `factor`. */
function unfolded(scalars: ScalarVector, factor: bigint): ScalarVector {
	return ScalarVector.joined(scalars, scalars.times(factor));
}

function challengeOf(transcript: Transcript, pair: readonly [Element, Element]): bigint {
	return integerOf(transcript.absorb(...pair).challenge());
}
