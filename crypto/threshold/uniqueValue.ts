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

/** A holder's part of the value of a name. @param name 32 bytes, used for one value alone */
export function valueShare(keyset: Keyset, name: Uint8Array, share: KeyShare): ElementShare {
	return multiplyByShare(multiplicationOf(keyset, name), share);
}

/** Whether a holder's part is right; false for anything malformed. */
export function isValueShare(keyset: Keyset, name: Uint8Array, share: ElementShare): boolean {
	return isElementShare(multiplicationOf(keyset, name), share);
}

/** The value, 32 bytes. @param shares checked, of t different holders or more */
export function uniqueValue(name: Uint8Array, shares: readonly ElementShare[]): Uint8Array {
	return hashFields(`${DOMAIN}/value`, name, combineElementShares(shares));
}

const DOMAIN = "althing/threshold/unique/1";

function multiplicationOf(keyset: Keyset, name: Uint8Array): MultiplicationContext {
	const element: Element = hashToElement(`${DOMAIN}/name`, name);
	return { keyset, purpose: "beacon", element, context: name };
}
