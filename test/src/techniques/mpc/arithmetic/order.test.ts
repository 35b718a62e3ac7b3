import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { marked, ranks } from "#src/techniques/mpc/arithmetic/order.ts";
import { prefixProducts, prefixSums } from "#src/techniques/mpc/arithmetic/prefixes.ts";
import { SIGMOID_RANGE, sigmoid, WIDE_RANGE, wideSigmoid } from "#src/techniques/mpc/arithmetic/sigmoid.ts";
import { sampleSize } from "#test/sampleSize.ts";
import { run } from "./running.ts";

const byValue = (a: bigint, b: bigint) => (a < b ? -1 : a > b ? 1 : 0);

/** Groups of numbers, many of them equal. */
const groups = fc.integer({ min: 1, max: 9 }).chain((n) =>
	fc.tuple(
		fc.constant(n),
		fc.array(
			fc.array(fc.oneof(fc.constantFrom(-128n, 0n, 127n), fc.bigInt(-128n, 127n)), {
				minLength: n,
				maxLength: n,
			}),
			{
				minLength: 1,
				maxLength: 3,
			},
		),
	),
);
const range = { least: -128n, largest: 127n };

describe("order", () => {
	it("ranks the numbers of each group", async () => {
		await fc.assert(
			fc.property(groups, fc.nat(), ([n, rows], seed) => {
				const given = [{ values: rows.flat(), range }];
				const placed = run(given, (x) => ranks(x, n), seed).result;
				for (const [group, row] of rows.entries()) {
					const inOrder: bigint[] = [];
					for (const [i, value] of row.entries()) inOrder[Number(placed[group * n + i])] = value;
					expect(inOrder).toEqual(row.toSorted(byValue));
				}
			}),
			{ numRuns: sampleSize(40) },
		);
	});

	it("takes as many rounds for fifty numbers as for five", () => {
		const rounds = (n: number) =>
			run([{ values: new Array<bigint>(n).fill(0n), range }], (x) => ranks(x, n)).rounds;
		expect(rounds(50)).toBeLessThanOrEqual(rounds(5) + 1);
	});

	it("marks the place of a small number", () => {
		for (const n of [1, 2, 5, 16, 17, 40]) {
			const values = Array.from({ length: n }, (_, i) => BigInt(i));
			const { result } = run([{ values, range: { least: 0n, largest: BigInt(n - 1) } }], (x) => marked(x, n));
			expect(result).toEqual(values.flatMap((value) => values.map((place) => (place === value ? 1n : 0n))));
		}
	});
});

describe("functions", () => {
	it("multiply each number with all before it", async () => {
		await fc.assert(
			fc.property(fc.integer({ min: 1, max: 20 }), fc.nat(), (n, seed) => {
				const values = Array.from({ length: 2 * n }, (_, i) => BigInt(2 ** 20 - ((i * 7919) % 2 ** 17)));
				const given = { values, range: { least: 0n, largest: 2n ** 20n }, fraction: 20 };
				const { numbers, rounds } = run([given], (x) => prefixProducts(x, n), seed);
				expect(rounds).toBe(Math.ceil(Math.log2(n)));
				for (const start of [0, n]) {
					let product = 1;
					for (let i = start; i < start + n; i++) {
						product *= Number(values[i]) / 2 ** 20;
						expect(Math.abs(numbers[i]! - product)).toBeLessThan(n * 2 ** -20);
					}
				}
			}),
		);
	});

	it("add to each number all before it, at no cost", () => {
		const values = Array.from({ length: 26 }, (_, i) => BigInt(((i * 37) % 11) - 5));
		const { result, openings } = run([{ values, range: { least: -5n, largest: 5n } }], (x) =>
			prefixSums(x, 13),
		);
		expect(openings).toBe(0);
		for (const [place, sum] of result.entries()) {
			const row = values.slice(place < 13 ? 0 : 13, place + 1);
			expect(sum).toBe(row.reduce((so, value) => so + value, 0n));
		}
	});

	it("follow the sigmoid between -8 and 8 within 0.115, in two rounds", () => {
		const values = Array.from({ length: 161 }, (_, i) => (BigInt(i - 80) * 2n ** 20n) / 10n);
		const most = BigInt(SIGMOID_RANGE) * 2n ** 20n;
		const { numbers, rounds, openings } = run(
			[{ values, range: { least: -most, largest: most }, fraction: 20 }],
			sigmoid,
		);
		expect({ rounds, openings }).toEqual({ rounds: 2, openings: 2 * values.length });
		for (const [i, value] of numbers.entries()) {
			const z = (i - 80) / 10;
			expect(Math.abs(value - 1 / (1 + Math.exp(-z)))).toBeLessThan(0.115);
			expect(value).toBeCloseTo(0.5 + 0.15012 * z - 0.001593 * z ** 3, 3);
		}
	});

	it("follow the sigmoid between -256 and 256 within 0.011", () => {
		const scores = Array.from(
			{ length: 301 },
			(_, i) => Math.sign(i - 150) * 256 ** (Math.abs(i - 150) / 150),
		);
		const values = scores.map((score) => BigInt(Math.round(score * 2 ** 18)));
		const most = BigInt(WIDE_RANGE) * 2n ** 18n;
		const { numbers, rounds, openings } = run(
			[{ values, range: { least: -most, largest: most }, fraction: 18 }],
			wideSigmoid,
		);
		expect({ rounds, openings }).toEqual({ rounds: 15, openings: 15 * values.length });
		for (const [i, value] of numbers.entries())
			expect(Math.abs(value - 1 / (1 + Math.exp(-scores[i]!)))).toBeLessThan(0.011);
	});
});
