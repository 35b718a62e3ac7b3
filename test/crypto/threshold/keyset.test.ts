import { ed25519 } from "@noble/curves/ed25519.js";
import { describe, expect, it } from "vitest";
import { fromHex } from "#crypto/encoding/cbor.ts";
import {
	addScalars,
	multiplyScalars,
	randomScalar,
	type Scalar,
	scalarOf,
} from "#crypto/primitives/ristretto255.ts";
import { GROUPS, type Keyset, PURPOSES, publicKey, publicShare } from "#crypto/threshold/keyset.ts";

function keysetOf(coefficients: readonly Scalar[], holders: number): Keyset {
	const commitments = Object.fromEntries(
		PURPOSES.map((purpose) => [purpose, coefficients.map((c) => GROUPS[purpose].multiplyBase(c))]),
	) as unknown as Keyset["commitments"];
	return {
		epoch: 1,
		charterVersion: 1,
		threshold: coefficients.length,
		holders: Array.from({ length: holders }, (_, i) => `holder ${i + 1}`),
		commitments,
	};
}

describe("a keyset", () => {
	const coefficients = Array.from({ length: 4 }, randomScalar);
	const keyset = keysetOf(coefficients, 100);

	it.each(PURPOSES)("tells every holder's public share of %s", (purpose) => {
		for (const index of [1, 2, 3, 64, 100]) {
			const value = coefficients.reduceRight((sum, c) =>
				addScalars(multiplyScalars(sum, scalarOf(index)), c),
			);
			expect(publicShare(keyset, purpose, index)).toEqual(GROUPS[purpose].multiplyBase(value));
		}
		expect(publicKey(keyset, purpose)).toEqual(GROUPS[purpose].multiplyBase(coefficients[0] as Scalar));
	});

	it("has no share of index 0, which would be the secret, nor beyond its holders", () => {
		for (const index of [0, -1, 1.5, 101])
			expect(() => publicShare(keyset, "signing", index)).toThrow(RangeError);
	});
});

describe("an element of a peer", () => {
	const sound = ed25519.Point.BASE.multiply(5n);
	const ofOrderEight = ed25519.Point.fromHex(
		"26e8958fc2b227b045c3f489f2ef98f0d5dfac05d3c63339b13802886d53fc05",
	);

	it.each([
		["of small order", ofOrderEight.toBytes()],
		["with a part of small order", sound.add(ofOrderEight).toBytes()],
		["that is the neutral one", ed25519.Point.ZERO.toBytes()],
		["that is not canonical", fromHex(`ee${"ff".repeat(30)}7f`)],
		["that is too short", sound.toBytes().subarray(1)],
	])("is refused for signing: one %s", (_, bytes) => {
		expect(() => GROUPS.signing.decode(bytes)).toThrow(/not a valid group element/);
	});

	it.each([
		["that is the neutral one", new Uint8Array(32)],
		["that is negative", fromHex(`01${"00".repeat(31)}`)],
		["that is not canonical", fromHex(`f3${"ff".repeat(30)}7f`)],
	])("is refused for sealing and beacon: one %s", (_, bytes) => {
		expect(() => GROUPS.sealing.decode(bytes)).toThrow(/not a valid group element/);
	});

	it("is never a zero secret times the generator", () => {
		for (const purpose of PURPOSES) expect(() => GROUPS[purpose].multiplyBase(scalarOf(0))).toThrow(/zero/);
	});
});
