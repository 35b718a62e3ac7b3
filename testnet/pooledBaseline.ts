/** The centralized baseline: the same model trained on the pooled records without privacy. */
import { randomBytes } from "../crypto/primitives/random.ts";
import type { Dataset } from "../src/data/dataset.ts";
import { trainLocally } from "../src/learning/localTraining.ts";
import { initialParameters, type Model } from "../src/learning/model.ts";
import { computeAuc } from "../src/learning/performance/localMeasures.ts";
import { createTrainer, type Trainer } from "../src/learning/trainer.ts";
import { measuredOutputs } from "../src/techniques/training/quality/networkOutputs.ts";

const BATCH_SIZE = 64;
/** The learning rates to try. The best is chosen by training loss, so the test set has no influence. */
const LEARNING_RATES = [0.1, 0.5, 2] as const;
const EPOCHS_BETWEEN_LOOKS = 10;
const MAX_EPOCHS = 60;
/** The time limit per learning rate. By then, even a large model is good enough for a comparison. */
const MAX_MS = 60_000;
/** Training has converged when the loss improves by less than this fraction between two checks. */
const MIN_IMPROVEMENT = 0.02;
/** The bound on one example's loss in evaluations, far above a trained model's typical loss. */
export const LOSS_BOUND = 8;

export interface Quality {
	readonly accuracy: number;
	readonly loss: number;
	/** Absent for a regression, and if all labels are equal. */
	readonly auc?: number | undefined;
}

/** Returns a model's accuracy, mean loss and AUC on a dataset. */
export async function qualityOf(model: Model, parameters: Float32Array, data: Dataset): Promise<Quality> {
	const trainer = await createTrainer({ model });
	try {
		return await tested(trainer, model, parameters, data);
	} finally {
		await trainer.dispose();
	}
}

/**
 * Trains to convergence on the pooled records with mini-batch gradient descent, and evaluates on the test
 * set.
 */
export async function pooledBaseline(model: Model, pooled: Dataset, test: Dataset): Promise<Quality> {
	const trainer = await createTrainer({ model });
	try {
		let best: { readonly parameters: Float32Array; readonly loss: number } | undefined;
		for (const learningRate of LEARNING_RATES) {
			const trained = await converged(trainer, model, pooled, learningRate);
			if (best === undefined || trained.loss < best.loss) best = trained;
		}
		return await tested(trainer, model, best!.parameters, test);
	} finally {
		await trainer.dispose();
	}
}

async function converged(
	trainer: Trainer,
	model: Model,
	data: Dataset,
	learningRate: number,
): Promise<{ parameters: Float32Array; loss: number }> {
	let parameters = initialParameters(model, randomBytes(32));
	let { loss } = await evaluated(trainer, parameters, data);
	const random = bufferedRandom();
	const startedMs = performance.now();
	for (let epochs = 0; epochs < MAX_EPOCHS; epochs += EPOCHS_BETWEEN_LOOKS) {
		if (performance.now() - startedMs > MAX_MS) break;
		const plan = { epochs: EPOCHS_BETWEEN_LOOKS, batchSize: BATCH_SIZE, learningRate };
		const { parameters: next } = await trainLocally(trainer, parameters, data, plan, random);
		const { loss: nextLoss } = await evaluated(trainer, next, data);
		if (nextLoss >= loss) break;
		const improvement = 1 - nextLoss / loss;
		parameters = next;
		loss = nextLoss;
		if (improvement < MIN_IMPROVEMENT) break;
	}
	return { parameters, loss };
}

/** Buffers random bytes, because a shuffle needs four per record and a system call for each is slow. */
function bufferedRandom(): (length: number) => Uint8Array {
	let left: Uint8Array = new Uint8Array(0);
	return (length) => {
		if (left.length < length) left = randomBytes(Math.max(length, 2 ** 16));
		const taken = left.subarray(0, length);
		left = left.subarray(length);
		return taken;
	};
}

async function evaluated(trainer: Trainer, parameters: Float32Array, data: Dataset): Promise<Quality> {
	const { correct, lossSum, examples } = await trainer.evaluate(parameters, data, LOSS_BOUND);
	return { accuracy: correct / examples, loss: lossSum / examples };
}

async function tested(
	trainer: Trainer,
	model: Model,
	parameters: Float32Array,
	data: Dataset,
): Promise<Quality> {
	const { labels, labelNames, features } = data;
	const outputs = measuredOutputs(model, await trainer.predict(parameters, features));
	const auc = computeAuc({ classes: labelNames.length, outputs, labels });
	return { ...(await evaluated(trainer, parameters, data)), auc };
}
