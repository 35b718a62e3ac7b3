import { describe, expect, it } from "vitest";
import { privateQuantile } from "#src/privacy/mechanisms/privateQuantile.ts";
import { RandomWords } from "#src/privacy/samplers/randomWords.ts";
import { upperGamma } from "#src/statistics/gamma.ts";
import { FALSE_ALARM_RATE } from "../goodnessOfFit.ts";
import { seededWordsForTests } from "../seededWordsForTests.ts";
import { worstRatio } from "./worstRatio.ts";

function seeded(seed: number): RandomWords {
	return new RandomWords(seededWordsForTests(seed));
}

describe("private quantile", () => {
	const bounds = [0, 100] as const;

	it("has the exponential mechanism's law over the grid", () => {
		const values = Float64Array.of(10, 10, 50, 90);
		const epsilon = 2;
		const mechanism = privateQuantile({ epsilon, fraction: 0.5, bounds }, seeded(10));
		// Records below and not above, by hand, for places between and at the records; S = 1/2.
		const rate = epsilon / (2 * 0.5);
		const weight = (length: number, below: number, notAbove: number) =>
			length * Math.exp(-rate * Math.max(0, below - 2, 2 - notAbove));
		const weights = [weight(10, 0, 0), weight(40, 2, 2), weight(40, 3, 3), weight(10, 4, 4)];
		const total = weights.reduce((sum, one) => sum + one, 0);
		const draws = 10_000;
		const seen = new Float64Array(4);
		for (let i = 0; i < draws; i++) {
			const value = mechanism.select(values);
			seen[value < 10 ? 0 : value < 50 ? 1 : value < 90 ? 2 : 3]!++;
		}
		let statistic = 0;
		for (const [i, one] of weights.entries()) {
			statistic += (seen[i]! - (draws * one) / total) ** 2 / ((draws * one) / total);
		}
		expect(upperGamma(1.5, statistic / 2)).toBeGreaterThan(FALSE_ALARM_RATE);
		expect(mechanism.event).toEqual({ kind: "boundedRange", epsilon });
	});

	it("keeps its epsilon when a record leaves, and finds the value that most records share", () => {
		const mechanism = privateQuantile({ epsilon: 0.5, fraction: 0.25, bounds }, seeded(11));
		const bin = (values: Float64Array) => Math.floor(mechanism.select(values) / 5);
		const all = Float64Array.of(10, 40, 40, 80, 95);
		const worst = worstRatio(
			() => bin(all),
			() => bin(all.subarray(1)),
			0.5,
			15_000,
		);
		expect(worst).toBeLessThan(5);
		const same = new Float64Array(500).fill(33.3);
		expect(Math.abs(mechanism.select(same) - 33.3)).toBeLessThan(1e-3);
	});

	it("errs in rank by no more than it states, and stays within the bounds", () => {
		const values = Float64Array.from({ length: 1000 }, (_, i) => i / 10);
		const mechanism = privateQuantile({ epsilon: 1, fraction: 0.9, bounds }, seeded(12));
		let beyond = 0;
		for (let i = 0; i < 200; i++) {
			const rank = mechanism.select(values) * 10;
			if (Math.abs(rank - 900) > mechanism.rankError95) beyond++;
		}
		// The bound is loose: 5 % would be 10 of 200.
		expect(beyond).toBeLessThan(10);
		for (const odd of [Float64Array.of(), Float64Array.of(Number.NaN, -1e9, 1e9)]) {
			const value = mechanism.select(odd);
			expect(value >= 0 && value <= 100).toBe(true);
		}
	});

	it("refuses bounds and fractions that make no grid", () => {
		for (const bad of [
			[1, 1],
			[2, 1],
			[0, Number.POSITIVE_INFINITY],
			[Number.NaN, 1],
		] as const) {
			expect(() => privateQuantile({ epsilon: 1, fraction: 0.5, bounds: bad })).toThrow(
				expect.objectContaining({ code: "privacy.bad_bounds" }),
			);
		}
		for (const fraction of [0, 1, Number.NaN]) {
			expect(() => privateQuantile({ epsilon: 1, fraction, bounds })).toThrow(
				expect.objectContaining({ code: "privacy.bad_fraction" }),
			);
		}
	});
});
