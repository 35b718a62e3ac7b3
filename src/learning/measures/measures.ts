/** How good predictions are, exactly. The definitions are scikit-learn's. */
import { classMeasuresOf } from "./figures.ts";
import { type Predictions, requirePredictions } from "./predictions.ts";
import { exactAuc } from "./ranking.ts";
import { Tally } from "./tally.ts";

/** A measure is absent where it is not defined: for the other task, or an AUC where all labels are one. */
export interface Measures<Figure = number> {
	readonly accuracy?: Figure | undefined;
	/** Area under the ROC curve; with more than two classes the mean of each against the rest. */
	readonly auc?: Figure | undefined;
	/** Of class 1; with more than two classes the mean over those that occur or are predicted. */
	readonly f1?: Figure | undefined;
	/** Expected calibration error in equal bins: of class 1, or with more classes of the most probable one. */
	readonly calibrationError?: Figure | undefined;
	readonly meanAbsoluteError?: Figure | undefined;
	readonly rootMeanSquaredError?: Figure | undefined;
	/** The share of the labels' variance that the model explains. */
	readonly r2?: Figure | undefined;
}

/** @throws AlthingError `analysis.bad_predictions` */
export function measure(predictions: Predictions): Measures {
	requirePredictions(predictions);
	const { classes } = predictions;
	if (classes === 0) return unboundedErrors(predictions);
	const tally = new Tally({
		classes,
		bounds: [0, 1],
		scoreBins: 1,
		groups: 0,
		sites: 0,
		hasReference: false,
	});
	tally.add({ predictions });
	const { accuracy, f1, calibrationError } = classMeasuresOf(tally, 0);
	return {
		accuracy: accuracy?.value,
		auc: exactAuc(predictions)?.value,
		f1: f1?.value,
		calibrationError: calibrationError?.value,
	};
}

function unboundedErrors({ outputs, labels }: Predictions): Measures {
	const errors = Array.from(labels, (label, row) => outputs[row]! - label);
	const centre = mean(Array.from(labels));
	const variance = mean(Array.from(labels, (label) => (label - centre) ** 2));
	const squared = mean(errors.map((error) => error * error));
	return {
		meanAbsoluteError: mean(errors.map(Math.abs)),
		rootMeanSquaredError: Math.sqrt(squared),
		r2: variance > 0 ? 1 - squared / variance : undefined,
	};
}

function mean(values: readonly number[]): number {
	return values.reduce((sum, value) => sum + value, 0) / values.length;
}
