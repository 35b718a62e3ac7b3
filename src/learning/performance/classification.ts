/** The performance of a classifier, in two passes. */
import { log } from "../../statistics/elementary.ts";
import { buildLogInterval } from "./intervals.ts";
import { combineStatistics, type Statistic, sumRows } from "./passes.ts";
import type { ClassificationPlan, Edges } from "./plan.ts";
import { clipProbability, measureProbabilities, type Target } from "./probabilities.ts";
import { addToMean, estimateCalibrationCurve, estimateRatios, toMean, toProportion } from "./ratios.ts";
import type { ClassPerformance, Measures, Performance } from "./report.ts";
import { estimateDecisionCurve, tabulateThresholds } from "./thresholds.ts";

export function* measureClassifier(plan: ClassificationPlan): Statistic<Performance> {
	const isBinary = plan.outputs.length === 1;
	const targets = plan.outputs.map(({ fine }, output): Target => {
		const positive = isBinary ? 1 : output;
		return { output, edges: fine, isCase: (row) => row.outcome === positive, weigh: (row) => row.weight };
	});

	const [{ each, meanAuc }, errors, decisionCurve, described] = yield* combineStatistics([
		measureProbabilities(targets),
		measureErrors(plan.outputs.length),
		estimateDecisionCurve(plan.decisionThresholds, targets[0]!),
		combineStatistics(
			targets.map((target, i) => describeClass(target, plan.outputs[i]!.curve, plan.thresholds)),
		),
	]);
	const classes = described.map((one, i) => ({ ...one, measures: { ...each[i], ...one.measures } }));
	if (!isBinary) return { measures: { auc: meanAuc, ...errors }, classes };

	const positive = classes[0]!;
	return { ...positive, measures: { ...positive.measures, ...errors }, decisionCurve };
}

function* describeClass(target: Target, curve: Edges, thresholds: Edges): Statistic<ClassPerformance> {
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

/** As in scikit-learn, the Brier score of two classes is at most 1, and that of more classes at most 2. */
function* measureErrors(outputs: number): Statistic<Measures> {
	const [brier, logLoss, accuracy] = yield* estimateRatios(3, (sums, { predictions, outcome, weight }) => {
		let squares = 0;
		let likeliest = 0;
		let ofOutcome = predictions[outcome]!;
		if (outputs === 1) {
			const probability = predictions[0]!;
			squares = (outcome - probability) * (outcome - probability);
			likeliest = Number(probability > 0.5);
			ofOutcome = outcome === 1 ? probability : 1 - probability;
		} else
			for (let i = 0; i < outputs; i++) {
				const error = Number(i === outcome) - predictions[i]!;
				squares += error * error;
				if (predictions[i]! > predictions[likeliest]!) likeliest = i;
			}
		addToMean(sums, 0, squares, weight);
		addToMean(sums, 1, -log(clipProbability(ofOutcome)), weight);
		addToMean(sums, 2, Number(likeliest === outcome), weight);
	});
	return {
		brier: brier && buildLogInterval(brier),
		logLoss: logLoss && buildLogInterval(logLoss),
		accuracy: toProportion(accuracy),
	};
}
