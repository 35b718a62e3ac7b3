import { ristretto255 } from "@noble/curves/ed25519.js";
import * as fc from "fast-check";
import { describe, expect, it, vi } from "vitest";
import { fromHex, toHex } from "#crypto/encoding/cbor.ts";
import { UNFUSED_CURVE25519_KERNEL } from "#crypto/kernels/curve25519Bytes.ts";
import { type Addend, decodeAddend, sumOfMultiples } from "#crypto/primitives/curve/elementSums.ts";
import {
	ELEMENT_BYTES,
	GENERATOR,
	hashToElement,
	IDENTITY,
	isElement,
	multiplyBase,
	ORDER,
	scalarOf,
} from "#crypto/primitives/ristretto255.ts";
import { sampleSize } from "#test/sampleSize.ts";

const elements = Array.from({ length: 40 }, (_, i) => hashToElement("test/sums", i));
const addends = elements.map((element) => decodeAddend(element) as Addend);
const scalar = fc.oneof(fc.bigInt(0n, ORDER - 1n), fc.bigInt(0n, 300n), fc.constantFrom(0n, 1n, ORDER - 1n));

describe("sums of multiples", () => {
	it("are those of another implementation", async () => {
		const points = elements.map((element) => ristretto255.Point.fromBytes(element));
		await fc.assert(
			fc.property(fc.array(scalar, { minLength: 1, maxLength: addends.length }), (scalars) => {
				const expected = scalars.reduce(
					(sum, factor, i) => sum.add((points[i] as (typeof points)[0]).multiplyUnsafe(factor)),
					ristretto255.Point.ZERO,
				);
				expect(toHex(sumOfMultiples(scalars, addends.slice(0, scalars.length)))).toBe(expected.toHex());
			}),
			{ numRuns: sampleSize(25) },
		);
	});

	it("are the same without fused multiply-add", async () => {
		vi.resetModules();
		vi.doMock("#crypto/primitives/curve/curve25519.ts", () => ({
			curveBuilds: () => [UNFUSED_CURVE25519_KERNEL],
		}));
		const unfused = await import("#crypto/primitives/curve/elementSums.ts");
		const decoded = elements.map((element) => unfused.decodeAddend(element) as Addend);
		expect(unfused.sumOfMultiples).not.toBe(sumOfMultiples);
		await fc.assert(
			fc.property(fc.array(scalar, { minLength: addends.length, maxLength: addends.length }), (scalars) => {
				expect(unfused.sumOfMultiples(scalars, decoded)).toEqual(sumOfMultiples(scalars, addends));
			}),
			{ numRuns: sampleSize(10) },
		);
	});

	it("may be neutral", () => {
		const [first] = addends as [Addend];
		expect(sumOfMultiples([], [])).toEqual(IDENTITY);
		expect(sumOfMultiples([0n], [first])).toEqual(IDENTITY);
		expect(sumOfMultiples([5n, ORDER - 5n], [first, first])).toEqual(IDENTITY);
		expect(sumOfMultiples([3n, 1n], [decodeAddend(IDENTITY) as Addend, first])).toEqual(elements[0]);
	});

	it("are right for many terms", () => {
		const many = Array.from({ length: 3000 }, (_, i) => BigInt(i) * 2n ** 240n + 7n);
		const base = decodeAddend(GENERATOR) as Addend;
		const total = many.reduce((sum, one) => sum + one) % ORDER;
		expect(
			sumOfMultiples(
				many,
				many.map(() => base),
			),
		).toEqual(multiplyBase(scalarOf(total)));
	});

	it("refuse scalars that are none, and lists that do not fit", () => {
		const [first] = addends as [Addend];
		expect(() => sumOfMultiples([ORDER], [first])).toThrow("below the group order");
		expect(() => sumOfMultiples([-1n], [first])).toThrow("below the group order");
		expect(() => sumOfMultiples([1n], [])).toThrow("differs from the number of elements");
	});

	it("take the same bytes for elements as libsodium", async () => {
		const random = fc.uint8Array({ minLength: ELEMENT_BYTES, maxLength: ELEMENT_BYTES });
		await fc.assert(
			fc.property(random, fc.boolean(), (bytes, likely) => {
				if (likely) {
					bytes[0] = (bytes[0] as number) & 0xfe;
					bytes[31] = (bytes[31] as number) & 0x7f;
				}
				expect(decodeAddend(bytes) !== undefined).toBe(isElement(bytes));
			}),
			{ numRuns: 300 },
		);
		// RFC 9496, appendix A.3: not canonical, odd, no square, and y = 0.
		for (const bad of [
			"00ffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff",
			"edffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
			"0100000000000000000000000000000000000000000000000000000000000000",
			"26948d35ca62e643e26a83177332e6b6afeb9d08e4268b650f1f5bbd8d81d371",
			"ecffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
		])
			expect(decodeAddend(fromHex(bad))).toBeUndefined();
		expect(decodeAddend(IDENTITY.slice(1))).toBeUndefined();
	});
});
