import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { takeRows } from "#src/learning/batch.ts";
import {
	difference,
	lazyDescent,
	type PrivateLocalTrainingPlan,
	trainLocally,
	trainLocallyInPrivate,
} from "#src/learning/localTraining.ts";
import { initialParameters, multilayerPerceptron, parameterCount } from "#src/learning/model.ts";
import { applyGradient, initialOptimizerState } from "#src/learning/optimizer.ts";
import { type Batch, createTrainer, type Trainer } from "#src/learning/trainer.ts";
import { whole } from "#src/privacy/values.ts";
import {
	randomBatch,
	randomParameters,
	referenceGradientSum,
	relativeDistance,
	seededRandomForTests,
} from "./reference.ts";

const model = multilayerPerceptron(8, [16], 4, "relu");
const common = initialParameters(model, new Uint8Array(32).fill(1));
const count = parameterCount(model);
const empty: Batch = { features: new Float32Array(0), labels: new Float32Array(0), rows: 0 };

/** Four Gaussian-like clusters around fixed centres, easy to tell apart but overlapping. */
function clusters(rows: number, seed: number): Batch {
	const centres = randomParameters(4 * 8, 99, 2);
	const random = seededRandomForTests(seed);
	const labels = Float32Array.from({ length: rows }, () => Math.floor(4 * random()));
	const features = new Float32Array(rows * 8);
	for (let i = 0; i < features.length; i++) {
		const centre = centres[labels[Math.floor(i / 8)]! * 8 + (i % 8)]!;
		features[i] = centre + random() + random() + random() - 1.5;
	}
	return { features, labels, rows };
}

const seededBytesForTests = (seed: number) => {
	const random = seededRandomForTests(seed);
	return (length: number) => Uint8Array.from({ length }, () => Math.floor(256 * random()));
};

let trainer: Trainer;
beforeAll(async () => {
	trainer = await createTrainer({ model });
});
afterAll(() => trainer.dispose());

const accuracy = async (parameters: Float32Array, data: Batch) =>
	(await trainer.evaluate(parameters, data, 10)).correct / data.rows;

describe("plain local epochs", () => {
	test.each([
		[40, {}],
		[40, { momentum: 0.5, proximal: { weight: 0.1, anchor: common } }],
		[600, {}],
	])(
		"steps of %i rows on the gradient's parts give the bits of steps on its sum",
		async (batchSize, rule) => {
			const ofSums = { gradientSum: trainer.gradientSum.bind(trainer) } as Trainer;
			const plan = { epochs: 2, batchSize, learningRate: 0.1, ...rule };
			const train = (one: Trainer) =>
				trainLocally(one, common, clusters(600, 1), plan, seededBytesForTests(1));

			const { parameters } = await train(trainer);
			expect(parameters).toEqual((await train(ofSums)).parameters);
			expect(whole(lazyDescent(common, parameters))).toEqual(
				Float64Array.from(common, (value, i) => value - parameters[i]!),
			);
		},
	);

	test("one full batch is one gradient step", async () => {
		const data = randomBatch(model, 40, 1);
		const { parameters, steps } = await trainLocally(trainer, common, data, {
			epochs: 1,
			batchSize: 64,
			learningRate: 0.5,
		});
		const { sum } = referenceGradientSum(model, common, data);
		expect(steps).toBe(1);
		expect(
			relativeDistance(
				difference(parameters, common),
				sum.map((g) => (-0.5 * g) / 40),
			),
		).toBeLessThan(1e-5);
	});

	test("each epoch uses each record once, in a new order", async () => {
		const seen: number[][] = [];
		const spy: Trainer = {
			...trainer,
			gradientSum: async (_, batch) => {
				seen.push([...batch.labels]);
				return { sum: new Float64Array(count), lossSum: 0, examples: batch.rows };
			},
		};
		const data: Batch = {
			features: new Float32Array(8 * 25),
			labels: Float32Array.from({ length: 25 }, (_, i) => i),
			rows: 25,
		};
		const plan = { epochs: 2, batchSize: 10, learningRate: 1 };
		const { steps } = await trainLocally(spy, common, data, plan, seededBytesForTests(3));
		expect(steps).toBe(6);
		expect(seen.map((labels) => labels.length)).toEqual([10, 10, 5, 10, 10, 5]);
		const [first, second] = [seen.slice(0, 3).flat(), seen.slice(3).flat()];
		for (const epoch of [first, second]) expect([...epoch].sort((a, b) => a - b)).toEqual([...data.labels]);
		expect(first).not.toEqual(second);
	});

	test("learns clusters it has not seen", async () => {
		const held = clusters(400, 2);
		const before = await accuracy(common, held);
		const { parameters } = await trainLocally(trainer, common, clusters(600, 1), {
			epochs: 5,
			batchSize: 32,
			learningRate: 0.1,
		});
		const after = await accuracy(parameters, held);
		expect(before).toBeLessThan(0.6);
		expect(after).toBeGreaterThan(0.9);
	});

	test("no records, no change", async () => {
		const result = await trainLocally(trainer, common, empty, { epochs: 3, batchSize: 8, learningRate: 1 });
		expect(result).toEqual({ parameters: common, steps: 0 });
	});

	test("divergence is an error, not an update", async () => {
		await expect(
			trainLocally(trainer, common, clusters(200, 1), { epochs: 5, batchSize: 8, learningRate: 1e38 }),
		).rejects.toMatchObject({ code: "learning.not_finite" });
	});

	test.each([
		{ epochs: 0, batchSize: 8, learningRate: 1 },
		{ epochs: 1, batchSize: 0.5, learningRate: 1 },
		{ epochs: 1, batchSize: 8, learningRate: Number.NaN },
	])("refuses $epochs epochs of batches of $batchSize at rate $learningRate", async (plan) => {
		await expect(trainLocally(trainer, common, empty, plan)).rejects.toMatchObject({
			code: "learning.invalid_argument",
		});
	});
});

describe("private local steps", () => {
	const plan = (overrides: Partial<PrivateLocalTrainingPlan>): PrivateLocalTrainingPlan => ({
		steps: 1,
		expectedBatchSize: 20,
		learningRate: 1,
		noisedSum: async (parameters) => Float64Array.from(parameters),
		...overrides,
	});

	test("each step follows the noised sum at its parameters, divided by the expected batch size", async () => {
		const { parameters, steps } = await trainLocallyInPrivate(common, plan({ steps: 2 }));
		expect(steps).toBe(2);
		for (const [i, value] of parameters.entries()) expect(value).toBeCloseTo(0.95 ** 2 * common[i]!, 6);
	});

	test.each([{ steps: 0 }, { expectedBatchSize: 0 }, { learningRate: -1 }])(
		"refuses %o",
		async (overrides) => {
			await expect(trainLocallyInPrivate(common, plan(overrides))).rejects.toMatchObject({
				code: "learning.invalid_argument",
			});
		},
	);
});

test("a row that is not there is refused", () => {
	expect(() => takeRows(randomBatch(model, 5, 1), Uint32Array.of(5))).toThrow("Row 5");
});

test("three sites' summed clipped gradients train the common model as pooled data would", async () => {
	const sites = [clusters(200, 11), clusters(90, 12), clusters(310, 13)];
	const settings = { learningRate: 0.5, momentum: 0.5 };
	let state = initialOptimizerState(settings, count);
	let parameters = common;
	for (let round = 0; round < 30; round++) {
		const total = new Float64Array(count);
		for (const site of sites) {
			const { sum } = await trainer.clippedGradientSum(parameters, site, { mode: "flat", norm: 2 });
			sum.forEach((value, i) => {
				total[i]! += value;
			});
		}
		({ parameters, state } = applyGradient(
			settings,
			state,
			parameters,
			total.map((value) => value / 600),
		));
	}
	expect(await accuracy(parameters, clusters(400, 2))).toBeGreaterThan(0.9);
});

test("training that diverges on one record takes all its steps before it fails", async () => {
	const real = await createTrainer({ model, threads: 1 });
	const finiteSteps: boolean[] = [];
	const counting = {
		gradientSum: (parameters, batch) => {
			finiteSteps.push(parameters.every(Number.isFinite));
			return real.gradientSum(parameters, batch);
		},
	} as Trainer;
	const data = clusters(40, 3);
	data.features.fill(3e38, 0, 8);

	const plan = { epochs: 3, batchSize: 4, learningRate: 1e30 };
	await expect(trainLocally(counting, common, data, plan)).rejects.toMatchObject({
		code: "learning.not_finite",
	});
	await real.dispose();
	expect(finiteSteps.filter(Boolean)).toHaveLength(30);
});
