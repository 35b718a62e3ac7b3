/**
 * Proofs of possession for a dealing: the dealer knows the coefficients that it commits to.
 *
 * PedPoP (Komlo and Goldberg, "FROST", SAC 2020) has a Schnorr proof for the constant term, which stops a dealer from
 * cancelling the others' secrets in the public key. Here the proof covers every coefficient, with the batched Schnorr
 * protocol of Gennaro, Leigh, Sundaram and Yerazunis (Asiacrypt 2004) under Fiat-Shamir:
 *
 *     R = r G,   c = H(context, C_0 ... C_t-1, R),   z = r + sum c^(k+1) a_k;   z G = R + sum c^(k+1) C_k
 *
 * The constant term alone is not enough where only a quorum checks its values and shares can be repaired. A dealer could
 * mix an honest dealer's commitments into its higher ones, so that its own share of the key depends on the honest
 * secret, and then have that share repaired.
 */
import { equalBytes } from "../encoding/cbor.ts";
import {
	addScalars,
	ELEMENT_BYTES,
	type Element,
	erase,
	hashToScalar,
	isScalar,
	multiplyScalars,
	SCALAR_BYTES,
	type Scalar,
	scalarOf,
} from "../primitives/ristretto255.ts";
import type { Dealt } from "./dealing.ts";
import { type Commitments, forEachPurpose, GROUPS, PURPOSES, type Purpose } from "./keyset.ts";

export const POSSESSION_PROOF_BYTES = ELEMENT_BYTES + SCALAR_BYTES;

/** For each purpose, R and z: {@link POSSESSION_PROOF_BYTES} bytes. */
export type PossessionProofs = Readonly<Record<Purpose, Uint8Array>>;

/**
 * Proves knowledge of a dealing's coefficients. The nonce is derived from them and the context, as in Ed25519, so that
 * a dealer that restarts repeats the same dealing.
 * @param context names the federation, the dealer and the epoch: the proof is valid for no other
 */
export function provePossession({ coefficients, commitments }: Dealt, context: Uint8Array): PossessionProofs {
	return forEachPurpose((purpose) => {
		const secrets = coefficients[purpose];
		const nonce = hashToScalar("althing/threshold/possession/nonce/1", context, purpose, ...secrets);
		const announcement = GROUPS[purpose].multiplyBase(nonce);
		const powers = challengePowers(context, purpose, commitments[purpose], announcement);
		const response = secrets.reduce(
			(sum, secret, k) => addScalars(sum, multiplyScalars(powers[k] as Scalar, secret)),
			nonce,
		);
		erase(nonce);
		return Uint8Array.of(...announcement, ...response);
	});
}

/** Checks proofs of {@link provePossession}. @returns false for malformed proofs and commitments too; never throws */
export function verifyPossession(
	commitments: Commitments,
	proofs: PossessionProofs,
	context: Uint8Array,
): boolean {
	try {
		return PURPOSES.every((purpose) => {
			const { combine, decode, multiplyBase } = GROUPS[purpose];
			const announcement = proofs[purpose].subarray(0, ELEMENT_BYTES);
			const response = proofs[purpose].subarray(ELEMENT_BYTES);
			if (!isScalar(response)) return false;
			for (const element of [announcement, ...commitments[purpose]]) decode(element);
			const powers = challengePowers(context, purpose, commitments[purpose], announcement);
			const expected = combine([announcement, combine(commitments[purpose], powers)]);
			return equalBytes(multiplyBase(response), expected);
		});
	} catch {
		return false;
	}
}

/** The challenge's powers c, c^2, ..., one for each commitment. */
function challengePowers(
	context: Uint8Array,
	purpose: Purpose,
	commitments: readonly Element[],
	announcement: Element,
): Scalar[] {
	const challenge = hashToScalar(
		"althing/threshold/possession/challenge/1",
		context,
		purpose,
		...commitments,
		announcement,
	);
	let power = scalarOf(1);
	return commitments.map(() => {
		power = multiplyScalars(power, challenge);
		return power;
	});
}
