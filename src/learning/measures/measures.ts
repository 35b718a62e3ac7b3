/** Exact evaluation metrics, with scikit-learn's definitions. */

import { computeAuc, toScoredRows } from "../performance/localMeasures.ts";
import { runOnRows } from "../performance/localRows.ts";
import { measureRegressionErrors } from "../performance/regression.ts";
import { type Predictions, requirePredictions } from "./predictions.ts";
import { Tally } from "./tally.ts";
import { classMeasuresOf, type Measures } from "./testMetrics.ts";

/** @throws AlthingError `analysis.bad_predictions` */
export function measure(predictions: Predictions): Measures {
	requirePredictions(predictions);
	const { classes } = predictions;
	if (classes === 0) return measureErrors(predictions);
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
		auc: computeAuc(predictions),
		f1: f1?.value,
		calibrationError: calibrationError?.value,
	};
}

function measureErrors(predictions: Predictions): Measures {
	const found = runOnRows(toScoredRows(predictions), measureRegressionErrors());
	return {
		meanAbsoluteError: found.meanAbsoluteError?.value,
		rootMeanSquaredError: found.rootMeanSquaredError?.value,
		r2: found.r2?.value,
	};
}
