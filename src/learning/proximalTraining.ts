/**
 * Local training for pFedMe (Dinh et al. 2020, arXiv:2006.08848, algorithm 1). Each local step finds a
 * personal model near the shared one and moves the shared model toward it.
 */
import { AlthingError } from "../../crypto/error.ts";
import { randomBytes } from "../../crypto/primitives/random.ts";
import { discard } from "../privacy/values.ts";
import { type Batch, takeRows } from "./batch.ts";
import {
	difference,
	type LocalTrainingPlan,
	type LocalUpdate,
	SteadyDescent,
	shuffledRows,
} from "./localTraining.ts";
import type { Trainer } from "./trainer.ts";

export interface ProximalPlan extends Pick<LocalTrainingPlan, "epochs" | "batchSize" | "learningRate"> {
	/**
	 * lambda, > 0. learningRate x lambda must be at most 1, or the shared model would overshoot the personal
	 * ones.
	 */
	readonly weight: number;
	/** The number of gradient steps toward a personal model, >= 1. Each has size `innerLearningRate`. */
	readonly innerSteps: number;
	readonly innerLearningRate: number;
}

/**
 * For each batch, gradient steps from the previous theta approximate argmin f(theta; batch) + lambda/2 |theta
 * - w|^2, and then w <- w - learningRate lambda (w - theta).
 * @returns the change in w, and the last theta, which is the personal model
 * @throws AlthingError `learning.invalid_argument`, `learning.not_finite`
 */
export async function trainByProximalModels(
	trainer: Trainer,
	common: Float32Array,
	data: Batch,
	plan: ProximalPlan,
	random: (length: number) => Uint8Array = randomBytes,
): Promise<LocalUpdate & { readonly personal: Float32Array }> {
	const { epochs, batchSize, weight, innerSteps, innerLearningRate } = plan;
	const rate = plan.learningRate * weight;
	if (!(rate > 0 && rate <= 1)) {
		throw new AlthingError(
			"learning.invalid_argument",
			`The local learning rate times the weight of the proximal term must be above 0 and at most 1, not ${rate}.`,
		);
	}
	const shared = common.slice();
	const personal = common.slice();
	const descent = new SteadyDescent(
		trainer,
		{ learningRate: innerLearningRate, proximal: { weight, anchor: shared } },
		personal,
	);
	let steps = 0;
	for (let epoch = 0; epoch < epochs; epoch++) {
		const order = shuffledRows(data.rows, random);
		for (let first = 0; first < order.length; first += batchSize) {
			const batch = takeRows(data, order.subarray(first, first + batchSize));
			for (let inner = 0; inner < innerSteps; inner++) await descent.step(batch);
			discard(batch.features);
			for (let i = 0; i < shared.length; i++) shared[i]! -= rate * (shared[i]! - personal[i]!);
			steps += 1;
		}
	}
	descent.requireFinite();
	return { delta: difference(shared, common), personal, steps };
}
