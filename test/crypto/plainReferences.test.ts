/** What is written for speed, against the plain way to compute the same. */
import { createHash } from "node:crypto";
import { expect, test } from "vitest";
import { decodeCanonical, encodeCanonical, equalBytes, equalWords } from "../../crypto/encoding/cbor.ts";
import { isReduced, packedSize, packedSum, unpackedSum } from "../../crypto/masking/ringPacking.ts";
import { hashFields } from "../../crypto/primitives/hash.ts";
import { agree, agreeWithEach, deriveKey } from "../../crypto/primitives/keyAgreement.ts";
import { randomBytes } from "../../crypto/primitives/random.ts";
import { linearCombination, multiplyByPublic } from "../../crypto/sharing/gf256.ts";

const refusal = (code: string) => expect.objectContaining({ code });

test.each([1, 3])("%i agreements at once are those of each key, and one bad key fails them", (count) => {
	const secret = Buffer.from(randomBytes(32)).fill(255, 31);
	const keys = Array.from({ length: count }, () => randomBytes(32));
	expect(agreeWithEach(secret, keys)).toEqual(keys.map((key) => agree(secret, key)));
	expect(secret[31]).toBe(255);
	const ofOrderFour = new Uint8Array(32).fill(1, 0, 1);
	expect(() => agreeWithEach(secret, [...keys, ofOrderFour])).toThrow(refusal("crypto.low_order"));
	expect(() => agreeWithEach(secret, [...keys, randomBytes(64)])).toThrow(refusal("crypto.bad_key"));
});

test("keys are derived up to the limits of their length and purpose, and refused beyond", () => {
	const secret = randomBytes(32);
	expect(deriveKey(secret, secret, randomBytes(1024), 8160)).toHaveLength(8160);
	expect(deriveKey(secret, secret, "Þing")).toEqual(deriveKey(secret, secret, Buffer.from("Þing")));
	expect(() => deriveKey(secret, secret, "", 8161)).toThrow(refusal("crypto.bad_length"));
	expect(() => deriveKey(secret, secret, randomBytes(1025))).toThrow(refusal("crypto.bad_length"));
});

test("fields are hashed with their type and length, short or long", () => {
	const long = (value: number) =>
		Buffer.from(BigInt.asUintN(64, BigInt(value)).toString(16).padStart(16, "0"), "hex");
	for (const text of ["", "plain", "é", "\ud800 𝔸", "x".repeat(600)])
		for (const number of [0, -1, 2 ** 32, 2 ** 53 - 1, 1 - 2 ** 53]) {
			const bytes = randomBytes(40);
			const plain = createHash("sha256");
			for (const [type, field] of [Buffer.from("d"), bytes, Buffer.from(text), long(number)].entries())
				plain.update(Uint8Array.of(type)).update(long(field.length)).update(field);
			expect(hashFields("d", bytes, text, number)).toEqual(new Uint8Array(plain.digest()));
		}
});

test("bytes differ wherever one of them does", () => {
	for (const bytes of [1, 64, 65].map(randomBytes)) {
		expect(equalBytes(bytes, bytes.slice())).toBe(true);
		for (const [i, byte] of bytes.entries()) expect(equalBytes(bytes, bytes.with(i, byte ^ 128))).toBe(false);
		expect(equalBytes(bytes, bytes.subarray(1))).toBe(false);
	}
	const words = Uint32Array.of(1, 2);
	expect([[1, 2], [1, 2 + 2 ** 31], [1]].map((other) => equalWords(words, Uint32Array.from(other)))).toEqual([
		true,
		false,
		false,
	]);
});

test("an encoding made during another one leaves it whole", () => {
	const value = {
		a: "first",
		get b() {
			return encodeCanonical("second");
		},
	};
	expect(decodeCanonical(encodeCanonical(value))).toEqual({ ...value });
});

test("rows over GF(256) are combined as element by element", () => {
	for (const factors of [1, 64, 255].map(randomBytes)) {
		const rows = randomBytes(16 * factors.length);
		const expected = Uint8Array.from({ length: 16 }, (_, i) =>
			factors.reduce((sum, factor, row) => sum ^ multiplyByPublic(rows[16 * row + i] as number, factor), 0),
		);
		expect(new Uint8Array(linearCombination(rows, factors).buffer)).toEqual(expected);
	}
	expect(() => linearCombination(randomBytes(16), randomBytes(2))).toThrow(RangeError);
});

function packedBitByBit(values: Uint32Array, bits: number): Buffer {
	const bytes = Buffer.alloc(packedSize(values.length, bits));
	for (let at = 0; at < values.length * bits; at++)
		bytes[at >> 3]! |= ((values[Math.floor(at / bits)]! >>> (at % bits)) & 1) << (at & 7);
	return bytes;
}

test.each([8, 13, 16, 24, 31, 32])("packed vectors of %i bits add up as their values do", (bits) => {
	for (const length of [1, 7, 16_384 + 5]) {
		const vector = () => new Uint32Array(randomBytes(4 * length).buffer);
		const [values, a, b] = [vector(), vector(), vector()];
		const expected = values.map((value, i) => (value + a[i]! + b[i]!) % 2 ** bits);
		const summands = { values, packed: [packedBitByBit(a, bits), packedBitByBit(b, bits)] };
		expect(unpackedSum(summands, bits, length).join()).toBe(expected.join());
		expect(packedBitByBit(expected, bits).equals(packedSum(summands, bits, length))).toBe(true);
		expect(() => packedSum(summands, bits, length + 1)).toThrow(refusal("crypto.bad_length"));
		expect(isReduced(expected, bits)).toBe(true);
		expect(isReduced(expected.with(-1, 2 ** bits), bits)).toBe(bits === 32);
	}
});
