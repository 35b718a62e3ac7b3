/**
 * The distance between two models' predictions on the same records, typically a private model and its
 * non-private baseline.
 */
import { AlthingError } from "../../../crypto/error.ts";
import { measure } from "./measures.ts";
import {
	logLossAt,
	type Predictions,
	predictedClass,
	probabilityOf,
	requirePredictions,
} from "./predictions.ts";

export interface Distance<Figure = number> {
	/**
	 * The mean total variation distance between the predicted probabilities or, for regression, the mean
	 * absolute difference.
	 */
	readonly outputDistance: Figure;
	/** The fraction of records that the two models classify differently. */
	readonly disagreement?: Figure | undefined;
	/** The reference's accuracy minus the model's. */
	readonly accuracyLost?: Figure | undefined;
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

/** Returns the distances for one record. */
export function distanceAt(
	model: Predictions,
	reference: Predictions,
	row: number,
): Record<keyof Distance, number> {
	const { classes, labels } = model;
	let outputDistance = classes === 0 ? Math.abs(model.outputs[row]! - reference.outputs[row]!) : 0;
	for (let label = 0; label < classes; label++) {
		outputDistance += Math.abs(probabilityOf(model, row, label) - probabilityOf(reference, row, label)) / 2;
	}
	const [own, other] = [predictedClass(model, row), predictedClass(reference, row)];
	const accuracyLost = Number(other === labels[row]) - Number(own === labels[row]);
	return { outputDistance, disagreement: Number(own !== other), accuracyLost };
}
