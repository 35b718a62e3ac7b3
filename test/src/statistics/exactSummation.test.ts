import * as fc from "fast-check";
import { expect, test } from "vitest";
import { addTerm, emptyLayers, roundedSums } from "#src/statistics/exactSummation.ts";

function sumOf(terms: readonly number[]): number {
	const layers = emptyLayers(1);
	for (const term of terms) addTerm(layers, 0, term);
	return roundedSums(layers)[0]!;
}

test("an exact sum is the rounded sum of big integers, in any order", async () => {
	const digits = fc.oneof(fc.maxSafeInteger(), fc.constantFrom(-1, 1));
	const term = fc.tuple(digits, fc.nat(200)).map(([value, shift]) => BigInt(value) << BigInt(shift));
	const property = fc.property(fc.array(term, { maxLength: 30 }), (terms) => {
		const expected = Number(terms.reduce((sum, one) => sum + one, 0n));
		expect([sumOf(terms.map(Number)), sumOf(terms.map(Number).reverse())]).toEqual([expected, expected]);
	});
	await fc.assert(property, { seed: 1, numRuns: 1000 });
});

test("a tiny term breaks a tie", () => {
	expect([1e-40, 0, -1e-40].map((tiny) => sumOf([2 ** 53, 1, tiny]) - 2 ** 53)).toEqual([2, 0, 0]);
});

test("a term that is not finite is not lost", () => {
	expect(sumOf([1, Number.NaN, 1])).toBeNaN();
	expect(sumOf([1, 1e-30, 1e-60, Number.POSITIVE_INFINITY, 1])).toBe(Number.POSITIVE_INFINITY);
});
