/**
 * Threshold encryption to a federation. Anyone with the public key can encrypt, and t holders are needed to
 * decrypt.
 *
 * A fresh symmetric key is encapsulated with hashed ElGamal on ristretto255, following TDH2 (Shoup and
 * Gennaro, "Securing threshold cryptosystems against chosen ciphertext attack", 2002). The capsule's proof
 * binds it to its description (TDH2's label), so an attacker cannot relabel a capsule and have the holders
 * decrypt it as something harmless.
 */

import { AlthingError } from "../error.ts";
import { hashFields } from "../primitives/hash.ts";
import { deriveKey } from "../primitives/keyAgreement.ts";
import {
	type Element,
	erase,
	GENERATOR,
	hashToElement,
	multiply,
	multiplyBase,
	randomScalar,
} from "../primitives/ristretto255.ts";
import { proveEqualLogarithms, verifyEqualLogarithms } from "../proofs/equalLogarithms.ts";
import { Transcript } from "../proofs/transcript.ts";
import {
	combineElementShares,
	type ElementShare,
	isElementShare,
	type MultiplicationContext,
	multiplyByShare,
} from "./elementShares.ts";
import type { KeyShare, Keyset } from "./keyset.ts";

/** The encapsulated key, which the holders need for decryption. */
export interface Capsule {
	/** The generator times the sender's ephemeral secret, 32 bytes. */
	readonly element: Element;
	/** The same multiple of a second generator. */
	readonly second: Element;
	/** The 64-byte DLEQ proof for both elements, bound to the description. */
	readonly proof: Uint8Array;
}

const DOMAIN = "althing/threshold/sealing/1";
/** Its discrete logarithm is unknown. */
const SECOND_GENERATOR = hashToElement(`${DOMAIN}/second generator`);

/**
 * Generates a fresh AES-256 key, and the capsule from which t holders can recover it.
 * @param publicKey the key for the purpose `sealing`
 * @param description the label: everything that holders consider before they agree to decrypt
 */
export function sealKey(
	publicKey: Element,
	description: Uint8Array,
): { readonly key: Uint8Array; readonly capsule: Capsule } {
	const secret = randomScalar();
	const element = multiplyBase(secret);
	const shared = multiply(secret, publicKey);
	const capsule = {
		element,
		second: multiply(secret, SECOND_GENERATOR),
		proof: proveEqualLogarithms({
			transcript: transcriptOf(publicKey, description),
			secret,
			bases: [GENERATOR, SECOND_GENERATOR],
		}),
	};
	const key = keyOf(shared, element, description);
	erase(secret);
	erase(shared);
	return { key, capsule };
}

/** Whether a capsule was created for this description and key. Holders answer only if it was. */
export function isCapsule(publicKey: Element, description: Uint8Array, capsule: Capsule): boolean {
	return verifyEqualLogarithms({
		transcript: transcriptOf(publicKey, description),
		bases: [GENERATOR, SECOND_GENERATOR],
		images: [capsule.element, capsule.second],
		proof: capsule.proof,
	});
}

/**
 * Returns a holder's decryption share.
 * @throws AlthingError `threshold.bad_capsule` if the capsule does not match the description
 */
export function openingShare(
	keyset: Keyset,
	description: Uint8Array,
	capsule: Capsule,
	share: KeyShare,
): ElementShare {
	if (!isCapsule(keyset.commitments.sealing[0] as Element, description, capsule)) {
		throw new AlthingError(
			"threshold.bad_capsule",
			"The capsule does not match this federation's key and the file's header. The file was modified, or belongs to another federation.",
		);
	}
	return multiplyByShare(multiplicationOf(keyset, description, capsule), share);
}

/** Verifies a decryption share. Returns false for malformed input. */
export function isOpeningShare(
	keyset: Keyset,
	description: Uint8Array,
	capsule: Capsule,
	share: ElementShare,
): boolean {
	return isElementShare(multiplicationOf(keyset, description, capsule), share);
}

/**
 * Recovers the encapsulated key.
 * @param shares verified, from at least t distinct holders
 */
export function openKey(
	description: Uint8Array,
	capsule: Capsule,
	shares: readonly ElementShare[],
): Uint8Array {
	const shared = combineElementShares(shares);
	const key = keyOf(shared, capsule.element, description);
	erase(shared);
	return key;
}

function keyOf(shared: Element, element: Element, description: Uint8Array): Uint8Array {
	return deriveKey(shared, hashFields(`${DOMAIN}/key`, element, description), `${DOMAIN} file`);
}

function multiplicationOf(
	keyset: Keyset,
	description: Uint8Array,
	{ element }: Capsule,
): MultiplicationContext {
	return {
		keyset,
		purpose: "sealing",
		element,
		context: hashFields(`${DOMAIN}/opening`, element, description),
	};
}

function transcriptOf(publicKey: Element, description: Uint8Array): Transcript {
	return new Transcript(DOMAIN).absorb(publicKey, description);
}
