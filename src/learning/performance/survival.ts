/**
 * The performance of a survival model, in three passes. At each horizon, a row whose outcome is known is weighted by the
 * inverse of its probability of being uncensored (Graf et al. 1999; Uno et al. 2007). The intervals treat these weights as
 * known, which makes them conservative.
 */
import { getBinFinder } from "./binFinder.ts";
import { estimateConcordance } from "./concordance.ts";
import { buildLogInterval } from "./intervals.ts";
import { estimateCensoring, estimateRisks } from "./kaplanMeier.ts";
import { combineStatistics, type Row, type Statistic, sumRows } from "./passes.ts";
import type { SurvivalPlan } from "./plan.ts";
import { measureProbabilities } from "./probabilities.ts";
import { addToMean, averagePredictions, estimateRatios, toMean } from "./ratios.ts";
import type { HorizonPerformance, Performance } from "./report.ts";

export function* measureSurvivalModel(plan: SurvivalPlan): Statistic<Performance> {
	const [[events], concordance, horizons] = yield* combineStatistics([
		sumRows(1, (sums, row) => {
			sums[0]! += row.outcome;
		}),
		estimateConcordance(plan.concordance, plan.hasPersons),
		measureHorizons(plan),
	]);
	return { events: events!, measures: { concordance }, horizons };
}

function* measureHorizons(plan: SurvivalPlan): Statistic<HorizonPerformance[]> {
	const uncensored = yield* estimateCensoring(plan.times);
	return yield* combineStatistics(plan.horizons.map((_, output) => measureHorizon(plan, output, uncensored)));
}

/** Returns the outcome at one horizon, and the test for a row that is known to be free of the event there. */
export function defineHorizonTarget(
	{ times, horizons, hasPersons }: SurvivalPlan,
	output: number,
	uncensored: Float64Array,
) {
	const { time, fine, refinement } = horizons[output]!;
	const findTime = getBinFinder(times);
	const isCase = (row: Row) => row.outcome === 1 && row.time <= time;
	// A row that is censored exactly at the horizon has been followed for long enough.
	const isControl = (row: Row) => row.time >= time && !isCase(row);
	const uncensoredAtHorizon = uncensored[findTime(time)]!;
	const weigh = (row: Row) => {
		if (isCase(row)) return row.weight / uncensored[findTime(row.time)]!;
		return isControl(row) ? row.weight / uncensoredAtHorizon : 0;
	};
	return { target: { output, edges: fine, refinement, hasPersons, isCase, weigh }, isControl };
}

function* measureHorizon(
	plan: SurvivalPlan,
	output: number,
	uncensored: Float64Array,
): Statistic<HorizonPerformance> {
	const { times, horizons } = plan;
	const { time, curve } = horizons[output]!;
	const { target, isControl } = defineHorizonTarget(plan, output, uncensored);
	const { isCase, weigh } = target;
	const findRisk = getBinFinder(curve);
	const groups = curve.length + 1;
	const findGroup = (row: Row) => findRisk(row.predictions[output]!);

	const [[events = 0, eventFree = 0], { each }, [brier, predicted], [observed], risks, means] =
		yield* combineStatistics([
			sumRows(2, (sums, row) => {
				sums[0]! += Number(isCase(row));
				sums[1]! += Number(isControl(row));
			}),
			measureProbabilities([target]),
			estimateRatios(2, (sums, row) => {
				const risk = row.predictions[output]!;
				const error = Number(isCase(row)) - risk;
				addToMean(sums, 0, error * error, weigh(row));
				addToMean(sums, 1, risk, row.weight);
			}),
			estimateRisks(times, time, 1, () => 0),
			estimateRisks(times, time, groups, findGroup),
			averagePredictions(curve, output),
		]);
	if (eventFree === 0) return { time, events, eventFree, measures: {}, calibration: [] };

	const measures = {
		...each[0],
		meanPredicted: toMean(predicted),
		meanObserved: observed,
		brier: brier && buildLogInterval(brier),
	};
	const calibration = means.flatMap((mean, group) => (mean ? { ...mean, observed: risks[group] } : []));
	return { time, events, eventFree, measures, calibration };
}
