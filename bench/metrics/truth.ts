/** A model's metrics on a whole population, from their definitions. It shares no code with the metrics that it checks. */
import type { Predictions } from "../../src/learning/measures/predictions.ts";

/** By the names of reports.ts. */
export type Truth = Readonly<Record<string, number>>;

type Mean = (value: (row: number) => number) => number;

const CALIBRATION_BINS = 10;

/**
 * @param unitStarts each unit counts once, with the mean of its rows
 * @param maxLogLoss the cap on a record's log loss, which the reports state
 */
export function computeTruth(predictions: Predictions, unitStarts: Uint32Array, maxLogLoss: number): Truth {
	const weights = weighRows(unitStarts);
	const mean = averageWith(weights);
	return predictions.classes === 0
		? measureValues(predictions, mean)
		: measureClasses(predictions, mean, weights, maxLogLoss);
}

/** Returns a regression's metrics under the caps that a report with noise states. */
export function computeCappedTruth(
	{ outputs, labels }: Pick<Predictions, "outputs" | "labels">,
	unitStarts: Uint32Array,
	{ errorCap, gainCap, centre }: { errorCap: number; gainCap: number; centre: number },
): Truth {
	const mean = averageWith(weighRows(unitStarts));
	const limit = (value: number, below: number, above = below) => Math.max(-below, Math.min(above, value));
	const error = (row: number) => limit(outputs[row]! - labels[row]!, errorCap);
	const saved = (row: number) => (labels[row]! - centre) ** 2 - (outputs[row]! - labels[row]!) ** 2;
	const offset = mean((row) => limit(labels[row]! - centre, Math.max(errorCap, gainCap)));
	const gain = mean((row) => limit(saved(row), Math.min(errorCap, gainCap) ** 2, gainCap ** 2)) - offset ** 2;
	const squaredError = mean((row) => error(row) ** 2);
	return {
		"R²": gain / (gain + squaredError),
		"mean absolute error": mean((row) => Math.abs(error(row))),
		RMSE: Math.sqrt(squaredError),
		bias: mean(error),
	};
}

function averageWith(weights: Float64Array): Mean {
	return (value) => weights.reduce((sum, weight, row) => sum + weight * value(row), 0);
}

function weighRows(unitStarts: Uint32Array): Float64Array {
	const weights = new Float64Array(unitStarts.at(-1)!);
	const units = unitStarts.length - 1;
	for (let unit = 0; unit < units; unit++) {
		const [start, end] = [unitStarts[unit]!, unitStarts[unit + 1]!];
		weights.fill(1 / (end - start) / units, start, end);
	}
	return weights;
}

function measureValues({ outputs, labels }: Predictions, mean: Mean): Truth {
	const [label, prediction] = [mean((row) => labels[row]!), mean((row) => outputs[row]!)];
	const squaredError = mean((row) => (outputs[row]! - labels[row]!) ** 2);
	const median = Float64Array.from(labels).sort()[labels.length >> 1]!;
	return {
		"R²": 1 - squaredError / mean((row) => (labels[row]! - label) ** 2),
		"mean absolute error": mean((row) => Math.abs(outputs[row]! - labels[row]!)),
		RMSE: Math.sqrt(squaredError),
		bias: prediction - label,
		"mean label": label,
		"mean prediction": prediction,
		"baseline error": mean((row) => Math.abs(labels[row]! - median)),
	};
}

function measureClasses(
	predictions: Predictions,
	mean: Mean,
	weights: Float64Array,
	maxLogLoss: number,
): Truth {
	const { classes, outputs, labels } = predictions;
	const all = Array.from({ length: classes }, (_, label) => label);
	const probability = (row: number, label: number) => {
		if (classes > 2) return outputs[row * classes + label]!;
		return label === 1 ? outputs[row]! : 1 - outputs[row]!;
	};
	const answers = Array.from(labels, (_, row) =>
		all.reduce((best, label) => (probability(row, label) > probability(row, best) ? label : best)),
	);
	const ranked = classes === 2 ? [1] : all;
	const overRanked = (metric: (label: number) => number) =>
		ranked.reduce((sum, label) => sum + metric(label), 0) / ranked.length;
	const share = (values: ArrayLike<number>, label: number) => mean((row) => Number(values[row] === label));
	const stated = (row: number) => (classes === 2 ? 1 : answers[row]!);
	const binOf = (row: number) => Math.max(0, Math.ceil(CALIBRATION_BINS * probability(row, stated(row))) - 1);
	const gapIn = (bin: number) =>
		mean(
			(row) =>
				Number(binOf(row) === bin) * (probability(row, stated(row)) - Number(labels[row] === stated(row))),
		);

	return {
		AUC: overRanked((label) => computeAuc(labels, label, (row) => probability(row, label), weights)),
		accuracy: mean((row) => Number(answers[row] === labels[row])),
		"log loss": mean((row) => Math.min(maxLogLoss, -Math.log(probability(row, labels[row]!)))),
		"mean predicted": mean((row) => probability(row, stated(row))),
		"observed rate": mean((row) => Number(labels[row] === stated(row))),
		F1: overRanked(
			(label) =>
				(2 * mean((row) => Number(answers[row] === label && labels[row] === label))) /
				(share(answers, label) + share(labels, label)),
		),
		"calibration error": Array.from({ length: CALIBRATION_BINS }, (_, bin) => Math.abs(gapIn(bin))).reduce(
			(sum, gap) => sum + gap,
		),
		"majority accuracy": Math.max(...all.map((label) => share(labels, label))),
		"baseline loss": all.reduce(
			(sum, label) => sum - share(labels, label) * Math.log(share(labels, label)),
			0,
		),
	};
}

/** Returns the weighted share of pairs in which the record of the class scores higher. Ties count half. */
function computeAuc(
	labels: ArrayLike<number>,
	label: number,
	score: (row: number) => number,
	weights: Float64Array,
): number {
	const byScore = Map.groupBy(weights.keys(), score);
	let [others, own, ordered] = [0, 0, 0];
	for (const value of Float64Array.from(byScore.keys()).sort()) {
		const weigh = (isOwn: boolean) =>
			byScore
				.get(value)!
				.reduce((sum, row) => sum + weights[row]! * Number((labels[row] === label) === isOwn), 0);
		const [tiedOwn, tiedOthers] = [weigh(true), weigh(false)];
		ordered += tiedOwn * (others + tiedOthers / 2);
		others += tiedOthers;
		own += tiedOwn;
	}
	return ordered / (own * others);
}
