/** How good predictions are, exactly. The definitions are scikit-learn's. */
import { type Predictions, predictedClass, probabilityOf, requirePredictions } from "./predictions.ts";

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

const CALIBRATION_BINS = 10;

/** @throws AlthingError `analysis.bad_predictions` */
export function measure(predictions: Predictions): Measures {
	requirePredictions(predictions);
	const { classes, outputs } = predictions;
	const labels = Array.from(predictions.labels);
	if (classes === 0) {
		const centre = mean(labels);
		const variance = mean(labels.map((label) => (label - centre) ** 2));
		const squared = mean(labels.map((label, row) => (outputs[row]! - label) ** 2));
		return {
			meanAbsoluteError: mean(labels.map((label, row) => Math.abs(outputs[row]! - label))),
			rootMeanSquaredError: Math.sqrt(squared),
			r2: variance > 0 ? 1 - squared / variance : undefined,
		};
	}
	const predicted = labels.map((_, row) => predictedClass(predictions, row));
	const excess = new Float64Array(CALIBRATION_BINS);
	for (const [row, label] of labels.entries()) {
		const stated = classes === 2 ? 1 : predicted[row]!;
		const probability = probabilityOf(predictions, row, stated);
		excess[Math.max(0, Math.ceil(probability * CALIBRATION_BINS) - 1)]! +=
			probability - Number(label === stated);
	}
	const overClasses = (of: (label: number) => number) => {
		const defined = (classes === 2 ? [1] : [...Array(classes).keys()]).map(of).filter(Number.isFinite);
		return defined.length === 0 ? undefined : mean(defined);
	};
	const share = (holds: (label: number, row: number) => boolean) =>
		labels.filter(holds).length / labels.length;
	return {
		accuracy: share((label, row) => label === predicted[row]),
		auc: overClasses((one) => areaUnderCurve(predictions, one)),
		f1: overClasses(
			(one) =>
				(2 * share((label, row) => label === one && predicted[row] === one)) /
				(share((label) => label === one) + share((_, row) => predicted[row] === one)),
		),
		calibrationError: excess.reduce((sum, one) => sum + Math.abs(one), 0) / labels.length,
	};
}

function areaUnderCurve(predictions: Predictions, label: number): number {
	const scores = Float64Array.from(predictions.labels, (_, row) => probabilityOf(predictions, row, label));
	const positives = scores.filter((_, row) => predictions.labels[row] === label).sort();
	const negatives = scores.filter((_, row) => predictions.labels[row] !== label).sort();
	let [below, atMost, pairs] = [0, 0, 0];
	for (const score of positives) {
		while (negatives[below]! < score) below++;
		while (negatives[atMost]! <= score) atMost++;
		pairs += (below + atMost) / 2;
	}
	return pairs / (positives.length * negatives.length);
}

function mean(values: readonly number[]): number {
	return values.reduce((sum, value) => sum + value, 0) / values.length;
}
