/**
 * Computes the intersection from the bins' OPRF values (obliviousFunction.ts). The sender sends one tag for
 * each candidate bin of each of its keys. The receiver has a matching tag only if it holds the same key, and
 * reports that key in a claim.
 *
 * The bin that the receiver used for a key depends on its other keys, so a claim must not depend on the bin
 * or its value.
 */
import { equalBytes } from "../../encoding/cbor.ts";
import { AlthingError } from "../../error.ts";
import { encrypted, VALUE_BYTES, wordsOf } from "../keyedValues.ts";
import { CHOICES, HASH_WORDS } from "./bins.ts";
import { VALUE_WORDS } from "./rowHash.ts";

/** Among 20 million keys and 60 million tags, a false match has probability below 2^-45. */
export const TAG_BYTES = 4 * VALUE_WORDS;
const NAME_WORDS = VALUE_BYTES / 4;
const PROOF_WORDS = 3;
const CLAIM_WORDS = 1 + PROOF_WORDS;
/** A claim: the key's index in the sender's shuffled list, and a proof that the receiver knows the key. */
export const CLAIM_BYTES = 4 * CLAIM_WORDS;

/** One party's keys, as claims refer to them. */
export interface ClaimSide {
	/** 32 bytes that both parties derive from the exchange. */
	readonly claimKey: Uint8Array;
	/** {@link HASH_WORDS} words for each of this party's keys. */
	readonly hashes: Uint32Array;
}

/** The number of slots per key in the tag lookup table. */
const SLOTS_PER_KEY = 2;

/**
 * Finds the intersection on the receiver's side.
 * @param values {@link VALUE_WORDS} words for each of the receiver's keys
 * @param tags {@link CHOICES} values for each of the sender's keys
 * @returns the indices of the receiver's keys in the intersection, and their claims, both in the order of the
 *   sender's list
 */
export function commonKeys(
	side: ClaimSide,
	values: Int32Array,
	tags: Int32Array,
): { readonly keys: Uint32Array; readonly claims: Uint8Array } {
	const keys = values.length / VALUE_WORDS;
	const size = 2 ** Math.ceil(Math.log2(SLOTS_PER_KEY * Math.max(1, keys)));
	/**
	 * Each slot holds a key's index plus one, or zero if it is free. The values are pseudorandom even if an
	 * adversary chose the keys.
	 */
	const table = new Uint32Array(size);
	for (let key = 0; key < keys; key++) {
		let slot = (values[key * VALUE_WORDS] as number) & (size - 1);
		while (table[slot] !== 0) slot = (slot + 1) & (size - 1);
		table[slot] = key + 1;
	}
	const [own, senders] = [new Uint32Array(keys), new Uint32Array(keys)];
	const isCommon = new Uint8Array(keys);
	let count = 0;
	for (let entry = 0, at = 0; at < tags.length; entry++, at += VALUE_WORDS) {
		let slot = (tags[at] as number) & (size - 1);
		for (; table[slot] !== 0; slot = (slot + 1) & (size - 1)) {
			const key = (table[slot] as number) - 1;
			const value = key * VALUE_WORDS;
			if (
				values[value] !== tags[at] ||
				values[value + 1] !== tags[at + 1] ||
				values[value + 2] !== tags[at + 2] ||
				isCommon[key] === 1
			)
				continue;
			isCommon[key] = 1;
			senders[count] = Math.floor(entry / CHOICES);
			own[count++] = key;
			break;
		}
	}
	const common = own.slice(0, count);
	return { keys: common, claims: claimsOf(side, common, senders) };
}

/**
 * Verifies the receiver's claims at the sender.
 * @param claims {@link CLAIM_BYTES} each
 * @returns the ascending indices of the claimed keys
 * @throws AlthingError `psi.wrong_claim` if claims are out of order or name a key that the receiver does not
 *   know. A receiver that guesses a key and its index passes.
 */
export function claimedKeys(side: ClaimSide, claims: Uint8Array): Uint32Array {
	const words = wordsOf(claims);
	const keys = new Uint32Array(claims.length / CLAIM_BYTES);
	for (let i = 0, last = -1; i < keys.length; i++) {
		const key = words[i * CLAIM_WORDS] as number;
		if (key <= last || key >= side.hashes.length / HASH_WORDS) throw wrongClaim();
		keys[i] = key;
		last = key;
	}
	if (!equalBytes(claims, claimsOf(side, keys, keys))) throw wrongClaim();
	return keys;
}

/**
 * @param own the keys' indices in this party's list
 * @param senders the same keys' indices in the sender's list
 */
function claimsOf({ claimKey, hashes }: ClaimSide, own: Uint32Array, senders: Uint32Array): Uint8Array {
	const names = new Uint32Array(own.length * NAME_WORDS);
	for (let i = 0; i < own.length; i++)
		for (let word = 0; word < NAME_WORDS; word++)
			names[i * NAME_WORDS + word] = hashes[(own[i] as number) * HASH_WORDS + word] as number;
	const proofs = wordsOf(encrypted(claimKey, new Uint8Array(names.buffer)));
	const claims = new Int32Array(own.length * CLAIM_WORDS);
	for (let i = 0; i < own.length; i++) {
		claims[i * CLAIM_WORDS] = senders[i] as number;
		for (let word = 0; word < PROOF_WORDS; word++)
			claims[i * CLAIM_WORDS + 1 + word] = proofs[i * NAME_WORDS + word] as number;
	}
	return new Uint8Array(claims.buffer);
}

function wrongClaim(): AlthingError {
	return new AlthingError("psi.wrong_claim", "The other organization claims keys that it does not have.");
}
