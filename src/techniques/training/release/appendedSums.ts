/**
 * `training.optimizer: append`: the global model keeps the released sums themselves, one in each row of its last tensor.
 * A trainer can then compute its next request from them in any way, as Newton's method does. That is post-processing:
 * clipping, noise and charges are those of any other round.
 */
import type { TrainedModel } from "#src/learning/formats/trainedModel.ts";
import { part, type Values, whole } from "#src/privacy/values.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";
import { appendsSums } from "../job/statisticsChoice.ts";
import type { TrainingPlan } from "../plan/trainingPlan.ts";

/**
 * The parameters with a round's sum in the first row that is still zero, or added to the last row if none is. The sum is
 * stored in units of its bound, and its values outside that row, which are noise, are dropped.
 * @param sum over all participants, in real units, with a value for each parameter
 */
export function withAppendedSum(
	{ privacy, aggregation }: ResolvedJobSpec,
	{ model }: Pick<TrainingPlan, "model">,
	parameters: Float32Array,
	sum: Values,
): Float32Array {
	const [rows, width] = model.tensors!.at(-1)![1] as [number, number];
	const next = parameters.slice();
	const last = next.length - width;
	let from = next.length - rows * width;
	while (from < last && next.subarray(from, from + width).some((value) => value !== 0)) from += width;
	const bound = privacy.mechanism === "none" ? aggregation.updateNormBound : privacy.clippingNorm;
	for (const [i, value] of whole(part(sum, from, width)).entries()) next[from + i]! += value / bound;
	return next;
}

/**
 * Returns a job's model in the form that is exported and hashed. A job that appends changes only the last
 * tensor. The others are omitted, because their initial values could be mistaken for results.
 */
export function trainedPart(spec: ResolvedJobSpec, trained: TrainedModel): TrainedModel {
	if (!appendsSums(spec)) return trained;
	const { model, parameters } = trained;
	const sums = model.tensors!.at(-1)!;
	const [rows, width] = sums[1] as [number, number];
	return { model: { ...model, tensors: [sums] }, parameters: parameters.subarray(-rows * width) };
}
