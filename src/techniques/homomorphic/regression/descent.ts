/**
 * The plaintext part of an encrypted regression: one organization's gradient steps and its final part of the
 * model.
 */

import { MAX_SCORE } from "./gradient.ts";
import { averagingWeight, squaredNorm, times } from "./leastSquares.ts";
import type { Part } from "./messages.ts";
import { decayOf, type EncryptedJob, learningRateOf } from "./specification.ts";
import type { StageRecords } from "./workerTasks.ts";

export function untrained({ names, labels, preconditioner }: StageRecords): Part {
	const zeros = new Float64Array(names.length);
	const alone = labels === undefined ? new Float64Array() : zeros;
	const averages = preconditioner && { meanWeights: zeros, meanGradient: zeros, wasClipped: false };
	const costs = { encryptedMs: 0, plainMs: 0, sentBytes: 0 };
	return { names: [...names], weights: zeros, alone, ...costs, ...preconditioner, ...averages };
}

function penalized(spec: EncryptedJob, weights: Float64Array, gradient: Float64Array): Float64Array {
	return gradient.map((value, j) => value + decayOf(spec) * weights[j]!);
}

/** The weights after one step. @param gradient of the loss without its penalty */
export function stepped(
	spec: EncryptedJob,
	{ inverse, stepSize = learningRateOf(spec) }: Part,
	weights: Float64Array,
	gradient: Float64Array,
): Float64Array {
	const full = penalized(spec, weights, gradient);
	const direction = inverse === undefined ? full : times(inverse, full);
	return weights.map((weight, j) => weight - stepSize * direction[j]!);
}

/**
 * A least-squares part with one more step in its averages. Other parts keep none.
 * @param step from 0, over all stages
 */
export function averaged(
	spec: EncryptedJob,
	part: Part,
	step: number,
	{ gradient, scores }: { readonly gradient: Float64Array; readonly scores: Float64Array },
): Part {
	const { weights, meanWeights, meanGradient, wasClipped } = part;
	const share = averagingWeight(step, spec.training.steps);
	if (meanWeights === undefined || meanGradient === undefined || share === 0) return part;
	const full = penalized(spec, weights, gradient);
	return {
		...part,
		meanWeights: meanWeights.map((mean, j) => mean + share * weights[j]!),
		meanGradient: meanGradient.map((mean, j) => mean + share * full[j]!),
		wasClipped: wasClipped || scores.some((score) => Math.abs(score) === MAX_SCORE),
	};
}

/**
 * The part that both organizations learn. It holds neither the Gram matrix, nor the mean gradient, nor the model of the
 * submitter's columns alone.
 */
export function finished(part: Part, { units, trainedRecords }: StageRecords): Part {
	const { inverse, stepSize: _, meanWeights, meanGradient, ...shown } = part;
	const check = inverse &&
		meanGradient && { decrement: Math.sqrt(Math.max(0, squaredNorm(inverse, meanGradient))) };
	// The average of a single step is the starting point.
	const weights = meanWeights?.some((weight) => weight !== 0) ? meanWeights : part.weights;
	return { ...shown, weights, alone: new Float64Array(), trainedRecords, ...units, ...check };
}
