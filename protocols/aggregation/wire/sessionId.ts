/**
 * The hashes and key derivations that bind everything to a session.
 *
 * | symbol | function |
 * |-|-|
 * | sidPre | `preliminarySessionId` in configuration/sessionParameters.ts |
 * | sid | {@link sessionId}: sidPre and the roster |
 * | s_uv, K_uv | {@link pairSeeds}, {@link channelKeys} |
 * | cb | {@link seedCommitment} |
 */

import { type Column, columnOf, rowOf } from "#crypto/encoding/columns.ts";
import { hashFields, sha256 } from "#crypto/primitives/hash.ts";
import { agreeWithEach, deriveKey } from "#crypto/primitives/keyAgreement.ts";
import type { PeerId } from "../../contract.ts";

/** Version of the wire format and of every derivation below. */
export const DOMAIN = "althing/aggregation/4";

const HASH_BYTES = 32;
const KEY_BYTES = 32;

/** sid: 32 bytes. */
export function sessionId(sidPre: Uint8Array, rosterRoot: Uint8Array): Uint8Array {
	return hashFields(`${DOMAIN}/sid`, sidPre, rosterRoot);
}

/** Returns the context that binds a dealer's shares to the session. */
export function sharingContext(sid: Uint8Array, dealer: PeerId): Uint8Array {
	return hashFields(`${DOMAIN}/sharing`, sid, dealer);
}

/** Returns the {@link sharingContext} of each dealer. */
export function sharingContexts(sid: Uint8Array, dealers: readonly PeerId[]): Column {
	return columnOf(
		dealers.map((dealer) => sharingContext(sid, dealer)),
		HASH_BYTES,
	);
}

/** Returns the associated data of encrypted shares, for one dealer and several holders or the reverse. */
export function sealedData(
	sid: Uint8Array,
	dealer: PeerId | readonly PeerId[],
	holder: PeerId | readonly PeerId[],
): Column {
	const hashes = [dealer]
		.flat()
		.flatMap((from) => [holder].flat().map((to) => hashFields(`${DOMAIN}/sealed`, sid, from, to)));
	return columnOf(hashes, HASH_BYTES);
}

/** cb: commits a dealer to its self seed b_u. */
export function seedCommitment(sid: Uint8Array, dealer: PeerId, seed: Uint8Array): Uint8Array {
	return hashFields(`${DOMAIN}/b`, sid, dealer, seed);
}

/**
 * Derives s_uv for each mate: 32 bytes, equal at both ends. It is the AES-256 key of their mask and also
 * determines the blinding of commitments to it.
 * @throws AlthingError `crypto.low_order`
 */
export function pairSeeds(
	sid: Uint8Array,
	maskSecret: Uint8Array,
	own: PeerId,
	mates: readonly { readonly peer: PeerId; readonly maskKey: Uint8Array }[],
): Map<PeerId, Uint8Array> {
	const shared = agreeWithEach(
		maskSecret,
		mates.map(({ maskKey }) => maskKey),
	);
	const derived = mates.map(({ peer }, i) =>
		deriveKey(shared[i] as Uint8Array, sid, purposeOf("mask", own, peer)),
	);
	// Use one buffer, so that the seeds reach a worker thread in a single copy.
	const seeds = columnOf(derived, KEY_BYTES);
	for (const seed of derived) seed.fill(0);
	return new Map(mates.map(({ peer }, i) => [peer, rowOf(seeds, i)]));
}

/** Returns the key derivation label of a pair, which is the same at both ends. */
function purposeOf(key: "mask" | "share", own: PeerId, other: PeerId): string {
	return own < other ? `${DOMAIN} ${key} ${own} ${other}` : `${DOMAIN} ${key} ${other} ${own}`;
}

/** Each channel key encrypts exactly one share, so a constant nonce is safe. */
export const ONLY_NONCE = new Uint8Array(12);

/** 32-byte keys that each encrypt exactly one share. */
export interface ChannelKeys {
	/** K_uv: from this node to the peer. */
	readonly sealing: Uint8Array;
	/** K_vu: from the peer to this node. */
	readonly opening: Uint8Array;
}

/**
 * Derives the channel keys for each of `others`, in order. One derivation serves both directions.
 * @param sharedSecrets the secrets agreed from their channel keys ({@link agreeWithEach})
 */
export function channelKeys(
	sid: Uint8Array,
	sharedSecrets: readonly Uint8Array[],
	own: PeerId,
	others: readonly PeerId[],
): ChannelKeys[] {
	return others.map((other, i) => {
		const both = deriveKey(
			sharedSecrets[i] as Uint8Array,
			sid,
			purposeOf("share", own, other),
			2 * KEY_BYTES,
		);
		const [fromLow, fromHigh] = [both.subarray(0, KEY_BYTES), both.subarray(KEY_BYTES)];
		return own < other ? { sealing: fromLow, opening: fromHigh } : { sealing: fromHigh, opening: fromLow };
	});
}

/**
 * Derives K for each of `others`: the 32 bytes from which fast sessions derive their masks.
 * @param sharedSecrets the secrets agreed from their channel keys, which unmasking never reveals
 */
export function pairKeysOf(
	sid: Uint8Array,
	sharedSecrets: readonly Uint8Array[],
	others: readonly PeerId[],
): Map<PeerId, Uint8Array> {
	const purpose = `${DOMAIN} pair key`;
	return new Map(others.map((other, i) => [other, deriveKey(sharedSecrets[i] as Uint8Array, sid, purpose)]));
}

/** 16 public bytes by which both ends of an edge show that they hold the same seed. */
export function edgeTag(sid: Uint8Array, seed: Uint8Array): Uint8Array {
	return hashFields(`${DOMAIN}/edge`, sid, seed).slice(0, 16);
}

/** Returns the {@link edgeTag} of each seed. */
export function edgeTags(sid: Uint8Array, seeds: readonly Uint8Array[]): Column {
	return columnOf(
		seeds.map((seed) => edgeTag(sid, seed)),
		16,
	);
}

const SELF_MASK = `${DOMAIN} self mask`;

/**
 * Derives the AES-256 key of the mask from a self seed. The seed is also committed to and feeds the beacon.
 */
export function selfMaskKey(sid: Uint8Array, seed: Uint8Array): Uint8Array {
	return deriveKey(seed, sid, SELF_MASK);
}

/** Returns the {@link selfMaskKey} of each 32-byte seed. */
export function selfMaskKeysOf(sid: Uint8Array, seeds: readonly Uint8Array[]): Uint8Array[] {
	return seeds.map((seed) => selfMaskKey(sid, seed));
}

/** Seed of the projections: known only once every masked input is committed in the proposal. */
export function projectionSeed(proposalHash: Uint8Array): Uint8Array {
	return hashFields(`${DOMAIN}/projection`, proposalHash);
}

/** Hashes a packed vector in its wire form. */
export function vectorHash(packed: Uint8Array): Uint8Array {
	return sha256(packed);
}

/**
 * Derives 32 bytes from all opened self seeds, in survivor order. No single survivor can choose the result.
 */
export function beaconOf(sid: Uint8Array, seeds: readonly Uint8Array[]): Uint8Array {
	return hashFields(`${DOMAIN}/beacon`, sid, ...seeds);
}
