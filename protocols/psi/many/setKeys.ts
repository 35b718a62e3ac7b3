/**
 * The keys from which threshold shares are derived, one for each set of parties. The set's first member draws
 * the key and encrypts it for each other member, because the hub forwards the keys and must not learn them.
 */

import { AlthingError } from "#crypto/error.ts";
import { open, seal } from "#crypto/primitives/aead.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { setsWithKeys, type Threshold } from "#crypto/psi/thresholdShares.ts";
import type { HeldKeys } from "./keyWork.ts";

const KEY_BYTES = 32;
/** A constant nonce is safe because each key encrypts one message. */
const NONCE = new Uint8Array(12);

/** Returns the threshold among the spokes, or undefined if all of them must hold a key. */
export function thresholdOf(parties: number, atLeast: number | undefined): Threshold | undefined {
	return atLeast === undefined ? undefined : { holders: parties - 1, fewest: atLeast - 1 };
}

/**
 * A party's inputs for drawing set keys in one session.
 * @property shared the secrets shared with each other party, without an entry for this party
 */
export interface Dealer {
	readonly place: number;
	readonly threshold: Threshold;
	readonly shared: readonly Uint8Array[];
	/** 32 secret random bytes. */
	readonly seed: Uint8Array;
}

/** @returns the encrypted keys for each other party, by party index. The hub and the dealer get none. */
export function sealedKeys({ place, threshold, shared, seed }: Dealer): Uint8Array[] {
	const drawn = setsWithKeys(threshold).filter(([first]) => first === place);
	return Array.from({ length: threshold.holders + 1 }, (_, other) => {
		if (other === 0 || other === place) return new Uint8Array();
		const keys = drawn.filter((set) => set.includes(other)).map((set) => keyOf(seed, set));
		return seal(sealingKey(shared, place, other, place), NONCE, Buffer.concat(keys), new Uint8Array());
	});
}

/**
 * Returns the keys of all sets that this party belongs to.
 * @param sealed the encrypted keys that each other party drew for this one, by party index
 * @throws AlthingError `psi.bad_keys` if a ciphertext is not what its dealer encrypted
 */
export function openedKeys(dealer: Dealer, sealed: readonly Uint8Array[]): HeldKeys {
	const { place, threshold, shared, seed } = dealer;
	const opened = new Map<number, Uint8Array>();
	const own = setsWithKeys(threshold).filter((set) => set.includes(place));
	const keys = own.map((set) => {
		const first = set[0] as number;
		if (first === place) return keyOf(seed, set);
		const left = opened.get(first) ?? openedFrom(shared, first, place, sealed[first]);
		opened.set(first, left.subarray(KEY_BYTES));
		if (left.length < KEY_BYTES) throw badKeys(first);
		return left.slice(0, KEY_BYTES);
	});
	return { place, threshold, keys };
}

function openedFrom(
	shared: readonly Uint8Array[],
	dealer: number,
	place: number,
	sealed: Uint8Array | undefined,
): Uint8Array {
	try {
		const key = sealingKey(shared, place, dealer, dealer);
		return open(key, NONCE, sealed ?? new Uint8Array(), new Uint8Array());
	} catch {
		throw badKeys(dealer);
	}
}

function badKeys(dealer: number): AlthingError {
	return new AlthingError(
		"psi.bad_keys",
		`The keys from organization ${dealer} of the comparison cannot be decrypted: it or the hub that forwards them deviates from the protocol.`,
	);
}

function keyOf(seed: Uint8Array, set: readonly number[]): Uint8Array {
	return hashFields("althing/psi-set-key/1", seed, set.join());
}

/**
 * @param shared the shared secrets, without an entry for this party
 * @param dealer one of the two parties
 */
function sealingKey(shared: readonly Uint8Array[], place: number, other: number, dealer: number): Uint8Array {
	const secret = shared[other < place ? other : other - 1] as Uint8Array;
	return hashFields("althing/psi-set-sealing/1", secret, dealer);
}
