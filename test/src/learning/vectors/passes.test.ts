import { describe, expect, test } from "vitest";
import { allFinite } from "#src/learning/finite.ts";
import { addTo, blend, descend } from "#src/learning/vectors/passes.ts";
import { randomParameters } from "../reference.ts";

/** Around the ends of vectors and of blocks. */
const LENGTHS = [1, 2, 3, 4, 5, 4095, 4096, 4097, 8195];

describe.each([
	["float32", Float32Array, 3.4e38],
	["float64", Float64Array, Number.MAX_VALUE],
] as const)("in %s", (_, Values, largest) => {
	test("one value that is not finite is found, and is not held against the next vector", () => {
		for (const length of LENGTHS) {
			const values = new Values(length).fill(-largest);
			for (const place of [0, length >> 1, length - 1])
				for (const value of [Number.NaN, Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY]) {
					expect(allFinite(values.with(place, value))).toBe(false);
					expect(allFinite(values.subarray(1))).toBe(true);
				}
		}
	});

	test("descent gives the bits of a plain loop", () => {
		for (const length of LENGTHS) {
			const parameters = randomParameters(length, 1, 1);
			const sum = new Values(length).map((_, i) => Math.cos(i));
			const expected = parameters.map((value, i) => value - 0.3 * sum[i]!);
			descend(parameters, sum, 0.3);
			expect(parameters).toEqual(expected);
		}
	});
});

test("a blend gives the bits of a plain loop, also in place, and leaves what lies behind it", () => {
	for (const length of LENGTHS) {
		const before = randomParameters(length + 1, 1, 1);
		const terms = new Float64Array(length).map((_, i) => Math.cos(i));
		const expected = before.map((value, i) => (i < length ? 0.9 * value + 0.3 * terms[i]! : value));
		blend(before, 0.9, before, 0.3, terms);
		expect(before).toEqual(expected);
	}
});

test("a sum gives the bits of a plain loop, and leaves what lies behind it", () => {
	for (const length of LENGTHS) {
		const terms = randomParameters(length, 1, 1);
		const sum = new Float64Array(length + 1).map((_, i) => Math.cos(i));
		const expected = sum.map((value, i) => value + (terms[i] ?? 0));
		addTo(sum.subarray(0, length), terms);
		expect(sum).toEqual(expected);
	}
});
