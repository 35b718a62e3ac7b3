import { describe, expect, it } from "vitest";
import { seededRandomForTests } from "#src/data/testnetPartition.ts";
import { createTrainer } from "#src/learning/trainer.ts";
import { epsilonBounds } from "#src/privacy/accounting/accountant.ts";
import { planTraining } from "#src/techniques/training/plan/plan.ts";
import { planTuning, runTuning, type Tuning, tuningSchema } from "#src/techniques/training/tuning.ts";
import {
	measureFor,
	meritOf,
	pairSums,
	SCORE_SENSITIVITY,
	scoreOfBest,
	scoreSums,
} from "#src/techniques/training/tuningScore.ts";
import { opened } from "../../privacy/kernel/unpaid.ts";
import { digitsJob, digitsSites, WHO } from "./federation.ts";

const job = digitsJob({
	training: { rounds: 10, expectedBatch: 600 },
	privacy: { mechanism: "distributed_gaussian", epsilon: 1, delta: 1e-6, samplingRate: 0.3 },
});
const tuning: Tuning = tuningSchema.parse({
	candidates: [{ serverLearningRate: 2 }, { serverLearningRate: 1e-6 }],
	epsilon: 8,
	delta: 1e-6,
	meanTrials: 3,
});

describe("tuning at one organization", () => {
	const plan = planTuning(job, tuning, 1400);

	it("charges both parts of the data within its epsilon, delta's spare part included", () => {
		expect(plan.charges.map(({ partition }) => partition)).toEqual(["train", "heldOut"]);
		for (const { event, extraDelta } of plan.charges) {
			expect(event.kind).toBe("repeatAndSelect");
			const { upper } = epsilonBounds(event, 1e-6 - extraDelta);
			expect(upper).toBeLessThanOrEqual(8);
			expect(upper).toBeGreaterThan(7.5);
		}
	});

	it("refuses a delta that the trials' slack would exceed", () => {
		const large = { ...job, training: { ...job.training, expectedBatch: 100_000 } };
		expect(() => planTuning(large, { ...tuning, delta: 1e-21 }, 1400)).toThrow("Even the noisiest trials");
	});

	it("spends less than an epsilon at which the sampler's error would exceed delta", () => {
		// Three trials of ten rounds, with 650 parameters.
		const distance = 3 * 10 * 650 * 2 ** -104;
		for (const { event } of planTuning(job, { ...tuning, epsilon: 50 }, 1400).charges) {
			const { upper } = epsilonBounds(event, 0.99e-6);
			expect(upper).toBeGreaterThan(40);
			expect(Math.exp(upper) * distance).toBeLessThan(1e-8);
		}
	});

	it("gives a trial less than the whole, and every candidate the same", () => {
		const epsilons = plan.jobs.map(({ privacy }) => (privacy.mechanism === "none" ? 0 : privacy.epsilon));
		expect(new Set(epsilons).size).toBe(1);
		expect(epsilons[0]).toBeLessThan(7);
		expect(plan.jobs.map(({ training }) => training.serverLearningRate)).toEqual([2, 1e-6]);
	});

	it("tells settings that learn rather than ones that do not", async () => {
		const [data] = digitsSites(1) as [ReturnType<typeof digitsSites>[number]];
		const byAuc = opened(await runTuning({ ...plan, measure: "auc" }, data, {}));
		expect(byAuc.score).toBeGreaterThan(byAuc.candidate === 0 ? 0.8 : 0.2);
		expect(byAuc.scoreInterval![1]).toBeLessThanOrEqual(1);

		const { candidate, score } = opened(await runTuning(plan, data, {}));
		// About 360 held-out records: whoever learns gets 200 and more of them, whoever guesses 36.
		expect(score).toBeGreaterThan(candidate === 0 ? 150 : 0);
	}, 60_000);

	it("refuses what it cannot account alike for all candidates, and targets out of reach", () => {
		expect(() => planTuning(digitsJob({ privacy: { mechanism: "none" } }), tuning, 1)).toThrowError(
			/Tuning (requires|starts)/,
		);
		expect(() => planTuning(job, tuning, 1e6)).toThrowError(/samples/);
		expect(() =>
			planTuning(job, { ...tuning, epsilon: 0.01, delta: 1e-12, meanTrials: 1000 }, 1400),
		).toThrowError(/fewer trials/);
		expect(() => tuningSchema.parse({ ...tuning, candidates: [{ rounds: 3 }] })).toThrowError(/rounds/);
	});
});

describe("a trial's score", () => {
	const jobFor = (kind: string, label: object) => {
		const features = { scale: "symmetric", columns: { risk: { kind: "number", bounds: [-1, 1] } } };
		const spec = digitsJob({
			data: { set: "rare", description: { name: "rare", label, features } },
			model: { kind },
		});
		return { spec, plan: planTraining(spec, WHO) };
	};
	const rare = jobFor("logistic_regression", { kind: "class", column: "ill", classes: ["no", "yes"] });

	it("is the accuracy unless stated, and a regression's loss", () => {
		const { plan } = jobFor("linear_regression", { kind: "number", column: "days", bounds: [0, 9] });
		expect(measureFor(rare.plan, undefined)).toBe("accuracy");
		expect(measureFor(rare.plan, "auc")).toBe("auc");
		expect(measureFor(plan, undefined)).toBe("loss");
		expect(() => measureFor(plan, "auc")).toThrow("Remove score");
	});

	it("tells apart two models that never predict a rare label, far beyond the noise", async () => {
		const features = Float32Array.from({ length: 1000 }, (_, row) => row / 500 - 1);
		const labels = features.map((_, row) => Number(row >= 800 && row % 10 === 0));
		const trainer = await createTrainer({ model: rare.plan.model });
		const sumsBy = async (measure: "auc" | "accuracy", weight: number) =>
			scoreSums(measure, { ...rare, trainer }, Float32Array.of(weight, -5), { features, labels, rows: 1000 });
		const [good, bad] = [await sumsBy("auc", 1), await sumsBy("auc", -1)];
		expect(await sumsBy("accuracy", 1)).toEqual(await sumsBy("accuracy", -1));
		await trainer.dispose();

		const noise = { sigma: planTuning(job, tuning, 1400).scoreSigma, meanTrials: 3 };
		const [better, worse] = [scoreOfBest("auc", good, noise), scoreOfBest("auc", bad, noise)];
		expect(better.score).toBeCloseTo(0.9, 1);
		expect(worse.score).toBeCloseTo(0.1, 1);
		expect(better.scoreInterval[0]).toBeGreaterThan(worse.scoreInterval[1]);
		// The difference has the noise of four sums, 2 sigma.
		expect(meritOf(good) - meritOf(bad)).toBeGreaterThan(5 * 2 * noise.sigma);
	});

	it.each([2, 3, 12])("moves by at most its sensitivity with one more record of %d classes", (classes) => {
		const random = seededRandomForTests(classes);
		const width = classes > 2 ? classes : 1;
		let most = 0;
		for (let draw = 0; draw < 1500; draw++) {
			// The others are ranked rightly, and the last record wrongly or at random.
			const [rows, kinds] = [1 + Math.floor(60 * random() ** 2), 1 + Math.floor(classes * random())];
			const labels = Array.from({ length: rows }, () => Math.floor(kinds * random()));
			labels[rows - 1] = classes - 1;
			const outputs = labels.flatMap((label, row) =>
				Array.from({ length: width }, (_, k) => {
					const isOwn = label === (classes > 2 ? k : 1);
					if (row < rows - 1) return isOwn ? 0.6 : 0.4;
					return draw % 2 === 0 ? Number(!isOwn) : random();
				}),
			);
			const [a, b] = [rows, rows - 1].map((n) =>
				pairSums({ classes, outputs: outputs.slice(0, n * width), labels: labels.slice(0, n) }),
			) as [Float64Array, Float64Array];
			most = Math.max(most, Math.hypot(a[0]! - b[0]!, a[1]! - b[1]!));
		}
		expect(most).toBeLessThanOrEqual(SCORE_SENSITIVITY);
		expect(most).toBeGreaterThan(0.8 * SCORE_SENSITIVITY);
	});

	it("claims nothing where the noise hides the pairs", () => {
		const noise = { sigma: 1000, meanTrials: 3 };
		expect(scoreOfBest("auc", Float64Array.of(300, -400), noise)).toEqual({
			score: 0.5,
			scoreInterval: [0, 1],
		});
		expect(scoreOfBest("auc", Float64Array.of(300, -100), noise).scoreInterval).toEqual([0, 1]);
	});
});
