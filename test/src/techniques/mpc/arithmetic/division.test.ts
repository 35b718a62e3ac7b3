import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { overRoots, quotient } from "#src/techniques/mpc/arithmetic/division.ts";
import { Numbers } from "#src/techniques/mpc/arithmetic/numbers.ts";
import { sampleSize } from "#test/sampleSize.ts";
import { run } from "./running.ts";

/** Whole numbers from 0 to below 2^bits, of every size alike, and the edges. */
function sizes(bits: number) {
	const ofSize = fc
		.integer({ min: 0, max: bits })
		.chain((size) =>
			fc.bigInt({ min: size === 0 ? 0n : 2n ** BigInt(size - 1), max: 2n ** BigInt(size) - 1n }),
		);
	return fc
		.array(ofSize, { minLength: 1, maxLength: 4 })
		.map((values) => [0n, 1n, 2n ** BigInt(bits) - 1n, ...values]);
}

describe("division", () => {
	it("gives quotients of any size, and 0 for what is divided by 0", async () => {
		await fc.assert(
			fc.property(
				fc.integer({ min: 1, max: 30 }).chain((bits) => fc.tuple(fc.constant(bits), sizes(bits))),
				fc.integer({ min: 1, max: 23 }),
				fc.double({ min: -1, max: 1, noNaN: true }),
				fc.nat(),
				([bits, divisors], fraction, share, seed) => {
					// Sums of values in [-1, 1] with 16 bits behind the point, over their numbers.
					const sums = divisors.map((count) => BigInt(Math.round(Number(count) * 2 ** 16 * share)));
					const most = 2n ** BigInt(bits + 16);
					const { numbers } = run(
						[
							{ values: sums, range: { least: -most, largest: most }, fraction: 16 },
							{ values: divisors, range: { least: 0n, largest: 2n ** BigInt(bits) - 1n } },
						],
						(a, b) => quotient(a, b, fraction, 1),
						seed,
					);
					for (const [i, value] of numbers.entries()) {
						const exact = divisors[i] === 0n ? 0 : Number(sums[i]) / 2 ** 16 / Number(divisors[i]);
						expect(Math.abs(value - exact)).toBeLessThan(2 * 2 ** -fraction);
					}
				},
			),
			{ numRuns: sampleSize(8) },
		);
	});

	it("divides by roots as correlations need it", { tags: "slow" }, async () => {
		await fc.assert(
			fc.property(
				fc.integer({ min: 1, max: 61 }).chain((bits) => fc.tuple(fc.constant(bits), sizes(bits))),
				fc.integer({ min: 8, max: 24 }),
				fc.double({ min: -1, max: 1, noNaN: true }),
				fc.nat(),
				([bits, squares], fraction, share, seed) => {
					const others = squares.toReversed();
					const range = { least: 0n, largest: 2n ** BigInt(bits) - 1n };
					const products = squares.map((a, i) =>
						BigInt(Math.trunc(share * Math.sqrt(Number(a)) * Math.sqrt(Number(others[i]!)) * (1 - 2 ** -50))),
					);
					const { numbers } = run(
						[
							{ values: products, range: { least: -range.largest, largest: range.largest } },
							{ values: squares, range },
							{ values: others, range },
						],
						(c, a, b) => {
							const places = squares.map((_, i) => i);
							const others = places.map((place) => place + squares.length);
							return overRoots(c, Numbers.join([a, b]), [places, others], fraction);
						},
						seed,
					);
					for (const [i, value] of numbers.entries()) {
						const roots = Math.sqrt(Number(squares[i])) * Math.sqrt(Number(others[i]));
						const exact = roots === 0 ? 0 : Number(products[i]) / roots;
						expect(Math.abs(value - exact)).toBeLessThan(2 * 2 ** -fraction);
					}
				},
			),
			{ numRuns: sampleSize(8) },
		);
	});
});
