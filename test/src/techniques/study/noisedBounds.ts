/** Checks that a private analysis keeps its own bounds, so that the engine's clipping never biases it. */
import { expect } from "vitest";
import type { NoisedSum, PrivateAnalysis } from "#src/techniques/study/contract/analysis.ts";

/** Returns the same analysis. Running it fails if a unit's vector is not finite, or is longer than its bound. */
export function withCheckedBounds<Result>(analysis: PrivateAnalysis<Result>): PrivateAnalysis<Result> {
	const checked = (sum: NoisedSum): NoisedSum => ({
		...sum,
		local(table) {
			const write = sum.local(table);
			return (start, end, vector) => {
				write(start, end, vector);
				const norm = Math.sqrt(vector.reduce((squares, value) => squares + value * value, 0));
				if (!(norm <= sum.bound * (1 + 1e-12)))
					throw new Error(`"${sum.name}" has a vector of norm ${norm}.`);
			};
		},
	});
	return {
		...analysis,
		*steps(mu) {
			const steps = analysis.steps(mu);
			let [step, sums] = [steps.next(), 0];
			for (; !step.done; sums++) step = steps.next(yield checked(step.value));
			expect(sums).toBe(analysis.shares.length);
			expect(analysis.shares.reduce((a, b) => a + b)).toBeCloseTo(1, 12);
			return step.value;
		},
	};
}

/** Returns every number in an answer, with its key. */
function numbersIn(answer: unknown): [string, number][] {
	const numbers: [string, number][] = [];
	JSON.stringify(answer, (key, value) => {
		if (typeof value === "number") numbers.push([key, value]);
		return value;
	});
	return numbers;
}

/** Expects finite numbers, and counts that are whole and not negative. */
export function expectSensible(answer: unknown): void {
	const isCount = (key: string) => /^(count|missing|records|dropped|atRisk|events|censored)$/.test(key);
	const isSensible = ([key, value]: [string, number]) =>
		isCount(key) ? Number.isInteger(value) && value >= 0 : Number.isFinite(value);
	expect(numbersIn(answer).filter((one) => !isSensible(one))).toEqual([]);
}
