/** Calibrates a linear model or a perceptron of two classes, in its own last rounds. */
import type { WriteRow } from "#src/jobs/kernel/statistic.ts";
import type { ActivationFunction } from "#src/learning/layers.ts";
import { type Model, outputUnits, parameterCount, parameterLayout } from "#src/learning/model.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";
import { type Calibration, calibrationLength, calibrationWriter } from "./calibration.ts";

export const CALIBRATION_LENGTH = calibrationLength(2);
const SHARE_OF_ROUNDS = 0.1;
/** Rows are scored one at a time, outside the runtime. A larger network would take much longer than in training. */
const MAX_PARAMETERS = 2 ** 17;

const ACTIVATIONS: Partial<Record<ActivationFunction, (value: number) => number>> = {
	relu: (value) => Math.max(0, value),
	tanh: Math.tanh,
	sigmoid: (value) => 1 / (1 + Math.exp(-value)),
};

/** Returns the number of a job's last rounds that calibrate its model. */
export function calibrationRounds({ training }: Pick<ResolvedJobSpec, "training">, model: Model): number {
	const hasTwoClasses = model.task === "binary" || (model.task === "multiclass" && outputUnits(model) === 2);
	const applies = training.calibration === true && hasTwoClasses && parameterCount(model) <= MAX_PARAMETERS;
	return applies ? Math.floor(SHARE_OF_ROUNDS * training.rounds) : 0;
}

/**
 * Returns the function that writes a row's vector in a round of calibration.
 * @param parameters of the uncalibrated network
 * @param remaining the rounds after this one
 */
export function calibrationRows(
	{ model, parameters }: { readonly model: Model; readonly parameters: Float32Array },
	calibration: Calibration,
	remaining: number,
): WriteRow {
	const [logitsOf, write] = [logitsFunction(model, parameters), calibrationWriter(calibration, remaining)];
	return ({ features, label }, into) => {
		const logits = logitsOf(features);
		write(logits.length === 1 ? [0, logits[0]!] : logits, label, into);
	};
}

/** @param model has only dense layers with biases, and their activations */
function logitsFunction(model: Model, parameters: Float32Array): (inputs: Float32Array) => ArrayLike<number> {
	const tensors = parameterLayout(model).map(({ offset, length }) =>
		parameters.subarray(offset, offset + length),
	);
	const activation = model.layers.find((layer) => layer.kind === "activation")?.function;
	const activate = ACTIVATIONS[activation ?? "relu"]!;
	return (inputs) => {
		let values: ArrayLike<number> = inputs;
		for (let at = 0; at < tensors.length; at += 2) {
			const [kernel, sums] = [tensors[at]!, Float64Array.from(tensors[at + 1]!)];
			for (let i = 0; i < values.length; i++)
				for (let unit = 0; unit < sums.length; unit++)
					sums[unit]! += values[i]! * kernel[i * sums.length + unit]!;
			values = at + 2 < tensors.length ? sums.map(activate) : sums;
		}
		return values;
	};
}

/** Returns the parameters with the calibration folded into the last layer. */
export function withCalibration(
	model: Model,
	parameters: Float32Array,
	{ slope, offsets }: Calibration,
): Float32Array {
	const [kernel, bias] = parameterLayout(model).slice(-2);
	const shifts = bias!.length === 1 ? [offsets[1]! - offsets[0]!] : offsets;
	return parameters.map((value, i) => {
		if (i < kernel!.offset) return value;
		return slope * value + (i < bias!.offset ? 0 : shifts[i - bias!.offset]!);
	});
}
