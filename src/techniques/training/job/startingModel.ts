/**
 * Training that goes on from a model somebody has: a job names it by the hash that is on its card, and
 * every participant holds the same parameters before the first round.
 */
import { toHex } from "../../../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../../../crypto/error.ts";
import { allFinite } from "../../../learning/finite.ts";
import type { TrainedModel } from "../../../learning/formats/trainedModel.ts";
import { float32InBytes } from "../../../learning/littleEndian.ts";
import {
	type Model,
	outputUnits,
	parameterCount,
	parameterLayout,
	parametersHash,
	parseModel,
} from "../../../learning/model.ts";
import type { ResolvedJobSpec } from "./jobSpec.ts";
import { type ModelChoice, modelFor } from "./modelChoice.ts";

/** What a job wants its first parameters to be. */
export interface StartingModel {
	/** Canonical hash of the network with its parameters, as on a model card. */
	readonly hash: string;
	/** Whether anything bounds what the first rounds' sums tell of a record under a model made to make them tell. */
	readonly noised: boolean;
	/**
	 * @param bytes little-endian float32 parameters, from wherever they came
	 * @throws AlthingError `job.other_starting_model` when they are not those that the job names
	 */
	read(bytes: Uint8Array): Float32Array;
}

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
				`the model ${hash} is no ${spec.model.kind} network for data set ${spec.data.set} with these settings: \`althing model import\` prints what goes under "model" in the job's file`,
				{ model: hash },
			);
		},
	};
}

/** A model of a file as a job can train it. */
export interface TrainableModel extends TrainedModel {
	/** What a job's file says under `model` to go on from it. */
	readonly choice: ModelChoice & { readonly start: string };
}

/**
 * Jobs end in a dense layer with biases, and tell two classes apart by two outputs but for logistic
 * regression: a file's last layer is brought into that form, which changes none of its predictions.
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
		// Outputs of 0 and z say as two what z says alone.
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

/** The last layer is left out: it follows from the labels. */
function layersOf({ inputShape, layers }: Model): Extract<ModelChoice, { kind: "layers" }> {
	return {
		kind: "layers",
		...(inputShape === undefined ? {} : { inputShape }),
		layers: layers.slice(0, -1),
	};
}
