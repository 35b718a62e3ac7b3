/**
 * Threshold scalar multiplication by a shared secret. Each of t holders multiplies an element by its share
 * and adds a DLEQ proof (Chaum and Pedersen 1992); anyone can then combine the results. Threshold decryption
 * and the beacon both build on this.
 */

import {
	addElements,
	type Element,
	GENERATOR,
	IDENTITY,
	multiply,
	type Scalar,
} from "../primitives/ristretto255.ts";
import { proveEqualLogarithms, verifyEqualLogarithms } from "../proofs/equalLogarithms.ts";
import { Transcript } from "../proofs/transcript.ts";
import { type KeyShare, type Keyset, type Purpose, publicShare } from "./keyset.ts";
import { weightsAt } from "./polynomial.ts";

/** One holder's share of the result. */
export interface ElementShare {
	/** The holder's index in the keyset. */
	readonly index: number;
	/** The element times the holder's key share, 32 bytes. */
	readonly value: Element;
	/** The DLEQ proof, 64 bytes. */
	readonly proof: Uint8Array;
}

/** The element to multiply, and the purpose that the proof is bound to. */
export interface MultiplicationContext {
	readonly keyset: Keyset;
	readonly purpose: Exclude<Purpose, "signing">;
	readonly element: Element;
	/** 32 bytes that identify this use of the key. */
	readonly context: Uint8Array;
}

/**
 * Computes this holder's share, with its proof.
 * @throws AlthingError `crypto.bad_value` for an invalid element or the identity
 */
export function multiplyByShare(what: MultiplicationContext, { index, values }: KeyShare): ElementShare {
	const secret = values[what.purpose];
	return {
		index,
		value: multiply(secret, what.element),
		proof: proveEqualLogarithms({
			transcript: transcriptOf(what, index),
			secret,
			bases: [GENERATOR, what.element],
		}),
	};
}

/** Verifies a holder's share. Returns false for malformed input. */
export function isElementShare(what: MultiplicationContext, { index, value, proof }: ElementShare): boolean {
	const { keyset, purpose, element } = what;
	if (!Number.isInteger(index) || index < 1 || index > keyset.holders.length) return false;
	return verifyEqualLogarithms({
		transcript: transcriptOf(what, index),
		bases: [GENERATOR, element],
		images: [publicShare(keyset, purpose, index), value],
		proof,
	});
}

/**
 * Interpolates the element times the shared secret.
 * @param shares verified, from at least the threshold of holders
 * @throws AlthingError `crypto.bad_value` for a duplicate holder
 */
export function combineElementShares(shares: readonly Pick<ElementShare, "index" | "value">[]): Element {
	const weights = weightsAt(
		0,
		shares.map(({ index }) => index),
	);
	return shares.map(({ value }, i) => multiply(weights[i] as Scalar, value)).reduce(addElements, IDENTITY);
}

function transcriptOf({ keyset, purpose, context }: MultiplicationContext, index: number): Transcript {
	return new Transcript("althing/threshold/share/1").absorb(
		purpose,
		keyset.commitments[purpose][0] as Element,
		index,
		context,
	);
}
