/** A model with its parameters, as the file formats in this folder export and import it. */

import { sizeOf, writtenInto } from "#crypto/encoding/byteParts.ts";
import { AlthingError } from "#crypto/error.ts";
import { allFinite } from "../finite.ts";
import { type Model, requireParameterCount, type Task } from "../model.ts";

export interface TrainedModel {
	readonly model: Model;
	/** The flat parameter vector, all finite. */
	readonly parameters: Float32Array;
}

/** The function that an exported model applies to its logits. */
export const OUTPUT_FUNCTION = {
	regression: "linear",
	binary: "sigmoid",
	multiclass: "softmax",
} as const satisfies Record<Task, string>;

/**
 * Checks a model before it is written or after it was read.
 * @throws AlthingError `learning.parameter_count`, `learning.not_finite`.
 */
export function requireTrainedModel(trained: TrainedModel): TrainedModel {
	requireParameterCount(trained.model, trained.parameters.length);
	if (!allFinite(trained.parameters)) {
		throw new AlthingError(
			"learning.not_finite",
			"The model is unusable because some of its parameters are not finite.",
		);
	}
	return trained;
}

/** Joins tensors into the flat parameter vector. */
export function joinTensors(tensors: readonly Float32Array[]): Float32Array {
	return writtenInto(new Float32Array(sizeOf(tensors)), tensors);
}

/** @throws AlthingError `learning.computed_elsewhere` for a network of which only the weights are known */
export function requireLayers({ tensors }: Model): void {
	if (tensors === undefined) return;
	throw new AlthingError(
		"learning.computed_elsewhere",
		"This network is defined by the organizations' own trainers, so the node only has its weights. Export them with `--format safetensors`, or export the network from the trainer.",
	);
}
