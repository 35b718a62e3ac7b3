/** The acceptance rule at the top of crypto/primitives/identity.ts, on the signatures that libraries disagree about. */
import { execFileSync } from "node:child_process";
import { hash } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { ED25519_TORSION_SUBGROUP, ed25519 } from "@noble/curves/ed25519.js";
import { bytesToNumberLE } from "@noble/curves/utils.js";
import sodium from "libsodium-wrappers-sumo";
import { base58btc } from "multiformats/bases/base58";
import { describe, expect, test } from "vitest";
import { fromHex, toHex } from "#crypto/encoding/cbor.ts";
import { encodedInteger } from "#crypto/encoding/littleEndian.ts";
import { verifySignature } from "#crypto/primitives/identity.ts";
import { hasPython } from "../../src/audit/bothVerifiers.ts";

await sodium.ready;

type Case = readonly [key: Uint8Array, message: Uint8Array, signature: Uint8Array];

const { Point } = ed25519;
const L = Point.Fn.ORDER;
const P = Point.Fp.ORDER;

function vectors<T>(path: string): T[] {
	return JSON.parse(readFileSync(join(import.meta.dirname, "../../vectors", path), "utf8"));
}

function isAccepted([key, message, signature]: Case): boolean {
	const peer = base58btc.baseEncode(Buffer.concat([fromHex("002408011220"), key]));
	return verifySignature(peer, message, signature);
}

function challenge(r: Uint8Array, key: Uint8Array, message: Uint8Array): bigint {
	return bytesToNumberLE(hash("sha512", Buffer.concat([r, key, message]), "buffer")) % L;
}

/** Conditions 1 and 4 of the rule, without the others. */
function satisfiesEquation([key, message, signature]: Case): boolean {
	const r = signature.subarray(0, 32);
	const product = Point.fromBytes(key, true).multiplyUnsafe(challenge(r, key, message));
	return (
		Point.BASE.multiplyUnsafe(bytesToNumberLE(signature.subarray(32)) % L)
			.subtract(product)
			.toHex() === toHex(r)
	);
}

const placesOf = (verdicts: readonly boolean[]) => verdicts.flatMap((isValid, i) => (isValid ? [i] : []));

const speccheck = vectors<Record<"pub_key" | "message" | "signature", string>>(
	"ed25519-speccheck/cases.json",
).map((one): Case => [fromHex(one.pub_key), fromHex(one.message), fromHex(one.signature)]);
const wycheproof = vectors<Record<"pk" | "msg" | "sig" | "result", string>>("wycheproof/ed25519.json");
const wycheproofCases = wycheproof.map(({ pk, msg, sig }): Case => [fromHex(pk), fromHex(msg), fromHex(sig)]);

const small = ED25519_TORSION_SUBGROUP.map((hex) => Point.fromHex(hex));
const [secret, nonce] = [L / 3n, L / 7n];
const [a, r] = [Point.BASE.multiply(secret), Point.BASE.multiply(nonce)];
let messages = 0n;

/** A signature of a new message with S = nonce + k secret + excess, whatever is sent as the key and as R. */
function signed(key: Uint8Array, sentR: Uint8Array, usedNonce: bigint, excess = 0n): Case {
	const message = encodedInteger(messages++);
	const s = ((usedNonce + challenge(sentR, key, message) * secret) % L) + excess;
	return [key, message, Buffer.concat([sentR, encodedInteger(s)])];
}

const mixedOrder = small.flatMap((inKey) =>
	small.map((inR) => signed(a.add(inKey).toBytes(), r.add(inR).toBytes(), nonce)),
);
const smallR = small.flatMap((inKey) =>
	small.map((only) => signed(a.add(inKey).toBytes(), only.toBytes(), 0n)),
);
const largeS = Array.from({ length: 15 }, (_, times) =>
	signed(a.toBytes(), r.toBytes(), nonce, BigInt(times) * L),
);
const otherNeutrals = [P + 1n, 2n ** 255n + 1n, 2n ** 255n + P + 1n].map((neutral) =>
	signed(a.toBytes(), encodedInteger(neutral), 0n),
);
const fieldEnds = Array.from({ length: 19 }, (_, y) => BigInt(y))
	.flatMap((y) => [y, P - y, P + y])
	.map(
		(y): Case => [
			encodedInteger(y),
			new Uint8Array(),
			Buffer.concat([Point.BASE.toBytes(), encodedInteger(1n)]),
		],
	);
const all = [speccheck, wycheproofCases, mixedOrder, smallR, largeS, otherNeutrals, fieldEnds].flat();

describe("a node", () => {
	// Spec: SIG-1
	test("accepts only case 6 of ed25519-speccheck", () => {
		// The published verdicts of verifiers that check the equation alone.
		expect(placesOf(speccheck.map(satisfiesEquation))).toEqual([1, 3, 5, 6, 9, 10, 14]);
		expect(placesOf(speccheck.map(isAccepted))).toEqual([6]);
	});

	// Spec: SIG-1
	test("gives the verdicts of Wycheproof", () => {
		expect(wycheproof).toHaveLength(151);
		expect(wycheproofCases.map(isAccepted)).toEqual(wycheproof.map(({ result }) => result === "valid"));
	});

	// Spec: SIG-1
	test("accepts A and R of mixed order exactly where the equation holds without the cofactor", () => {
		const expected = mixedOrder.map(satisfiesEquation);
		expect(new Set(expected)).toEqual(new Set([true, false]));
		expect(mixedOrder.map(isAccepted)).toEqual(expected);
	});

	// Spec: SIG-1
	test("refuses an R of small order in any encoding, even where the equation holds", () => {
		expect(smallR.some(satisfiesEquation)).toBe(true);
		expect(placesOf([...smallR, ...otherNeutrals].map(isAccepted))).toEqual([]);
	});

	// Spec: SIG-1
	test("accepts S only below l", () => {
		expect(placesOf(largeS.map(isAccepted))).toEqual([0]);
	});

	test("refuses a forgery under keys at the ends of the field, on the curve or not", () => {
		expect(placesOf(fieldEnds.map(isAccepted))).toEqual([]);
	});
});

test("libsodium gives a node's verdict on every case", () => {
	const verdicts = all.map(
		([key, message, signature]) =>
			signature.length === 64 && sodium.crypto_sign_verify_detached(signature, message, key),
	);
	expect(verdicts).toEqual(all.map(isAccepted));
});

test.runIf(hasPython)(
	"the auditor's Python verifier gives a node's verdict on every case",
	{ tags: "python" },
	() => {
		const input = JSON.stringify(all.map((one) => one.map(toHex)));
		const output = execFileSync("python3", ["-ISB", join(import.meta.dirname, "signatureVerdicts.py")], {
			input,
		});
		expect(JSON.parse(output.toString())).toEqual(all.map(isAccepted));
	},
);
