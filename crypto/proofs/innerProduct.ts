/**
 * The logarithmic-size inner product argument (Bootle et al. 2016; Buenz et al. 2018, section 3). It is not
 * zero-knowledge, so its inputs must already be blinded.
 */

import { integerOf } from "../encoding/littleEndian.ts";
import { sumOfMultiples } from "../primitives/curve/elementSums.ts";
import { type Element, ORDER } from "../primitives/ristretto255.ts";
import { proofBases } from "./generators.ts";
import { innerProduct, inverse, inverses } from "./scalars.ts";
import type { Transcript } from "./transcript.ts";

export interface InnerProductProof {
	/** Two group elements for each halving round. */
	readonly halvings: readonly (readonly [Element, Element])[];
	/** The folded vectors, with {@link REMAINING_VALUES} entries each. */
	readonly left: readonly bigint[];
	readonly right: readonly bigint[];
}

/** Folding stops at this length, because another round would save few bytes and cost as much as the first. */
export const REMAINING_VALUES = 4;

/** Vectors of equal length, which must be a power of two. */
export interface Vectors {
	readonly left: readonly bigint[];
	readonly right: readonly bigint[];
	/** The factor that scales each right generator. */
	readonly rightScales: readonly bigint[];
	/** The factor that scales the value generator for the inner product. */
	readonly productScale: bigint;
}

/** @param transcript must have absorbed the commitments to the vectors; it is advanced */
export function proveInnerProduct(transcript: Transcript, vectors: Vectors): InnerProductProof {
	const { productScale } = vectors;
	const size = vectors.left.length;
	const bases = proofBases(size);
	let { left, right } = vectors;
	// Folded generators are linear combinations of the originals, with these coefficients.
	const leftFactors = new Array<bigint>(size).fill(1n);
	const rightFactors = [...vectors.rightScales];
	const halvings: [Element, Element][] = [];
	while (left.length > REMAINING_VALUES) {
		const half = left.length / 2;
		const [leftLow, leftHigh] = [left.slice(0, half), left.slice(half)];
		const [rightLow, rightHigh] = [right.slice(0, half), right.slice(half)];
		/** Commits to a cross term: one half of each vector, with the generators of the opposite halves. */
		const crossed = (ofLeft: readonly bigint[], ofRight: readonly bigint[], isLow: boolean) => {
			const scalars = new Array<bigint>(2 + 2 * size).fill(0n);
			scalars[0] = (innerProduct(ofLeft, ofRight) * productScale) % ORDER;
			for (let i = 0; i < size; i++) {
				const place = i % (2 * half);
				const isHigh = place >= half;
				if (isHigh === isLow)
					scalars[2 + i] = ((ofLeft[place % half] as bigint) * (leftFactors[i] as bigint)) % ORDER;
				else
					scalars[2 + size + i] = ((ofRight[place % half] as bigint) * (rightFactors[i] as bigint)) % ORDER;
			}
			return sumOfMultiples([1n], [bases.sum(scalars)]);
		};
		const pair: [Element, Element] = [crossed(leftLow, rightHigh, true), crossed(leftHigh, rightLow, false)];
		halvings.push(pair);
		const x = challengeOf(transcript, pair);
		const y = inverse(x);
		left = leftLow.map((low, i) => (low + x * (leftHigh[i] as bigint)) % ORDER);
		right = rightLow.map((low, i) => (low + y * (rightHigh[i] as bigint)) % ORDER);
		for (let i = 0; i < size; i++) {
			if (i % (2 * half) < half) continue;
			leftFactors[i] = ((leftFactors[i] as bigint) * y) % ORDER;
			rightFactors[i] = ((rightFactors[i] as bigint) * x) % ORDER;
		}
	}
	return { halvings, left, right };
}

/**
 * The verifier's scalars for the generators and the proof's elements. The weighted sum must equal the
 * commitment.
 */
export interface Weights {
	readonly left: readonly bigint[];
	/** These do not include the right generators' scale factors. */
	readonly right: readonly bigint[];
	/** The scalars for each round's two elements. */
	readonly halvings: readonly (readonly [bigint, bigint])[];
}

/** @param transcript must be in the same state as the prover's */
export function innerProductWeights(transcript: Transcript, proof: InnerProductProof): Weights {
	const challenges = proof.halvings.map((pair) => challengeOf(transcript, pair));
	const inverted = inverses(challenges);
	let { left, right } = proof;
	for (let round = challenges.length - 1; round >= 0; round--) {
		const [x, y] = [challenges[round] as bigint, inverted[round] as bigint];
		left = [...left, ...left.map((factor) => (factor * y) % ORDER)];
		right = [...right, ...right.map((factor) => (factor * x) % ORDER)];
	}
	return { left, right, halvings: challenges.map((x, i) => [inverted[i] as bigint, x]) };
}

function challengeOf(transcript: Transcript, pair: readonly [Element, Element]): bigint {
	return integerOf(transcript.absorb(...pair).challenge());
}
