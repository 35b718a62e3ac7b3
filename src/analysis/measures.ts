/** The exact metrics of a simulated model, without intervals, and its distance to another. The definitions are scikit-learn's. */
import { AlthingError } from "../../crypto/error.ts";
import { type Distance, distanceAt } from "../learning/measures/distance.ts";
import { logLossAt, type Predictions, requirePredictions } from "../learning/measures/predictions.ts";
import { Tally } from "../learning/measures/tally.ts";
import { classMeasuresOf, type Measures } from "../learning/measures/testMetrics.ts";
import { computeAuc, toScoredRows } from "../learning/performance/localMeasures.ts";
import { runOnRows } from "../learning/performance/localRows.ts";
import { measureRegressionErrors } from "../learning/performance/regression.ts";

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

/** How much worse the model ranks or predicts than the reference. With a rare class, its accuracy may be just as high. */
export interface SkillLost {
	readonly aucLost?: number | undefined;
	readonly logLossAdded?: number | undefined;
	readonly r2Lost?: number | undefined;
}

/** @throws AlthingError `analysis.bad_predictions`, including when the two cover different records */
export function distance(model: Predictions, reference: Predictions): Distance & SkillLost {
	requirePredictions(model);
	requirePredictions(reference);
	const { classes, labels } = model;
	const rows = labels.length;
	if (classes !== reference.classes || rows !== reference.labels.length) {
		throw new AlthingError(
			"analysis.bad_predictions",
			"Two models can only be compared on the same records and classes.",
		);
	}
	let [apart, differing, lost, added] = [0, 0, 0, 0];
	for (let row = 0; row < rows; row++) {
		const one = distanceAt(model, reference, row);
		apart += one.outputDistance;
		differing += one.disagreement;
		lost += one.accuracyLost;
		if (classes > 0) added += logLossAt(model, row) - logLossAt(reference, row);
	}

	const [own, other] = [model, reference].map((one) => measure(one)[classes === 0 ? "r2" : "auc"]);
	const skillLost = own === undefined || other === undefined ? undefined : other - own;
	const outputDistance = apart / rows;
	if (classes === 0) return { outputDistance, r2Lost: skillLost };
	return {
		outputDistance,
		disagreement: differing / rows,
		accuracyLost: lost / rows,
		aucLost: skillLost,
		logLossAdded: added / rows,
	};
}
