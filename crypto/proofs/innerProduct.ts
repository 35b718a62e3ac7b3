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
	/** Two elements for each halving. */
	readonly halvings: readonly (readonly [Element, Element])[];
	/** What is left of the vectors: {@link REMAINING_VALUES} each. */
	readonly left: readonly bigint[];
	readonly right: readonly bigint[];
}

/** A further halving would spare few bytes, and costs as much as the first one. */
export const REMAINING_VALUES = 4;

/** Vectors of the same length, a power of two. */
export interface Vectors {
	readonly left: readonly bigint[];
	readonly right: readonly bigint[];
	/** Values of the right count their base so many times. */
	readonly rightScales: readonly bigint[];
	/** The inner product counts the base of values so many times. */
	readonly productScale: bigint;
}

/** @param transcript has absorbed all that the vectors are committed to in; it goes on */
export function proveInnerProduct(transcript: Transcript, vectors: Vectors): InnerProductProof {
	const { productScale } = vectors;
	const size = vectors.left.length;
	const bases = proofBases(size);
	let { left, right } = vectors;
	// Halved bases are sums of the original ones: these are the factors of each.
	const leftFactors = new Array<bigint>(size).fill(1n);
	const rightFactors = [...vectors.rightScales];
	const halvings: [Element, Element][] = [];
	while (left.length > REMAINING_VALUES) {
		const half = left.length / 2;
		const [leftLow, leftHigh] = [left.slice(0, half), left.slice(half)];
		const [rightLow, rightHigh] = [right.slice(0, half), right.slice(half)];
		/** What one half of the left and the other half of the right count, with the bases of the opposite halves. */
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

/** What a verifier multiplies the bases and the proof's elements by: their sum is the committed one. */
export interface Weights {
	readonly left: readonly bigint[];
	/** Before the scales of the right bases. */
	readonly right: readonly bigint[];
	/** Of each halving's elements. */
	readonly halvings: readonly (readonly [bigint, bigint])[];
}

/** @param transcript as the prover's */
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
