import { createPublicKey, hash, verify } from "node:crypto";
import { ED25519_TORSION_SUBGROUP, ed25519 } from "@noble/curves/ed25519.js";
import { bytesToNumberLE } from "@noble/curves/utils.js";
import { describe, expect, test } from "vitest";
import { combVerifier } from "../../../crypto/curve/combs.ts";
import { fusedCurve25519 } from "../../../crypto/curve/curve25519.ts";
import { publicKeyOf, signingKeyFromSeed, verifySignature } from "../../../crypto/identity.ts";
import { encodedInteger } from "../../../crypto/littleEndian.ts";
import { randomBytes } from "../../../crypto/random.ts";

const { Point } = ed25519;
const L = Point.Fn.ORDER;
const P = Point.Fp.ORDER;
const scalar = () => bytesToNumberLE(randomBytes(64)) % L;

/** OpenSSL's, which the comb's has to be. */
function verdict(key: Uint8Array, message: Uint8Array, signature: Uint8Array): boolean {
	const jwk = { kty: "OKP", crv: "Ed25519", x: Buffer.from(key).toString("base64url") };
	const expected = verify(null, message, createPublicKey({ key: jwk, format: "jwk" }), signature);
	expect(combVerifier(key)?.(message, signature) ?? false).toBe(expected);
	return expected;
}

/** Of the signature with S = nonce + k secret + excess, whatever is sent as the key and as R. */
function verdictOn(secret: bigint, key: Uint8Array, nonce: bigint, r: Uint8Array, excess = 0n): boolean {
	const message = randomBytes(16);
	const k = bytesToNumberLE(hash("sha512", Buffer.concat([r, key, message]), "buffer"));
	return verdict(key, message, Buffer.concat([r, encodedInteger(((nonce + k * secret) % L) + excess)]));
}

describe.runIf(fusedCurve25519() !== undefined)("combs give OpenSSL's verdict", () => {
	const small = ED25519_TORSION_SUBGROUP.map((hex) => Point.fromHex(hex));
	const [secret, nonce] = [scalar(), scalar()];
	const [a, r] = [Point.BASE.multiply(secret), Point.BASE.multiply(nonce)];

	test("on signatures, and on any bit of signature, key or message changed", () => {
		for (let bit = 0; bit < 8 * 100; bit++) {
			const key = signingKeyFromSeed(randomBytes(32));
			const message = randomBytes(4 + bit);
			const all = Buffer.concat([key.sign(message), publicKeyOf(key.peer), message]);
			const check = () => verdict(all.subarray(64, 96), all.subarray(96), all.subarray(0, 64));
			expect(check()).toBe(true);
			all[bit >> 3] = (all[bit >> 3] as number) ^ (1 << (bit & 7));
			expect(check()).toBe(false);
		}
	});

	test("where key and R have parts of small order, which cancel for some messages only", () => {
		const verdicts = small.flatMap((inKey) =>
			[...small, ...small, ...small].map((inR) =>
				verdictOn(secret, a.add(inKey).toBytes(), nonce, r.add(inR).toBytes()),
			),
		);
		expect(new Set(verdicts)).toEqual(new Set([true, false]));
	});

	test("where R is of small order, and the equation holds for one message in eight", () => {
		for (const inKey of small)
			for (const only of [...small, ...small])
				expect(verdictOn(secret, a.add(inKey).toBytes(), 0n, only.toBytes())).toBe(false);
	});

	test("on other encodings of S and of R", () => {
		for (let times = 0n; times < 15n; times++)
			expect(verdictOn(secret, a.toBytes(), nonce, r.toBytes(), times * L)).toBe(times === 0n);
		for (const neutral of [1n, P + 1n, 2n ** 255n + 1n, 2n ** 255n + P + 1n])
			expect(verdictOn(secret, a.toBytes(), 0n, encodedInteger(neutral))).toBe(false);
	});

	test("on zeros, and on keys at the ends of the field", () => {
		for (let y = 2n; y < 19n; y++) {
			for (const key of [y, P - y, P + y].map(encodedInteger)) {
				expect(combVerifier(key) !== undefined).toBe(ed25519.utils.isValidPublicKey(key, true));
				expect(verdict(key, new Uint8Array(), new Uint8Array(64))).toBe(false);
			}
		}
	});
});

test("a thread tells signers apart before it has combs and after", () => {
	const [one, other] = [signingKeyFromSeed(randomBytes(32)), signingKeyFromSeed(randomBytes(32))];
	for (let i = 0; i < 100; i++) {
		const message = randomBytes(32);
		expect(verifySignature(one.peer, message, one.sign(message))).toBe(true);
		expect(verifySignature(other.peer, message, one.sign(message))).toBe(false);
	}
});
