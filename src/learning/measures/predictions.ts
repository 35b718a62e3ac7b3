/** Predictions and labels in the model-independent form that all metrics use. */
import { AlthingError } from "#crypto/error.ts";

export interface Predictions {
	/** 0 for a regression. */
	readonly classes: number;
	/**
	 * Row-major outputs: the value (regression), the probability of class 1 (two classes), or the probability
	 * of each class.
	 */
	readonly outputs: ArrayLike<number>;
	/** One per row: the index of its class, or its value in the units of the outputs. */
	readonly labels: ArrayLike<number>;
}

/** Outputs of one row. */
export function widthOf({ classes }: Pick<Predictions, "classes">): number {
	return classes > 2 ? classes : 1;
}

/** Returns the predicted probability of `label`, always in [0, 1]. NaN counts as 0. */
export function probabilityOf({ classes, outputs }: Predictions, row: number, label: number): number {
	const output = classes > 2 ? outputs[row * classes + label]! : outputs[row]!;
	const probability = output > 0 ? Math.min(1, output) : 0;
	return classes === 2 && label === 0 ? 1 - probability : probability;
}

/** Returns the most probable class, or the first one in a tie. */
export function predictedClass(predictions: Predictions, row: number): number {
	let best = 0;
	for (let label = 1; label < predictions.classes; label++) {
		if (probabilityOf(predictions, row, label) > probabilityOf(predictions, row, best)) best = label;
	}
	return best;
}

/**
 * @throws AlthingError `analysis.bad_predictions` if there are no rows, or if outputs and labels do not match
 */
export function requirePredictions(predictions: Predictions): void {
	const { classes, outputs, labels } = predictions;
	const refusal = (why: string) =>
		new AlthingError("analysis.bad_predictions", `The predictions cannot be measured: ${why}.`);
	if (labels.length === 0) throw refusal("there are none");
	if (outputs.length !== labels.length * widthOf(predictions)) {
		throw refusal(`every label needs ${widthOf(predictions)} outputs`);
	}
	for (let row = 0; row < labels.length; row++) {
		const label = labels[row]!;
		if (!Number.isFinite(label)) throw refusal("a label is not a number");
		if (classes > 0 && !(Number.isInteger(label) && label >= 0 && label < classes)) {
			throw refusal(`a label is not one of the ${classes} classes`);
		}
	}
}

/** One record's log loss counts as at most this, as in a job's own metrics. */
export const MAX_LOG_LOSS = 8;

/** Returns a classifier's log loss on one row, from 0 to {@link MAX_LOG_LOSS}. */
export function logLossAt(predictions: Predictions, row: number): number {
	return Math.min(MAX_LOG_LOSS, -Math.log(probabilityOf(predictions, row, predictions.labels[row]!)));
}
