/**
 * The distance between two models' predictions on the same records, typically a private model and its
 * non-private baseline.
 */
import { type Predictions, predictedClass, probabilityOf } from "./predictions.ts";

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
