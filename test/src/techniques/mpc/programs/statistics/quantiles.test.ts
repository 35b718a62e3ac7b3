import { describe, expect, it } from "vitest";
import { quantiles } from "#src/techniques/mpc/programs/statistics/quantiles.ts";
import { peopleRecords, population } from "#test/src/techniques/queries/recordsForTests.ts";
import { runProgram } from "../clearProgram.ts";

const people = population(501);
const sites = [people.slice(0, 50), people.slice(50, 60), people.slice(60)].map((some) =>
	peopleRecords(some),
);
const sorted = people.map(({ income }) => income).sort((a, b) => a - b);
const question = { column: "income", bounds: [0, 10_000] };
const resolution = 10_000 / 4096;

interface Answer {
	readonly quantiles: readonly { readonly fraction: number; readonly value: number | null }[];
}

describe("quantiles on shares", () => {
	it("are the values at the fractions' ranks, to the grid", { tags: "slow" }, () => {
		const fractions = [0.02, 0.1, 0.25, 0.5, 0.8, 0.98];
		const { result, rounds } = runProgram(quantiles, { ...question, fractions }, sites);
		for (const { fraction, value } of (result as Answer).quantiles) {
			const exact = sorted[Math.ceil(fraction * sorted.length) - 1]!;
			expect(Math.abs(value! - exact)).toBeLessThanOrEqual(resolution / 2);
		}
		expect(rounds).toBe(11);
	});

	it("stay hidden where too few records lie on one side", { tags: "slow" }, () => {
		const fractions = [0.01, 0.02, 0.98, 0.99];
		const { result } = runProgram(quantiles, { ...question, fractions }, sites);
		expect((result as Answer).quantiles.map(({ value }) => value !== null)).toEqual([
			false,
			true,
			true,
			false,
		]);
		const where = [{ column: "age", between: [200, 300] }];
		expect(runProgram(quantiles, { ...question, fractions: [0.5], where }, sites).result).toMatchObject({
			quantiles: [{ value: null }],
		});
	});

	it("come from noised counts where the job has a promise", () => {
		const { result } = runProgram(quantiles, question, sites, undefined, 1);
		for (const { fraction, value } of (result as Answer).quantiles)
			expect(Math.abs(value! - sorted[Math.ceil(fraction * sorted.length) - 1]!)).toBeLessThan(30);
	});
});
