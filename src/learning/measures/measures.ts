/** Exact evaluation metrics, with scikit-learn's definitions. */

import { exactR2, type Predictions, requirePredictions } from "./predictions.ts";
import { exactAuc } from "./ranking.ts";
import { Tally } from "./tally.ts";
import { classMeasuresOf, type Measures } from "./testMetrics.ts";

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

function unboundedErrors(predictions: Predictions): Measures {
	const { outputs, labels } = predictions;
	const errors = Array.from(labels, (label, row) => outputs[row]! - label);
	const squared = mean(errors.map((error) => error * error));
	return {
		meanAbsoluteError: mean(errors.map(Math.abs)),
		rootMeanSquaredError: Math.sqrt(squared),
		r2: exactR2(predictions),
	};
}

function mean(values: readonly number[]): number {
	return values.reduce((sum, value) => sum + value, 0) / values.length;
}
