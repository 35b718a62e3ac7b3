/**
 * Identities: Ed25519 keys (RFC 8032) named by their libp2p peer id, so that a signature,
 * a Noise handshake and a charter entry all refer to the same key.
 *
 * A peer id is the base58btc text of the identity multihash of the protobuf
 * `PublicKey { Type: Ed25519, Data }` (libp2p specs, peer-ids); it contains the entire key.
 *
 * RFC 8032 leaves some edge cases open, and libraries disagree (Chalkias, Garillot and Nikolaenko, "Taming the many
 * EdDSAs", 2020). Members must agree, so a signature (R, S) of a message M under a key A is valid if and only if:
 *
 * 1. A decodes to a point of the curve, with y taken modulo p;
 * 2. neither A nor R is any encoding of a point of small order;
 * 3. S < l;
 * 4. [S]B - [k]A encodes to the bytes of R, for k = SHA-512(R || A || M) mod l. The cofactor is not multiplied in.
 *
 * This file checks 2, on which builds of Node differ. OpenSSL checks the rest, and selfTest.ts refuses a build that
 * judges otherwise. Stored certificates and the Python verifier (audit.py) depend on this rule: never change it.
 */
import { createPrivateKey, createPublicKey, hash, type KeyObject, sign, verify } from "node:crypto";
import { base58btc } from "multiformats/bases/base58";
import { BoundedMap } from "../boundedMap.ts";
import { equalBytes } from "../encoding/cbor.ts";
import { AlthingError } from "../error.ts";
import { isSmallOrder } from "./curve/smallOrder.ts";
import { randomBytes } from "./random.ts";

/** Text form of a libp2p Ed25519 peer id, `12D3KooW...`. */
export type PeerId = string;

/** Signs on behalf of one peer without exposing the private key. */
export interface SigningKey {
	readonly peer: PeerId;
	/** Ed25519 signature, 64 bytes, deterministic. */
	sign(message: Uint8Array): Uint8Array;
}

const SEED_BYTES = 32;
const PUBLIC_KEY_BYTES = 32;
const SIGNATURE_BYTES = 64;
/** identity multihash (0x00), 36 bytes (0x24), Type = 1 Ed25519 (08 01), Data of 32 bytes (12 20). */
const PEER_ID_PREFIX = Uint8Array.of(0x00, 0x24, 0x08, 0x01, 0x12, 0x20);
/** DER headers of RFC 8410 section 7 and 4 for id-Ed25519. */
const PKCS8_PREFIX = Buffer.from("302e020100300506032b657004220420", "hex");
const SPKI_PREFIX = Buffer.from("302a300506032b6570032100", "hex");

/** The size of the key cache. It holds the largest federation twice. */
const CACHED_KEYS = 2048;
const verifyingKeys = new BoundedMap<PeerId, KeyObject>(CACHED_KEYS);

/** A fresh secret seed of 32 bytes from the system CSPRNG. */
export function generateIdentitySeed(): Uint8Array {
	return randomBytes(SEED_BYTES);
}

/**
 * The signing key of a 32-byte seed (RFC 8032 section 5.1.5).
 * @throws AlthingError `crypto.bad_key`
 */
export function signingKeyFromSeed(seed: Uint8Array): SigningKey {
	if (seed.length !== SEED_BYTES) {
		throw new AlthingError("crypto.bad_key", `An identity seed has ${SEED_BYTES} bytes, not ${seed.length}.`);
	}
	const der = Buffer.concat([PKCS8_PREFIX, seed]);
	const privateKey = createPrivateKey({ key: der, format: "der", type: "pkcs8" });
	der.fill(0);
	const spki = createPublicKey(privateKey).export({ format: "der", type: "spki" });
	return {
		peer: peerIdFromPublicKey(Uint8Array.from(spki.subarray(SPKI_PREFIX.length))),
		sign: (message) => new Uint8Array(sign(null, message, privateKey)),
	};
}

/**
 * Extracts the raw 32-byte Ed25519 public key from a peer ID.
 * @throws AlthingError `crypto.bad_peer_id` unless the ID is canonical and its key is not of small order
 */
export function publicKeyOf(peer: PeerId): Uint8Array {
	const key = soundKeyIn(peer);
	if (key === undefined) {
		throw new AlthingError(
			"crypto.bad_peer_id",
			"This is not an Ed25519 peer id; one looks like 12D3KooW... (52 characters).",
			{ peer: peer.slice(0, 64) },
		);
	}
	return key;
}

/**
 * The peer id of a raw 32-byte Ed25519 public key.
 * @throws AlthingError `crypto.bad_key` for a wrong length or a key of small order
 */
export function peerIdFromPublicKey(raw: Uint8Array): PeerId {
	if (raw.length !== PUBLIC_KEY_BYTES || isSmallOrder(raw)) {
		throw new AlthingError("crypto.bad_key", `Not a valid Ed25519 public key (${raw.length} bytes).`);
	}
	const bytes = new Uint8Array(PEER_ID_PREFIX.length + PUBLIC_KEY_BYTES);
	bytes.set(PEER_ID_PREFIX);
	bytes.set(raw, PEER_ID_PREFIX.length);
	return base58btc.baseEncode(bytes);
}

/** True for the canonical text of an Ed25519 peer id. */
export function isPeerId(text: string): boolean {
	// Only valid peer ids are cached.
	return verifyingKeys.has(text) || soundKeyIn(text) !== undefined;
}

/** True when `signature` is the Ed25519 signature of `message` by `peer`; false for anything malformed. */
export function verifySignature(peer: PeerId, message: Uint8Array, signature: Uint8Array): boolean {
	return verifySignatures(message, [peer], signature);
}

/**
 * Whether all signers signed the message.
 * @param signatures concatenated, 64 bytes per signer
 */
export function verifySignatures(
	message: Uint8Array,
	signers: readonly PeerId[],
	signatures: Uint8Array,
): boolean {
	if (signatures.length !== signers.length * SIGNATURE_BYTES) return false;
	const digest = hash("sha256", message, "binary");
	return signers.every((peer, i) =>
		isSignature(peer, message, digest, signatures.slice(i * SIGNATURE_BYTES, (i + 1) * SIGNATURE_BYTES)),
	);
}

function isSignature(peer: PeerId, message: Uint8Array, digest: string, signature: Uint8Array): boolean {
	verification.asked++;
	// The digest and the signature have fixed lengths, so the name is unambiguous.
	const name = digest + Buffer.from(signature).toString("latin1") + peer;
	if (verifiedSignatures.has(name)) return true;
	const key = verifyingKeyOf(peer);
	verification.computed++;
	if (key === undefined || !verifies(key, message, signature)) return false;
	if (verifiedSignatures.size >= REMEMBERED_SIGNATURES) verifiedSignatures.clear();
	verifiedSignatures.add(name);
	return true;
}

/**
 * Recently verified signatures, each with its digest and signer. The same vote arrives alone and then in many
 * certificates.
 */
const verifiedSignatures = new Set<string>();
const REMEMBERED_SIGNATURES = 16_384;

/** Counts this process's verification requests, and those that missed the cache. */
export const verification = { asked: 0, computed: 0 };

/** Verifies under a raw 32-byte key, bypassing the cache. Used by the self-test. */
export function satisfiesSignatureRule(
	publicKey: Uint8Array,
	message: Uint8Array,
	signature: Uint8Array,
): boolean {
	return !isSmallOrder(publicKey) && verifies(keyObjectOf(publicKey), message, signature);
}

function keyObjectOf(publicKey: Uint8Array): KeyObject {
	// OpenSSL imports a JWK several times as fast as DER.
	const x = Buffer.from(publicKey).toString("base64url");
	return createPublicKey({ key: { kty: "OKP", crv: "Ed25519", x }, format: "jwk" });
}

function verifies(key: KeyObject, message: Uint8Array, signature: Uint8Array): boolean {
	return !isSmallOrder(signature.subarray(0, PUBLIC_KEY_BYTES)) && verify(null, message, key, signature);
}

function verifyingKeyOf(peer: PeerId): KeyObject | undefined {
	const cached = verifyingKeys.get(peer);
	if (cached !== undefined) return cached;
	const raw = soundKeyIn(peer);
	if (raw === undefined) return undefined;
	const key = keyObjectOf(raw);
	verifyingKeys.set(peer, key);
	return key;
}

function soundKeyIn(text: string): Uint8Array | undefined {
	const key = peerIdBytes(text)?.slice(PEER_ID_PREFIX.length);
	return key === undefined || isSmallOrder(key) ? undefined : key;
}

function peerIdBytes(text: string): Uint8Array | undefined {
	// 38 bytes are at most 52 base58 digits; longer text is not worth decoding.
	if (typeof text !== "string" || text.length > 52) return undefined;
	let bytes: Uint8Array;
	try {
		bytes = base58btc.baseDecode(text);
	} catch {
		return undefined;
	}
	if (bytes.length !== PEER_ID_PREFIX.length + PUBLIC_KEY_BYTES) return undefined;
	if (!equalBytes(bytes.subarray(0, PEER_ID_PREFIX.length), PEER_ID_PREFIX)) return undefined;
	return base58btc.baseEncode(bytes) === text ? bytes : undefined;
}
