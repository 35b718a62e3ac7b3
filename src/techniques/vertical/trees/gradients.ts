/**
 * A record's contribution to a tree's sums, as bounded integers, and the leaf values derived from those sums.
 */
import { applyLink, type Leaf } from "../../trees/model/treeModel.ts";

/** L2 bounds, in integer units, of one record's residuals, curvatures and count. */
const RESIDUAL_UNITS = 512;
const CURVATURE_UNITS = 192;
const COUNT_UNITS = 128;

/** The L2 sensitivity of all sums of a leaf. */
export const LEAF_SENSITIVITY = Math.ceil(Math.hypot(RESIDUAL_UNITS, CURVATURE_UNITS, COUNT_UNITS));
/**
 * The sensitivity of a split's gain: one side's norm moves by a record's residuals, and the gain is rounded.
 */
export const GAIN_SENSITIVITY = RESIDUAL_UNITS + 2;

/** Largest Newton step, in logits. */
export const MAX_STEP = 3;

export interface Targets {
	/** Each record's index in the list of classes. */
	readonly labels: Uint8Array;
	/** The probability that a label was replaced by a uniformly random class; 0 for true labels. */
	readonly noiseProbability: number;
	/** One for each output. */
	readonly intercept: readonly number[];
}

/** Sums of a leaf: [residuals of each output | curvatures of each output | count]. */
export function sumsPerLeaf(outputs: number): number {
	return 2 * outputs + 1;
}

/** Returns fixed-point scales at which the largest residuals and curvatures just reach their bounds. */
function scalesOf({ intercept, noiseProbability }: Targets) {
	const kept = 1 - noiseProbability;
	const isBinary = intercept.length === 1;
	return {
		residual: RESIDUAL_UNITS / (isBinary ? (1 + kept) / 2 : Math.hypot(1, kept)),
		curvature: CURVATURE_UNITS / (isBinary ? 0.25 : 0.39),
	};
}

/**
 * Computes each record's gradients. A residual is the label minus its expected value under the model after
 * randomization. Its mean is that of the true label's residual, times the probability that a label is kept.
 * @param scores [records, outputs]
 * @returns [records, {@link sumsPerLeaf}]
 */
export function gradientsOf(scores: Float64Array, targets: Targets): Int16Array {
	const { labels, noiseProbability, intercept } = targets;
	const outputs = intercept.length;
	const width = sumsPerLeaf(outputs);
	const scales = scalesOf(targets);
	const byChance = noiseProbability / Math.max(2, outputs);
	const gradients = new Int16Array(labels.length * width);
	const predicted = new Float64Array(outputs);
	const residuals = new Float64Array(outputs);
	const curvatures = new Float64Array(outputs);
	for (let row = 0; row < labels.length; row++) {
		for (let k = 0; k < outputs; k++) predicted[k] = scores[row * outputs + k]!;
		applyLink(outputs === 1 ? "binary" : "multiclass", predicted);
		for (let k = 0; k < outputs; k++) {
			const p = predicted[k]!;
			const seen = labels[row] === (outputs === 1 ? 1 : k) ? 1 : 0;
			residuals[k] = Math.round((seen - byChance - (1 - noiseProbability) * p) * scales.residual);
			curvatures[k] = Math.round(p * (1 - p) * scales.curvature);
		}
		writeClipped(residuals, RESIDUAL_UNITS, gradients, row * width);
		writeClipped(curvatures, CURVATURE_UNITS, gradients, row * width + outputs);
		gradients[row * width + 2 * outputs] = COUNT_UNITS;
	}
	return gradients;
}

/** Rounds towards zero, so that the bound holds for the integers. */
function writeClipped(values: Float64Array, norm: number, into: Int16Array, offset: number): void {
	let squares = 0;
	for (let k = 0; k < values.length; k++) squares += values[k]! ** 2;
	const factor = Math.min(1, norm / Math.sqrt(squares));
	for (let k = 0; k < values.length; k++) into[offset + k] = Math.trunc(values[k]! * factor);
}

/** Estimates a leaf's number of records from its noised sums. */
export function recordsIn(sums: Float64Array): number {
	return Math.max(0, Math.round(sums.at(-1)! / COUNT_UNITS));
}

/**
 * Computes a Newton step, damped to account for the noise in the sums and the labels.
 * @param sigma the standard deviation of the noise on each sum, in integer units
 */
export function leafFrom(sums: Float64Array, sigma: number, targets: Targets, learningRate: number): Leaf {
	const { intercept, noiseProbability } = targets;
	const scales = scalesOf(targets);
	const kept = 1 - noiseProbability;
	const records = recordsIn(sums);
	const labelVariance = (records * (1 - kept ** 2)) / Math.max(4, intercept.length);
	const damping = 1 + (2 * Math.sqrt((sigma / scales.residual) ** 2 + labelVariance)) / kept;
	const values = intercept.map((_, k) => {
		const curvature = Math.max(0, sums[intercept.length + k]! / scales.curvature);
		const step = sums[k]! / scales.residual / kept / (curvature + damping);
		return learningRate * Math.max(-MAX_STEP, Math.min(MAX_STEP, step));
	});
	return { values, records };
}
