/**
 * Unbiasable randomness from a distributed verifiable random function (Galindo, Liu, Ordean and Wong 2021).
 * Each name has exactly one value, whichever t holders respond, and t - 1 holders cannot predict it. A FROST
 * signature would not work, because its signers can produce many.
 *
 * The value is the hash of H(name) times the secret. Anyone can verify its shares against the holders' public
 * shares.
 */
import { hashFields } from "../primitives/hash.ts";
import { type Element, hashToElement } from "../primitives/ristretto255.ts";
import {
	combineElementShares,
	type ElementShare,
	isElementShare,
	type MultiplicationContext,
	multiplyByShare,
} from "./elementShares.ts";
import type { KeyShare, Keyset } from "./keyset.ts";

/**
 * Returns a holder's share of the value for a name.
 * @param name 32 bytes, unique to one value
 */
export function valueShare(keyset: Keyset, name: Uint8Array, share: KeyShare): ElementShare {
	return multiplyByShare(multiplicationOf(keyset, name), share);
}

/** Verifies a holder's share. Returns false for malformed input. */
export function isValueShare(keyset: Keyset, name: Uint8Array, share: ElementShare): boolean {
	return isElementShare(multiplicationOf(keyset, name), share);
}

/**
 * Combines shares into the 32-byte value.
 * @param shares verified, from at least t distinct holders
 */
export function uniqueValue(name: Uint8Array, shares: readonly ElementShare[]): Uint8Array {
	return hashFields(`${DOMAIN}/value`, name, combineElementShares(shares));
}

const DOMAIN = "althing/threshold/unique/1";

function multiplicationOf(keyset: Keyset, name: Uint8Array): MultiplicationContext {
	const element: Element = hashToElement(`${DOMAIN}/name`, name);
	return { keyset, purpose: "beacon", element, context: name };
}
