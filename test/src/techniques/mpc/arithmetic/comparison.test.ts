import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import {
	isAtLeast,
	isEqual,
	isLess,
	isNegative,
	isZero,
	nearest,
} from "#src/techniques/mpc/arithmetic/comparison.ts";
import { Numbers } from "#src/techniques/mpc/arithmetic/numbers.ts";
import { run } from "./running.ts";

/** A range of so many bits with its sign, and numbers from all over it, its ends and what is about 0 above all. */
function numbersOf(bits: number) {
	const least = -(2n ** BigInt(bits - 1));
	const largest = -least - 1n;
	const edges = [least, least + 1n, -2n, -1n, 0n, 1n, 2n, largest - 1n, largest].filter(
		(value) => value >= least && value <= largest,
	);
	const value = fc.oneof(fc.constantFrom(...edges), fc.bigInt({ min: least, max: largest }));
	return fc
		.array(value, { minLength: 1, maxLength: 8 })
		.map((values) => ({ values: [...edges, ...values], range: { least, largest } }));
}

/** The same numbers, there after some rounds. */
function afterRounds(rounds: number, x: Numbers): Numbers {
	let later = x;
	for (let round = 0; round < rounds; round++) {
		const opened = x.circuit.open(x.circuit.subtract(later.vector, later.vector));
		later = new Numbers(x.circuit, x.circuit.add(later.vector, opened), x.fraction, x.range);
	}
	return later;
}

const anyRange = fc.integer({ min: 1, max: 64 }).chain((bits) => fc.tuple(numbersOf(bits), fc.nat()));

describe("comparisons", () => {
	it("tell the sign of every number of any range", async () => {
		await fc.assert(
			fc.property(anyRange, ([given, seed]) => {
				expect(run([given], isNegative, seed).result).toEqual(given.values.map((x) => (x < 0n ? 1n : 0n)));
			}),
		);
	});

	it("compare a number with several thresholds at once", { tags: "slow" }, async () => {
		await fc.assert(
			fc.property(
				numbersOf(24),
				fc.array(fc.integer({ min: -(2 ** 24), max: 2 ** 24 }), { minLength: 1, maxLength: 5 }),
				fc.nat(),
				(given, drawn, seed) => {
					const thresholds = drawn.map(BigInt);
					expect(run([given], (x) => isAtLeast(x, thresholds), seed).result).toEqual(
						given.values.flatMap((x) => thresholds.map((threshold) => (x >= threshold ? 1n : 0n))),
					);
				},
			),
		);
	});

	it("round to the nearest number, the same for the same number", async () => {
		const lossy = fc
			.integer({ min: 2, max: 64 })
			.chain((bits) => fc.tuple(numbersOf(bits), fc.integer({ min: 1, max: bits - 1 }), fc.nat()));
		await fc.assert(
			fc.property(lossy, ([given, lost, seed]) => {
				const exact = given.values.map((x) => (x + 2n ** BigInt(lost - 1)) >> BigInt(lost));
				expect(run([{ ...given, fraction: lost }], (x) => nearest(x, 0), seed).result).toEqual(exact);
			}),
		);
	});

	it("tell 0 from every other number of any range", async () => {
		await fc.assert(
			fc.property(anyRange, ([given, seed]) => {
				expect(run([given], isZero, seed).result).toEqual(given.values.map((x) => (x === 0n ? 1n : 0n)));
			}),
		);
	});

	it("compare two numbers", { tags: "slow" }, async () => {
		const small = numbersOf(20);
		await fc.assert(
			fc.property(small, fc.nat(), ({ values, range }, seed) => {
				const a = { values, range };
				const b = { values: values.toReversed(), range };
				const pairs = values.map((value, i) => [value, b.values[i]!] as const);
				expect(run([a, b], isLess, seed).result).toEqual(pairs.map(([x, y]) => (x < y ? 1n : 0n)));
				expect(run([a, b], isEqual, seed).result).toEqual(pairs.map(([x, y]) => (x === y ? 1n : 0n)));
			}),
		);
	});

	it("take the rounds and openings that they state", () => {
		const costs = (operation: typeof isZero, bits: number) => {
			const least = -(2n ** BigInt(bits - 1));
			const given = [{ values: [0n], range: { least, largest: -least - 1n } }];
			// What needs no data is done at the start: random bits, and products of them.
			const late = run(given, (x) => operation(afterRounds(5, x)));
			return [late.rounds - 5, run(given, operation).openings];
		};
		expect([5, 13, 34, 64].map((bits) => costs(isNegative, bits))).toEqual([
			[1, 16],
			[2, 45],
			[3, 123],
			[4, 228],
		]);
		expect([4, 15, 64].map((bits) => costs(isZero, bits))).toEqual([
			[1, 16],
			[2, 32],
			[3, 81],
		]);
	});

	it("refuse numbers that have no room", () => {
		const given = { values: [0n], range: { least: -(2n ** 63n) - 1n, largest: 0n } };
		for (const operation of [isNegative, isZero])
			expect(() => run([given], operation)).toThrow(
				expect.objectContaining({ code: "mpc.number_too_large" }),
			);
	});
});
