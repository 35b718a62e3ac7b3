/** Key agreement: X25519 (RFC 7748) and HKDF-SHA256 (RFC 5869), both from node:crypto. */
import { createPrivateKey, createPublicKey, diffieHellman, hkdfSync, type KeyObject } from "node:crypto";
import { BoundedMap } from "../boundedMap.ts";
import { equalBytes, toHex } from "../encoding/cbor.ts";
import { AlthingError } from "../error.ts";
import { withKey } from "./cipherKey.ts";
import { sha256 } from "./hash.ts";
import { randomBytes } from "./random.ts";

export interface AgreementKey {
	/** 32 secret bytes. */
	readonly secret: Uint8Array;
	/** 32 bytes, the u coordinate. */
	readonly publicKey: Uint8Array;
}

const KEY_BYTES = 32;
/** The maximum `info` length that node:crypto accepts. */
const MAX_INFO_BYTES = 1024;
const ALL_ZERO = new Uint8Array(KEY_BYTES);
/** DER header of RFC 8410 for id-X25519. */
const PKCS8_PREFIX = Buffer.from("302e020100300506032b656e04220420", "hex");

/** A fresh X25519 key pair. `random` is the system CSPRNG unless a test or simulation passes its own. */
export function generateAgreementKey(random: (length: number) => Uint8Array = randomBytes): AgreementKey {
	const secret = random(KEY_BYTES);
	return { secret, publicKey: agreementPublicKey(secret) };
}

/**
 * The public key of a 32-byte X25519 secret.
 * @throws AlthingError `crypto.bad_key`
 */
export function agreementPublicKey(secret: Uint8Array): Uint8Array {
	const { x } = createPublicKey(privateKeyObject(secret)).export({ format: "jwk" });
	return new Uint8Array(Buffer.from(x as string, "base64url"));
}

/**
 * The 32-byte X25519 shared secret; derive keys from it with {@link deriveKey}, never use it raw.
 * @throws AlthingError `crypto.low_order` when the result is all zero, i.e. the other side
 *   chose a point that makes the secret predictable (RFC 7748 section 6.1); `crypto.bad_key`
 */
export function agree(secret: Uint8Array, publicKey: Uint8Array): Uint8Array {
	return agreeAs(privateKeyObject(secret), publicKey);
}

function agreeAs(own: KeyObject, publicKey: Uint8Array): Uint8Array {
	const other = publicKeyObject(publicKey);
	let shared: Uint8Array;
	try {
		shared = new Uint8Array(diffieHellman({ privateKey: own, publicKey: other }));
	} catch (cause) {
		// OpenSSL itself refuses the all-zero result.
		throw lowOrder(cause);
	}
	if (equalBytes(shared, ALL_ZERO)) throw lowOrder();
	return shared;
}

/**
 * Runs {@link agree} with each public key, in order.
 * @throws AlthingError `crypto.low_order` if any key is rejected; `crypto.bad_key`
 */
export function agreeWithEach(secret: Uint8Array, publicKeys: readonly Uint8Array[]): Uint8Array[] {
	const own = privateKeyObject(secret);
	return publicKeys.map((publicKey) => agreeAs(own, publicKey));
}

/**
 * The u coordinates of the points of order 1, 2, 4 and 8, in canonical and non-canonical form, with the high
 * bit cleared. They yield an all-zero result with every secret. The list is from the tests of libsodium and
 * curve25519-dalek.
 */
const LOW_ORDER = new Set([
	"0000000000000000000000000000000000000000000000000000000000000000",
	"0100000000000000000000000000000000000000000000000000000000000000",
	"e0eb7a7c3b41b8ae1656e3faf19fc46ada098deb9c32b1fd866205165f49b800",
	"5f9c95bca3508c24b1d0b1559c83ef5b04445cc4581c8e86d8224eddd09f1157",
	"ecffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
	"edffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
	"eeffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
]);
const LOW_ORDER_STARTS = new Set([...LOW_ORDER].map((u) => Number.parseInt(u.slice(0, 2), 16)));

/** Whether {@link agree} would reject this public key for every secret. */
export function isLowOrder(publicKey: Uint8Array): boolean {
	if (!LOW_ORDER_STARTS.has(publicKey[0] ?? 0)) return false;
	const u = new Uint8Array(publicKey);
	u[31] = (u[31] ?? 0) & 0x7f;
	return LOW_ORDER.has(toHex(u));
}

/**
 * HKDF-SHA256 extract and expand.
 * @param info purpose of the key (text is UTF-8), at most 1024 bytes: different purposes give independent keys
 * @param lengthBytes 1 to 8160, default 32
 * @throws AlthingError `crypto.bad_length`
 */
export function deriveKey(
	secret: Uint8Array,
	salt: Uint8Array,
	info: string | Uint8Array,
	lengthBytes: number = KEY_BYTES,
): Uint8Array {
	if (!Number.isInteger(lengthBytes) || lengthBytes < 1 || lengthBytes > 255 * KEY_BYTES)
		throw new AlthingError(
			"crypto.bad_length",
			`The HKDF output length must be 1 to 8160 bytes, not ${lengthBytes}.`,
		);
	if (Buffer.byteLength(info) > MAX_INFO_BYTES)
		throw new AlthingError(
			"crypto.bad_length",
			`The HKDF info string can have at most ${MAX_INFO_BYTES} bytes.`,
		);
	const derive = (key: Uint8Array) => new Uint8Array(hkdfSync("sha256", key, salt, info, lengthBytes));
	return secret.length === KEY_BYTES ? withKey(secret, derive) : derive(secret);
}

const CACHED_KEYS = 4096;
/** Parsed public keys. A session runs several key agreements with each neighbor's key. */
const publicKeyObjects = new BoundedMap<string, KeyObject>(CACHED_KEYS);
/** Parsed secrets, kept as long as their arrays. The digest detects an array that has been overwritten since. */
const privateKeyObjects = new WeakMap<Uint8Array, { readonly key: KeyObject; readonly digest: Uint8Array }>();

function publicKeyObject(raw: Uint8Array): KeyObject {
	if (raw.length !== KEY_BYTES) throw badKey(raw.length);
	return publicKeyObjects.getOrInsertComputed(toHex(raw), () => {
		// OpenSSL imports a JWK several times faster than DER.
		const x = Buffer.from(raw).toString("base64url");
		return createPublicKey({ key: { kty: "OKP", crv: "X25519", x }, format: "jwk" });
	});
}

function privateKeyObject(secret: Uint8Array): KeyObject {
	if (secret.length !== KEY_BYTES) throw badKey(secret.length);
	const known = privateKeyObjects.get(secret);
	const digest = sha256(secret);
	if (known !== undefined && equalBytes(known.digest, digest)) return known.key;
	const der = Buffer.concat([PKCS8_PREFIX, secret]);
	const key = createPrivateKey({ key: der, format: "der", type: "pkcs8" });
	der.fill(0);
	privateKeyObjects.set(secret, { key, digest });
	return key;
}

function badKey(length: number): AlthingError {
	return new AlthingError("crypto.bad_key", `An X25519 key has ${KEY_BYTES} bytes, not ${length}.`);
}

function lowOrder(cause?: unknown): AlthingError {
	return new AlthingError(
		"crypto.low_order",
		"The peer's X25519 key has low order and produces an all-zero shared secret.",
		{},
		{ cause },
	);
}
