import * as fc from "fast-check";
import { expect, it } from "vitest";
import { calibrateNoiseMultiplier } from "#src/privacy/accounting/calibration.ts";
import { composed, gaussian, poissonSampled, selfComposed } from "#src/privacy/accounting/events.ts";
import { pldEpsilon } from "#src/privacy/accounting/pld/index.ts";
import { repeatedStepEpsilon } from "#src/privacy/accounting/pld/repeatedStep.ts";
import { tightAnswer } from "#src/privacy/budget/statement.ts";

const steps = (rate: number, noise: number, count: number) =>
	composed(selfComposed(poissonSampled(rate, gaussian(noise)), count));
const magnitude = (min: number, max: number) =>
	fc.noBias(fc.integer({ min: 0, max: 1000 })).map((at) => min * (max / min) ** (at / 1000));

it("is never below the proven lower bound, and within a thousandth of the upper one", {
	tags: "slow",
}, async () => {
	let answered = 0;
	await fc.assert(
		fc.property(
			magnitude(0.002, 0.95),
			magnitude(0.6, 20),
			magnitude(2, 20_000),
			magnitude(1e-10, 1e-4),
			(rate, noise, count, delta) => {
				const event = steps(rate, noise, Math.round(count));
				const epsilon = repeatedStepEpsilon(event, delta);
				if (epsilon === undefined) return;
				answered++;
				const { lower, upper } = pldEpsilon(event, delta, { tolerance: 1e-4 });
				expect(epsilon).toBeGreaterThanOrEqual(lower);
				expect(epsilon).toBeLessThanOrEqual(upper * 1.001);
			},
		),
		{ numRuns: 40 },
	);
	expect(answered).toBeGreaterThan(20);
});

it.each([2, 3, 7])("is tight for %i steps, of whose spectrum nothing is negligible", (count) => {
	const { lower, upper } = pldEpsilon(steps(0.02, 0.82, count), 1e-6, { tolerance: 1e-4 });
	const epsilon = repeatedStepEpsilon(steps(0.02, 0.82, count), 1e-6);
	expect(epsilon).toBeGreaterThanOrEqual(lower);
	expect(epsilon).toBeLessThanOrEqual(upper * 1.001);
});

it("counts the local steps of every round", () => {
	const epsilon = repeatedStepEpsilon(selfComposed(steps(0.1, 1, 5), 10), 1e-6);
	expect(Math.abs(epsilon! / pldEpsilon(steps(0.1, 1, 50), 1e-6).upper - 1)).toBeLessThan(2e-4);
});

it("leaves other events, and deltas that its rounding would spoil, to the whole computation", () => {
	expect(repeatedStepEpsilon(composed(steps(0.1, 1, 50), gaussian(1)), 1e-6)).toBeUndefined();
	expect(repeatedStepEpsilon(steps(0.1, 1, 50), 1e-16)).toBeUndefined();
	expect(repeatedStepEpsilon(steps(0.06, 5, 349), 6e-13)).toBeUndefined();
	expect(repeatedStepEpsilon(steps(0.1, 1, 50), 0)).toBeUndefined();
});

it("states a job's epsilon round by round, and ends on the figure that sized its noise", () => {
	const [epsilon, delta, rounds] = [3, 1e-6, 140];
	const noise = calibrateNoiseMultiplier({ epsilon, delta, samplingProbability: 0.1, steps: rounds });
	const stated = Array.from(
		{ length: rounds },
		(_, round) => tightAnswer({ event: steps(0.1, noise, round + 1), delta, epsilonLimit: epsilon }).epsilon,
	);
	expect(stated).toEqual(stated.toSorted((a, b) => a - b));
	expect(stated[99]).toBe(repeatedStepEpsilon(steps(0.1, noise, 100), delta));
	expect(stated.at(-1)).toBe(pldEpsilon(steps(0.1, noise, rounds), delta).upper);
	expect(stated.at(-1)).toBeLessThanOrEqual(epsilon);
});
