/** A network's predictions in the form that measures take. */
import { type DescribedRecords, findLabelBounds, unitOf } from "#src/learning/formats/describedRecords.ts";
import { type Model, outputUnits } from "#src/learning/model.ts";
import type { Trainer } from "#src/learning/trainer.ts";
import { clampAll } from "#src/statistics/clamp.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";
import { modelOf } from "../plan/plan.ts";

/**
 * The number of rows that a model predicts at once. It is fixed, because a graph for fewer rows may round differently, so
 * that one record could affect the others.
 */
export const PREDICTED_ROWS = 256;

/** Returns outputs laid out as in `Predictions`, with values in the label's unit. */
export type Predict = (features: Float32Array) => Promise<Float64Array>;

/** @param stored by default, the model is one of a running job */
export function networkOutputs(
	spec: ResolvedJobSpec,
	trainer: Trainer,
	parameters: Float32Array,
	stored: Pick<DescribedRecords, "clampedTo"> = { clampedTo: findLabelBounds(spec.data.description) },
): Predict {
	const model = modelOf(spec);
	const { factor, offset } = unitOf(spec.data.description) ?? { factor: 1, offset: 0 };
	return async (features) => {
		const outputs = measuredOutputs(model, await trainer.predict(parameters, features));
		const values = new Float64Array(outputs);
		for (let i = 0; i < values.length; i++) values[i] = factor * values[i]! + offset;
		return clampAll(values, stored.clampedTo);
	};
}

/**
 * Converts a network's outputs to the layout of `Predictions`, which keeps only the second of two classes.
 */
export function measuredOutputs(model: Model, outputs: Float32Array): Float32Array {
	return outputUnits(model) === 2 ? outputs.filter((_, i) => i % 2 === 1) : outputs;
}
