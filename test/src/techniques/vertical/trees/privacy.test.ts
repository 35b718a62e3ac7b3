import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { pldEpsilon } from "#src/privacy/accounting/pld/index.ts";
import { effectiveNoiseMultiplier } from "#src/privacy/integerNoise.ts";
import { RandomWords } from "#src/privacy/samplers/randomWords.ts";
import { normalTail } from "#src/statistics/normal.ts";
import { GAIN_SENSITIVITY, gradientsOf, LEAF_SENSITIVITY } from "#src/techniques/vertical/trees/gradients.ts";
import { noiseSizes, treeNoise } from "#src/techniques/vertical/trees/noise.ts";
import { DRAWN, planVerticalTrees, verticalTreesCharges } from "#src/techniques/vertical/trees/plan.ts";
import { noiseProbabilityFor, randomizedLabels } from "#src/techniques/vertical/trees/randomizedLabels.ts";
import { CandidateSplits } from "#src/techniques/vertical/trees/splits.ts";
import { seededWordsForTests } from "#test/src/privacy/seededWordsForTests.ts";
import { treesJob, WHO } from "./job.ts";

describe("one row", () => {
	it.each([1, 3, 16])(
		"moves no leaf and no gain by more than its sensitivity, with %i outputs",
		async (outputs) => {
			const record = fc.record({
				code: fc.float(),
				label: fc.nat(Math.max(1, outputs - 1)),
				scores: fc.array(fc.integer({ min: -12, max: 12 }), { minLength: outputs, maxLength: outputs }),
			});
			const column = { kind: "number", name: "x", bounds: [-1, 1] as [number, number], missing: 0 } as const;
			await fc.assert(
				fc.property(
					fc.array(record, { minLength: 1 }),
					fc.constantFrom(0, 0.3, 0.99),
					(records, noiseProbability) => {
						const labels = Uint8Array.from(records, ({ label }) => label);
						const scores = new Float64Array(records.flatMap((one) => one.scores));
						const gradients = gradientsOf(scores, {
							labels,
							noiseProbability,
							intercept: records[0]!.scores,
						});
						expect(Math.hypot(...gradients.subarray(0, 2 * outputs + 1))).toBeLessThanOrEqual(
							LEAF_SENSITIVITY,
						);
						const codes = { features: Float32Array.from(records, ({ code }) => code), rows: records.length };
						const splits = new CandidateSplits({ scale: "unit", columns: [column] }, codes, outputs);
						const rows = Int32Array.from(records.keys());
						const without = splits.gains(rows.subarray(1), gradients);
						const moved = splits.gains(rows, gradients).map((gain, i) => Math.abs(gain - without[i]!));
						expect(Math.max(...moved)).toBeLessThanOrEqual(GAIN_SENSITIVITY);
					},
				),
			);
		},
	);
});

describe("the noise", () => {
	it.each([0.1, 1, 10])("of all leaves and levels is within one Gaussian of multiplier %d", (z) => {
		const { leafSigma: sigma, splitEpsilon } = noiseSizes(z, { trees: 7, depth: 3 });
		const ofLeaves = 7 / effectiveNoiseMultiplier({ sigma, sensitivity: LEAF_SENSITIVITY }) ** 2;
		const mu = Math.sqrt((1 / z ** 2 - ofLeaves) / 21);
		// What is left for a level must allow every test at least the log odds ratio that a selection can have.
		const logit = (x: number) => Math.log(normalTail(-x) / normalTail(x));
		const least = Math.min(
			...Array.from({ length: 201 }, (_, i) => logit(i / 20 - 5 + mu / 2) - logit(i / 20 - 5 - mu / 2)),
		);
		expect(least).toBeGreaterThanOrEqual(splitEpsilon);
		expect(least).toBeLessThan(1.05 * splitEpsilon);
	});

	it("is drawn at the planned size, on integers", () => {
		const noise = treeNoise({ leafSigma: 900, splitEpsilon: 2, trees: 1 }, seededWordsForTests(1));
		const sums = noise.noised(new Float64Array(4900));
		expect(sums.every(Number.isInteger)).toBe(true);
		expect(Math.hypot(...sums) / 70 / 900).toBeCloseTo(1, 1);
		const better = sums.filter(() => noise.select(Float64Array.of(0, GAIN_SENSITIVITY)) === 1);
		expect(better.length / sums.length).toBeCloseTo(Math.E / (1 + Math.E), 1);
	});

	it.each([2, 5])("shows the true one of %i classes e^epsilon times as often as another", (classes) => {
		const words = new RandomWords(seededWordsForTests(2));
		const shown = randomizedLabels(new Uint8Array(100_000), classes, noiseProbabilityFor(1, classes), words);
		const count = (label: number) => shown.filter((one) => one === label).length;
		expect(Math.log(count(0) / count(classes - 1))).toBeCloseTo(1, 1);
	});
});

describe("the charges", () => {
	it.each([0.1, 2, 24])(
		"come to epsilon %d with and without labels, and to nothing in other rounds",
		(epsilon) => {
			const spec = treesJob({ privacy: { epsilon } });
			const plan = planVerticalTrees(spec, WHO);
			expect(plan.noiseProbability / 2).toBeGreaterThan(0.119);
			for (const level of Object.values(DRAWN)) {
				const charges = verticalTreesCharges(spec, plan, { level, samplerDistance: 2 ** -100 });
				expect(charges.map(({ partition }) => partition)).toEqual(["train", "heldOut"]);
				const { event, extraDelta } = charges[0]!;
				const spent = pldEpsilon(event, 1e-5 - extraDelta, { tolerance: 4e-4 }).upper;
				expect(spent).toBeLessThanOrEqual(epsilon);
				expect(spent / epsilon).toBeCloseTo(level === DRAWN.nothing ? 0 : 1, 2);
				expect(extraDelta > 0).toBe(level !== DRAWN.nothing);
				expect(JSON.stringify(event).includes("randomizedResponse")).toBe(level === DRAWN.labelsAndTrees);
			}
		},
	);

	it("are not planned without noise, with nothing left for trees, or for too many organizations", () => {
		expect(() => treesJob({ privacy: { mechanism: "none" } })).toThrow(/would see the labels/);
		expect(() => treesJob({ privacy: { labelEpsilon: 3 } })).toThrow(/at most 90%/);
		expect(() => planVerticalTrees(treesJob(), { ...WHO, participants: 17 })).toThrow(/at most 16/);
	});
});
