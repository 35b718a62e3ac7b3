/** The performance of a classifier, in two passes. */
import { log } from "../../statistics/elementary.ts";
import { buildLogInterval } from "./intervals.ts";
import { combineStatistics, type Row, type Statistic, sumRows } from "./passes.ts";
import type { ClassificationPlan, Edges } from "./plan.ts";
import { clipProbability, measureProbabilities, type Target } from "./probabilities.ts";
import { addToMean, estimateCalibrationCurve, estimateRatios, toMean, toProportion } from "./ratios.ts";
import type { ClassPerformance, Measures, Performance } from "./report.ts";
import { estimateDecisionCurve, tabulateThresholds } from "./thresholds.ts";

export function* measureClassifier(plan: ClassificationPlan): Statistic<Performance> {
	const isBinary = plan.outputs.length === 1;
	const targets = plan.outputs.map(({ fine, refinement }, output): Target => {
		const positive = isBinary ? 1 : output;
		return {
			output,
			edges: fine,
			refinement,
			hasPersons: plan.hasPersons,
			isCase: (row) => row.outcome === positive,
			weigh: (row) => row.weight,
		};
	});

	const [{ each, meanAuc }, errors, decisionCurve, described] = yield* combineStatistics([
		measureProbabilities(targets),
		measureErrors(plan.outputs.length),
		estimateDecisionCurve(plan.decisionThresholds, targets[0]!),
		combineStatistics(
			targets.map((target, i) =>
				describeClass(target, plan.outputs[i]!.curve, plan.outputs[i]!.thresholds ?? plan.thresholds),
			),
		),
	]);
	const classes = described.map((one, i) => ({ ...one, measures: { ...each[i], ...one.measures } }));
	if (!isBinary) return { measures: { auc: meanAuc, ...errors }, classes };

	const positive = classes[0]!;
	return { ...positive, measures: { ...positive.measures, ...errors }, decisionCurve };
}

export function* describeClass(target: Target, curve: Edges, thresholds: Edges): Statistic<ClassPerformance> {
	const { output, isCase } = target;
	const [[events], [predicted, observed], calibration, table] = yield* combineStatistics([
		sumRows(1, (sums, row) => {
			sums[0]! += Number(isCase(row));
		}),
		estimateRatios(2, (sums, row) => {
			addToMean(sums, 0, row.predictions[output]!, row.weight);
			addToMean(sums, 1, Number(isCase(row)), row.weight);
		}),
		estimateCalibrationCurve(curve, output, (row) => Number(isCase(row)), toProportion),
		tabulateThresholds(thresholds, target),
	]);
	const measures = { meanPredicted: toMean(predicted), meanObserved: toProportion(observed) };
	return { events: events!, measures, calibration, thresholds: table };
}

/**
 * Returns a row's Brier score. As in scikit-learn, it is at most 1 with two classes, and at most 2 with more.
 * @param first the index of the model's first output among the row's predictions
 */
export function computeSquaredError({ predictions, outcome }: Row, first: number, outputs: number): number {
	let squares = 0;
	for (let i = 0; i < outputs; i++) {
		const error = (outputs === 1 ? outcome : Number(i === outcome)) - predictions[first + i]!;
		squares += error * error;
	}
	return squares;
}

/** @param first as for {@link computeSquaredError} */
export function computeLogLoss({ predictions, outcome }: Row, first: number, outputs: number): number {
	if (outputs > 1) return -log(clipProbability(predictions[first + outcome]!));
	return -log(clipProbability(outcome === 1 ? predictions[first]! : 1 - predictions[first]!));
}

function* measureErrors(outputs: number): Statistic<Measures> {
	const [brier, logLoss, accuracy] = yield* estimateRatios(3, (sums, row) => {
		const { predictions, outcome, weight } = row;
		let likeliest = Number(outputs === 1 && predictions[0]! > 0.5);
		for (let i = 1; i < outputs; i++) if (predictions[i]! > predictions[likeliest]!) likeliest = i;
		addToMean(sums, 0, computeSquaredError(row, 0, outputs), weight);
		addToMean(sums, 1, computeLogLoss(row, 0, outputs), weight);
		addToMean(sums, 2, Number(likeliest === outcome), weight);
	});
	return {
		brier: brier && buildLogInterval(brier),
		logLoss: logLoss && buildLogInterval(logLoss),
		accuracy: toProportion(accuracy),
	};
}
