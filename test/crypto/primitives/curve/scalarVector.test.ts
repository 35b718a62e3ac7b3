import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { encodedInteger } from "#crypto/encoding/littleEndian.ts";
import { inverse, ScalarVector } from "#crypto/primitives/curve/scalarVector.ts";
import { ORDER } from "#crypto/primitives/ristretto255.ts";

const mod = (value: bigint) => ((value % ORDER) + ORDER) % ORDER;
const { of } = ScalarVector;

/** Values that carry or borrow through whole words, in the plain form and in Montgomery's. */
const EDGES = [
	0n,
	1n,
	2n,
	...[32n, 64n, 96n, 128n, 192n, 224n, 252n].flatMap((bits) => [2n ** bits - 1n, 2n ** bits]),
]
	.flatMap((value) => [value, -value, value * 2n ** 256n, value * inverse(2n ** 256n)])
	.map(mod);
const scalar = fc.oneof(fc.bigInt(0n, ORDER - 1n), fc.constantFrom(...EDGES));
const anyInteger = fc.oneof(scalar, fc.bigInt(-(2n ** 520n), 2n ** 520n));

describe("vectors of scalars", () => {
	it("add and multiply every pair of edge values as bigints do", () => {
		const edges = of(EDGES);
		for (const other of EDGES) {
			const same = of(EDGES.map(() => other));
			expect(edges.plus(same).integers()).toEqual(EDGES.map((edge) => mod(edge + other)));
			expect(edges.times(other).integers()).toEqual(EDGES.map((edge) => mod(edge * other)));
			expect(edges.innerProduct(same)).toBe(mod(EDGES.reduce((sum, edge) => sum + edge * other, 0n)));
		}
	});

	it("compute what bigints do", async () => {
		await fc.assert(
			fc.property(fc.array(fc.tuple(anyInteger, anyInteger)), anyInteger, (pairs, factor) => {
				const [left, right] = [of(pairs.map(([a]) => a)), of(pairs.map(([, b]) => b))];
				expect(left.plus(right, factor).integers()).toEqual(pairs.map(([a, b]) => mod(a + factor * b)));
				expect(left.times(right).integers()).toEqual(pairs.map(([a, b]) => mod(a * b)));
				expect(left.innerProduct(right)).toBe(mod(pairs.reduce((sum, [a, b]) => sum + a * b, 0n)));
				const powers = ScalarVector.powers(factor, pairs.length);
				expect(powers.integers()).toEqual(pairs.map((_, i) => mod(factor ** BigInt(i))));
			}),
		);
	});

	it("have inverses, unless an entry is zero", async () => {
		await fc.assert(
			fc.property(fc.array(scalar.filter((value) => value !== 0n)), (values) => {
				const inverses = of(values).inverses().integers();
				expect(values.map((value, i) => mod(value * inverses[i]!))).toEqual(values.map(() => 1n));
				expect(values.map(inverse)).toEqual(inverses);
			}),
		);
		expect(() => of([1n, ORDER, 2n]).inverses()).toThrow("Zero has no inverse");
		expect(() => inverse(-ORDER)).toThrow("Zero has no inverse");
	});

	it("reduce integers of 64 bytes", async () => {
		const half = fc.oneof(fc.bigInt(0n, 2n ** 256n - 1n), fc.constantFrom(0n, ORDER, 2n ** 256n - 1n));
		await fc.assert(
			fc.property(fc.array(fc.tuple(half, half)), (wide) => {
				const reduced = ScalarVector.ofWide(Buffer.concat(wide.flat().map(encodedInteger)));
				expect(reduced.integers()).toEqual(wide.map(([low, high]) => mod(low + (high << 256n))));
			}),
		);
		expect(() => ScalarVector.ofWide(new Uint8Array(96))).toThrow("64 bytes");
	});

	it("apply a sparse linear map", async () => {
		const term = fc.record({
			to: fc.nat(2),
			from: fc.nat(EDGES.length - 1),
			factor: fc.oneof(anyInteger, fc.constant(1n)),
		});
		await fc.assert(
			fc.property(fc.array(term), (terms) => {
				const expected = [0n, 0n, 0n];
				for (const { to, from, factor } of terms) expected[to]! += factor * EDGES[from]!;
				expect(of(EDGES).mapped(terms, 3).integers()).toEqual(expected.map(mod));
			}),
		);
		for (const outside of [{ to: 3 }, { to: -1 }, { from: 1 }, { from: -1 }])
			expect(() => of([5n]).mapped([{ to: 0, from: 0, factor: 1n, ...outside }], 3)).toThrow(
				"does not exist",
			);
	});

	it("repeat shorter factors, and refuse other lengths", () => {
		const vector = of([1n, 2n, 3n]).padded(4);
		expect(vector.times(of([10n, 100n])).integers()).toEqual([10n, 200n, 30n, 0n]);
		for (const other of [0, 3, 8].map(ScalarVector.zeros)) {
			expect(() => vector.times(other)).toThrow("do not match");
			expect(() => vector.plus(other)).toThrow("do not match");
			expect(() => vector.innerProduct(other)).toThrow("do not match");
		}
	});

	it("may be longer than the kernel's first memory", () => {
		const ones = ScalarVector.powers(1n, 40_000);
		expect(ones.innerProduct(ones.times(3n))).toBe(120_000n);
	});
});
