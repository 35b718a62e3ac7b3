import * as fc from "fast-check";
import { expect, test } from "vitest";
import { exp, log, log1p, log2, log10, pow } from "#src/statistics/elementary.ts";

const EDGES = [0, -0, 1, -1, 5e-324, 709.78, 709.79, -745, -746, Number.MAX_VALUE, Infinity, -Infinity, NaN];
const numbers = fc.oneof(
	fc.double(),
	fc.integer({ min: -8e8, max: 8e8 }).map((steps) => steps / 1e6),
	fc.integer({ min: -2e9, max: 2e9 }).map((steps) => steps / 1e9),
);

function expectNear(value: number, reference: number, tolerance: number): void {
	if (!Object.is(value, reference))
		expect(Math.abs(value - reference)).toBeLessThanOrEqual(
			Number.isFinite(reference) ? tolerance * Math.abs(reference) + 1e-307 : 0,
		);
}

test.each(Object.entries({ exp, log, log1p, log2, log10 }))(
	"%s agrees with the engine's",
	async (name, own) => {
		const agrees = (x: number) => expectNear(own(x), Math[name as "exp"](x), 3 * Number.EPSILON);
		await fc.assert(fc.property(numbers, agrees), {
			seed: 1,
			numRuns: 2000,
			examples: EDGES.map((x) => [x]),
		});
	},
);

test("pow agrees with the engine's", async () => {
	const exponents = fc.oneof(numbers, fc.integer({ min: -70, max: 70 }), fc.constant(0.5));
	const agrees = (base: number, exponent: number) => expectNear(pow(base, exponent), base ** exponent, 1e-12);
	const examples = EDGES.flatMap((base) => EDGES.map((exponent): [number, number] => [base, exponent]));
	await fc.assert(fc.property(numbers, exponents, agrees), { seed: 2, numRuns: 3000, examples });
});

test("logarithms and powers are exact where a grid or a comparison depends on it", () => {
	for (let n = -300; n <= 300; n++) expect([log10(Number(`1e${n}`)), log2(2 ** n)]).toEqual([n, n]);
	expect([pow(10, 22), pow(10, -3), pow(-3, 3), pow(49, 0.5)]).toEqual([1e22, 0.001, -27, 7]);
});
