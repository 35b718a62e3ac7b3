/**
 * One step of local training, with and without differential privacy, as measured by the `peers` benchmark.
 */
import { randomBytes } from "../../crypto/primitives/random.ts";
import { convolutionalNetwork } from "../../src/learning/architectures.ts";
import { type Batch, takeRows } from "../../src/learning/batch.ts";
import { Descent } from "../../src/learning/localDescent.ts";
import {
	initialParameters,
	type Model,
	multilayerPerceptron,
	parameterCount,
} from "../../src/learning/model.ts";
import { createTrainer } from "../../src/learning/trainer.ts";
import { addNoiseOnGrid } from "../../src/privacy/bulkEncoding.ts";
import { type EncodingPlan, planEncoding } from "../../src/privacy/fixedPoint.ts";
import { sigmaFor } from "../../src/privacy/integerNoise.ts";
import { type GaussianSampler, tableGaussian } from "../../src/privacy/samplers/tableGaussian.ts";
import { discard, inDoubles } from "../../src/privacy/values.ts";

export const MODELS = {
	dense: (): Model => multilayerPerceptron(784, [256], 10, "relu"),
	convolutional: (): Model => convolutionalNetwork([28, 28, 1], 10),
} as const;
export type ModelName = keyof typeof MODELS;
type StepKind = "plain" | "private";

export const CLIPPING_NORM = 1;
export const NOISE_MULTIPLIER = 1.1;
const LEARNING_RATE = 0.01;
const CLASSES = 10;

export interface Steps {
	/**
	 * Gathers the batch, sums its gradients (with clipping and noise for DP-SGD), and updates the parameters.
	 */
	step(kind: StepKind): Promise<void>;
	dispose(): Promise<void>;
}

/** @param batch the number of rows per step, which is the whole of a random dataset */
export async function prepareSteps(name: ModelName, batch: number): Promise<Steps> {
	const model = MODELS[name]();
	const trainer = await createTrainer({ model });
	const length = parameterCount(model);
	const parameters = initialParameters(model, randomBytes(32));
	const data = randomBatch(model.inputs, batch);
	const rows = Uint32Array.from({ length: batch }, (_, row) => row);
	const { grid, sampler } = siteNoise(length, batch);
	const descent = new Descent({ learningRate: LEARNING_RATE }, parameters);
	return {
		async step(kind) {
			const sample = takeRows(data, rows);
			const { sum } =
				kind === "plain"
					? await trainer.gradientSum(parameters, sample)
					: await trainer.clippedGradientSum(parameters, sample, { mode: "flat", norm: CLIPPING_NORM });
			if (kind === "private") addNoiseOnGrid(inDoubles(sum), grid, sampler);
			descent.step(sum, batch);
			discard(sum);
			discard(sample.features);
		},
		dispose: () => trainer.dispose(),
	};
}

function siteNoise(length: number, batch: number): { grid: EncodingPlan; sampler: GaussianSampler } {
	const grid = planEncoding({
		length,
		clippingNorm: CLIPPING_NORM,
		maximumContributors: 1,
		perSiteBound: batch,
		largestNoiseMultiplier: 2 * NOISE_MULTIPLIER,
		modulusBits: 32,
	});
	const { sensitivity } = grid;
	return { grid, sampler: tableGaussian(sigmaFor({ noiseMultiplier: NOISE_MULTIPLIER, sensitivity })) };
}

function randomBatch(inputs: number, rows: number): Batch {
	return {
		features: Float32Array.from(randomBytes(inputs * rows), (byte) => byte / 255),
		labels: Float32Array.from(randomBytes(rows), (byte) => byte % CLASSES),
		rows,
	};
}
