import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { curveOf } from "#src/analysis/sweeps/curve.ts";
import { frontierOf, kneeOf, type Point, paretoOf } from "#src/analysis/sweeps/pareto.ts";
import { jobAt, type Setting, writtenSetting } from "#src/analysis/sweeps/setting.ts";
import { candidatesOf, type Space, spaceOf } from "#src/analysis/sweeps/space.ts";
import { tuneFor } from "#src/analysis/sweeps/target.ts";
import { tunedFile } from "#src/analysis/sweeps/tunedFile.ts";
import { parseAnyJob } from "#src/catalog/specification.ts";
import { meanOf } from "#src/statistics/sumOf.ts";
import { formulaSweep, jobWith } from "./jobs.ts";

const EFFORT = { candidates: 27, seeds: 10 };

/** Rises with log epsilon to 0.9 at epsilon 2, and hardly beyond; the best learning rate is 0.5. */
function bent({ epsilon = 64, learningRate }: Setting): number {
	return (
		0.9 + (epsilon < 2 ? 0.1 : 0.01) * Math.log2(epsilon / 2) - 0.05 * Math.log(learningRate! / 0.5) ** 2
	);
}

describe("candidates", () => {
	const job = jobWith();
	const written = writtenSetting(job);
	const of = (given: Space) => candidatesOf(spaceOf(job, given), 3, written);

	it("are the whole grid of lists, with the rest as written", () => {
		const grid = [1, 3].flatMap((clippingNorm) =>
			[5, 6].map((rounds) => ({ ...written, clippingNorm, rounds })),
		);
		expect(of({ clippingNorm: [1, 3], rounds: [5, 6] })).toEqual(grid);
	});

	it("include the job's own setting only where the ranges do", () => {
		expect(of({})[0]).toEqual(written);
		for (const { rounds } of of({ rounds: { from: 2, to: 4 } })) expect([2, 3, 4]).toContain(rounds);
	});

	it("are refused beyond what job files allow, and as an endless grid", () => {
		expect(() => of({ samplingRate: { from: 0.5, to: 2 } })).toThrow("samplingRate");
		const many = Array.from({ length: 11 }, (_, i) => i + 1);
		expect(() => of({ rounds: many, clippingNorm: many, learningRate: many })).toThrow("more than 1000");
	});
});

describe("the frontier", () => {
	it("holds exactly the points that none dominates", async () => {
		await fc.assert(
			fc.property(fc.uniqueArray(fc.tuple(fc.nat(5), fc.nat(5)), { selector: String }), (points) => {
				const isDominated = (p: Point) => points.some((q) => q !== p && q[0] <= p[0] && q[1] >= p[1]);
				expect(new Set(frontierOf(points))).toEqual(new Set(points.filter((p) => !isDominated(p))));
			}),
		);
	});

	it("has its knee where it bends, and none where it is straight", async () => {
		const { knee, best, asWritten } = await paretoOf(
			formulaSweep({ epsilon: { from: 0.25, to: 8 } }, 0.01, bent),
			EFFORT,
		);
		expect(knee).toEqual({ epsilon: 2, support: 1 });
		expect(best[3]!.score.mean).toBeCloseTo(0.9, 2);
		expect(asWritten[3]!.score.mean).toBeCloseTo(bent({ epsilon: 2, learningRate: 2 }), 2);
		expect(kneeOf([1, 2, 4, 8].map((epsilon, i) => [epsilon, i]))).toBeUndefined();
	});

	it("is free of the winner's curse: among equal settings, only the search sees a better one", async () => {
		const epsilon = Array.from({ length: 32 }, (_, i) => i + 1);
		const { best } = await curveOf(
			formulaSweep({ epsilon }, 0.4, () => 0.7),
			EFFORT,
		);
		expect(meanOf(best.map(({ searchScore }) => searchScore))).toBeGreaterThan(0.74);
		expect(Math.abs(meanOf(best.map(({ score }) => score.mean)) - 0.7)).toBeLessThan(0.015);
	});

	it("leaves out what nodes would refuse, and fails where that is everything", async () => {
		const truth = ({ epsilon }: Setting) => (epsilon === 1 ? undefined : 0.5);
		const { best, refused } = await curveOf(formulaSweep({ epsilon: [1, 2] }, 0, truth), EFFORT);
		expect([best.length, refused.length]).toEqual([1, 27]);
		await expect(curveOf(formulaSweep({ epsilon: [1] }, 0, truth), EFFORT)).rejects.toThrow("no headroom");
	});
});

describe("tuning for a target", () => {
	it("finds the best setting at an epsilon", async () => {
		const { tuned, gain } = await tuneFor(formulaSweep({}, 0.01, bent), { epsilon: 1 }, EFFORT);
		expect(bent(tuned.setting)).toBeCloseTo(0.8, 2);
		expect(gain!.mean).toBeCloseTo(0.05 * Math.log(4) ** 2, 2);
	});

	it("finds the least epsilon for an accuracy, from the safe side", async () => {
		const { tuned, isConfirmed } = await tuneFor(
			formulaSweep({}, 0.01, bent),
			{ epsilon: 8, score: 0.8 },
			EFFORT,
		);
		expect(isConfirmed).toBe(true);
		expect(tuned.setting.epsilon).toBeGreaterThanOrEqual(1);
		expect(tuned.setting.epsilon).toBeLessThan(1.2);
	});

	it("says when the target is out of reach, or fresh seeds miss it", async () => {
		const [lucky, plain] = [formulaSweep({}, 0, () => 1), formulaSweep({}, 0, bent)];
		const target = { epsilon: 8, score: 0.95 };
		await expect(tuneFor(plain, target, EFFORT)).rejects.toMatchObject({
			code: "analysis.unreachable_target",
		});
		const run: typeof plain.run = (stage, all) => (stage === "fresh seeds" ? plain : lucky).run(stage, all);
		expect((await tuneFor({ ...plain, run }, target, EFFORT)).isConfirmed).toBe(false);
	});

	it("changes nothing else in the job's file", () => {
		const text = `---
name: small # ours
technique: federated_learning
data: { set: breast-cancer }
model: { kind: logistic_regression }
training: { rounds: &all 10, evaluateEveryRounds: *all, expectedBatch: 400 }
privacy: { mechanism: distributed_gaussian, epsilon: 8, delta: 1.0e-6, samplingRate: 0.5 }`;
		const written = jobWith(parseAnyJob(text, "job"));
		const tuned = jobAt(written, { epsilon: 2, rounds: 7, clippingNorm: 0.3 });
		const file = tunedFile(text, written, tuned, ["Tuned."]);
		expect(jobWith(parseAnyJob(file, "tuned"))).toEqual(tuned);
		expect(file).toMatch(/^# Tuned\..*# ours.*rounds: 7,? # tuned; was 10/s);
	});
});
