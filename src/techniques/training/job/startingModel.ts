/**
 * Warm starts. A job names a starting model by the hash on its model card, so every participant begins with
 * the same parameters.
 */

import { toHex } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import type { StartingModel } from "#src/jobs/traits.ts";
import { allFinite } from "#src/learning/finite.ts";
import type { TrainedModel } from "#src/learning/formats/trainedModel.ts";
import { float32InBytes } from "#src/learning/littleEndian.ts";
import {
	type Model,
	outputUnits,
	parameterCount,
	parameterLayout,
	parametersHash,
	parseModel,
} from "#src/learning/model.ts";
import type { ResolvedJobSpec } from "./jobSpec.ts";
import { type ModelChoice, modelFor } from "./modelChoice.ts";

/** @returns undefined for a job that starts from random parameters */
export function startingModelOf(spec: ResolvedJobSpec): StartingModel | undefined {
	const hash = spec.model.start;
	if (hash === undefined) return undefined;
	return {
		hash,
		noised: spec.privacy.mechanism !== "none",
		read: (bytes) => {
			const model = modelFor(spec.model, spec.data.description, spec.data.set);
			if (bytes.length === 4 * parameterCount(model)) {
				const parameters = float32InBytes(bytes);
				if (toHex(parametersHash(model, parameters)) === hash && allFinite(parameters)) return parameters;
			}
			throw new AlthingError(
				"job.other_starting_model",
				`Model ${hash} is not a ${spec.model.kind} network for dataset ${spec.data.set} with these settings. \`althing model import\` prints the "model" section for the job file.`,
				{ model: hash },
			);
		},
	};
}

/** An imported model in the form that a job can train. */
export interface TrainableModel extends TrainedModel {
	/** The `model` section of a job that continues from it. */
	readonly choice: ModelChoice & { readonly start: string };
}

/**
 * Converts an imported model's last layer to the form that jobs use, without changing its predictions: a
 * dense layer with biases, with two outputs for two classes except in logistic regression.
 */
export function trainableModel({ model, parameters }: TrainedModel): TrainableModel {
	const hidden = model.layers.slice(0, -1);
	const isRegression = hidden.length === 0 && model.inputShape === undefined;
	const isSplit = model.task === "binary" && !isRegression;
	const units = outputUnits(model);
	const wantedUnits = isSplit ? 2 : units;
	const wanted = parseModel({
		...model,
		layers: [...hidden, { kind: "dense", units: wantedUnits, useBias: true }],
		task: isSplit ? "multiclass" : model.task,
	});
	const all = new Float32Array(parameterCount(wanted));
	// The last layer's kernel begins here, row by row, and its biases follow as one more row.
	const { offset } = parameterLayout(model).find(({ layer }) => layer === hidden.length)!;
	all.set(parameters.subarray(0, offset));
	for (let i = offset; i < parameters.length; i++) {
		const [row, unit] = [Math.floor((i - offset) / units), (i - offset) % units];
		// A softmax over (0, z) equals the sigmoid of z.
		all[offset + row * wantedUnits + unit + (isSplit ? 1 : 0)] = parameters[i]!;
	}
	return {
		model: wanted,
		parameters: all,
		choice: {
			...(isRegression ? { kind: REGRESSIONS[wanted.task] } : layersOf(wanted)),
			start: toHex(parametersHash(wanted, all)),
		},
	};
}

const REGRESSIONS = {
	regression: "linear_regression",
	binary: "logistic_regression",
	multiclass: "softmax_regression",
} as const;

/** Returns the model's layers except the last, which is determined by the labels. */
function layersOf({ inputShape, layers }: Model): Extract<ModelChoice, { kind: "layers" }> {
	return {
		kind: "layers",
		...(inputShape === undefined ? {} : { inputShape }),
		layers: layers.slice(0, -1),
	};
}
