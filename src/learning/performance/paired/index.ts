/**
 * Compares two models on the same rows. Each row's `predictions` hold those of the model, then those of the other model,
 * and for survival finally the other model's score.
 */
import { computeLogLoss, computeSquaredError } from "../classification.ts";
import { estimateCensoring } from "../kaplanMeier.ts";
import { combineStatistics, type Row, type Statistic, sumRows } from "../passes.ts";
import type { ClassificationPlan, EvaluationPlan, SurvivalPlan } from "../plan.ts";
import type { Target } from "../probabilities.ts";
import { MIN_RELATIVE_SPREAD } from "../regression.ts";
import type { ComparedMeasures, PairedPerformance } from "../report.ts";
import { defineHorizonTarget } from "../survival.ts";
import { countPersons, countUnits } from "../units.ts";
import { type Contrast, compareByJackknife, contrastMeanLoss } from "./gains.ts";
import { compareAucs, compareConcordances, type PairedTarget } from "./rankings.ts";

/**
 * @param other has the same task. For survival, it has the same horizons or none
 * @param onlyRanks whether the other classifier's outputs are not probabilities, so that only the AUC is compared
 */
export function* comparePerformance(
	model: EvaluationPlan,
	other: EvaluationPlan,
	onlyRanks = false,
): Statistic<PairedPerformance> {
	if (model.task === "survival") return yield* compareSurvivalModels(model, other as SurvivalPlan);
	if (model.task === "regression") return { measures: yield* compareRegressions() };
	return { measures: yield* compareClassifiers(model, other as ClassificationPlan, onlyRanks) };
}

function* compareClassifiers(
	model: ClassificationPlan,
	other: ClassificationPlan,
	onlyRanks: boolean,
): Statistic<ComparedMeasures> {
	const { length: outputs } = model.outputs;
	const counting = model.outputs.map(({ fine }, output) => {
		const positive = outputs === 1 ? 1 : output;
		const own: Target = {
			output,
			edges: fine,
			hasPersons: model.hasPersons,
			isCase: (row) => row.outcome === positive,
			weigh: (row) => row.weight,
		};
		return pairTargets(own, { ...own, output: outputs + output, edges: other.outputs[output]!.fine });
	});
	const [[units = 0], classes] = yield* combineStatistics([
		countUnits([() => true]),
		combineStatistics(counting),
	]);
	if (onlyRanks) return { auc: yield* compareAucs(classes, units) };

	const addLosses = (sums: Float64Array, row: Row) => {
		sums[0]! += row.weight;
		for (let model = 0; model < 2; model++) {
			sums[1 + model]! += row.weight * computeSquaredError(row, model * outputs, outputs);
			sums[3 + model]! += row.weight * computeLogLoss(row, model * outputs, outputs);
		}
	};
	// A rare class holds most of the loss, so it limits the degrees of freedom.
	const informative = Math.max(...classes.map(({ rarer }) => rarer));
	const [auc, [brier, logLoss]] = yield* combineStatistics([
		compareAucs(classes, units),
		compareByJackknife(5, addLosses, [contrastMeanLoss(1), contrastMeanLoss(3)], { units, informative }),
	]);
	return { auc, brier, logLoss };
}

function* pairTargets(own: Target, other: Target): Statistic<PairedTarget> {
	// Independent rows are counted too, as one person each.
	const counts = yield* countPersons({ ...own, hasPersons: true });
	return { targets: [own, other], rarer: Math.min(...counts) };
}

function* compareRegressions(): Statistic<ComparedMeasures> {
	const [[units = 0], [weight = 0, observed = 0]] = yield* combineStatistics([
		countUnits([() => true]),
		sumRows(2, (sums, row) => {
			sums[0]! += row.weight;
			sums[1]! += row.weight * row.outcome;
		}),
	]);
	const mean = observed / weight;

	// After the weight come both absolute errors, both squared errors, and two moments of the centered outcome.
	const add = (sums: Float64Array, { predictions, outcome, weight: own }: Row) => {
		sums[0]! += own;
		for (let model = 0; model < 2; model++) {
			const error = outcome - predictions[model]!;
			sums[1 + model]! += own * Math.abs(error);
			sums[3 + model]! += own * error * error;
		}
		sums[5]! += own * (outcome - mean);
		sums[6]! += own * (outcome - mean) * (outcome - mean);
	};
	const explained: Contrast = {
		measure(totals, model) {
			const spread = totals[6]! - (totals[5]! * totals[5]!) / totals[0]!;
			const varies = Math.sqrt(spread / totals[0]!) > MIN_RELATIVE_SPREAD * Math.abs(mean);
			return varies ? 1 - totals[3 + model]! / spread : Number.NaN;
		},
		isLoss: false,
	};
	const root: Contrast = {
		measure: (totals, model) => Math.sqrt(Math.max(0, totals[3 + model]!) / totals[0]!),
		isLoss: true,
	};
	const contrasts = [explained, contrastMeanLoss(1), root];
	const size = { units, informative: units };
	const [r2, meanAbsoluteError, rootMeanSquaredError] = yield* compareByJackknife(7, add, contrasts, size);
	return { r2: Number.isNaN(r2!.model) ? undefined : r2, meanAbsoluteError, rootMeanSquaredError };
}

function* compareSurvivalModels(model: SurvivalPlan, other: SurvivalPlan): Statistic<PairedPerformance> {
	const [[units = 0, events = 0], uncensored] = yield* combineStatistics([
		countUnits([() => true, (row) => row.outcome === 1]),
		estimateCensoring(model.times),
	]);
	const { length: outputs } = model.horizons;
	const otherScore = outputs + other.horizons.length;
	const [concordance, horizons] = yield* combineStatistics([
		compareConcordances([model.concordance, other.concordance], otherScore, { events, units }),
		combineStatistics(
			other.horizons.map(({ time, fine }, output) => {
				const { target } = defineHorizonTarget(model, output, uncensored);
				return compareAtHorizon(time, target, { ...target, output: outputs + output, edges: fine }, units);
			}),
		),
	]);
	return { measures: { concordance }, horizons };
}

function* compareAtHorizon(time: number, own: Target, other: Target, units: number) {
	const paired = yield* pairTargets(own, other);
	if (paired.rarer === 0) return { time, measures: {} };

	const addErrors = (sums: Float64Array, row: Row) => {
		const [weight, outcome] = [own.weigh(row), Number(own.isCase(row))];
		const [first, second] = [
			outcome - row.predictions[own.output]!,
			outcome - row.predictions[other.output]!,
		];
		sums[0]! += weight;
		sums[1]! += weight * first * first;
		sums[2]! += weight * second * second;
	};
	const [auc, [brier]] = yield* combineStatistics([
		compareAucs([paired], units),
		compareByJackknife(3, addErrors, [contrastMeanLoss(1)], { units, informative: paired.rarer }),
	]);
	return { time, measures: { auc, brier } };
}
