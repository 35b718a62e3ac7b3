/** What follows from acting on every row whose predicted probability reaches a threshold. */
import { getBinFinder } from "./binFinder.ts";
import { buildWaldInterval, buildWilsonInterval } from "./intervals.ts";
import { combineStatistics, type Statistic } from "./passes.ts";
import type { Edges } from "./plan.ts";
import type { Target } from "./probabilities.ts";
import { addToMean, estimateCellRatios, type Ratio, toProportion } from "./ratios.ts";
import type { DecisionPoint, ThresholdRow } from "./report.ts";
import { countPersons } from "./units.ts";

const [POSITIVE_RATE, SENSITIVITY, SPECIFICITY, POSITIVE_VALUE, NEGATIVE_VALUE] = [0, 1, 2, 3, 4];
const PROPORTIONS = 5;

/** A row's outcome, and the decision that one threshold makes for it. */
interface Decision {
	readonly threshold: number;
	readonly isPositive: boolean;
	readonly hasEvent: boolean;
}

/**
 * Estimates `count` ratios at each threshold, for a target whose rows keep their own weights.
 * @param add adds a row of weight 1 to the ratios of one threshold, as for `estimateRatios`
 */
function* estimateAtThresholds(
	thresholds: Edges,
	{ output, isCase }: Target,
	count: number,
	add: (sums: Float64Array, decision: Decision) => void,
): Statistic<(Ratio | undefined)[][]> {
	const countReached = getBinFinder(thresholds);
	const terms = Array.from({ length: 2 * (thresholds.length + 1) }, (_, cell) => {
		const sums = new Float64Array(2 * count * thresholds.length);
		for (const [i, threshold] of thresholds.entries())
			add(sums.subarray(2 * count * i), { threshold, isPositive: i < cell >> 1, hasEvent: cell % 2 === 1 });
		return sums;
	});
	const ratios = yield* estimateCellRatios(
		terms,
		(row) => 2 * countReached(row.predictions[output]!) + Number(isCase(row)),
	);
	return Array.from(thresholds, (_, i) => ratios.slice(count * i, count * (i + 1)));
}

export function* tabulateThresholds(thresholds: Edges, target: Target): Statistic<ThresholdRow[]> {
	const estimating = estimateAtThresholds(
		thresholds,
		target,
		PROPORTIONS,
		(sums, { isPositive, hasEvent }) => {
			const correct = Number(isPositive === hasEvent);
			addToMean(sums, POSITIVE_RATE, Number(isPositive), 1);
			addToMean(sums, hasEvent ? SENSITIVITY : SPECIFICITY, correct, 1);
			addToMean(sums, isPositive ? POSITIVE_VALUE : NEGATIVE_VALUE, correct, 1);
		},
	);
	const [found, [cases, controls]] = yield* combineStatistics([estimating, countPersons(target)]);
	const toRate = (ratio: Ratio | undefined, persons: number) =>
		ratio && buildWilsonInterval(ratio, Math.max(ratio.denominator, persons));
	return found.map((ratios, i) => ({
		threshold: thresholds[i]!,
		positiveRate: toProportion(ratios[POSITIVE_RATE]),
		sensitivity: toRate(ratios[SENSITIVITY], cases),
		specificity: toRate(ratios[SPECIFICITY], controls),
		positivePredictiveValue: toProportion(ratios[POSITIVE_VALUE]),
		negativePredictiveValue: toProportion(ratios[NEGATIVE_VALUE]),
	}));
}

/** Returns the net benefit at each threshold t: (true positives - false positives × t / (1 - t)) / n (Vickers and Elkin 2006). */
export function* estimateDecisionCurve(thresholds: Edges, target: Target): Statistic<DecisionPoint[]> {
	const found = yield* estimateAtThresholds(
		thresholds,
		target,
		2,
		(sums, { threshold, isPositive, hasEvent }) => {
			const benefit = hasEvent ? 1 : -threshold / (1 - threshold);
			addToMean(sums, 0, isPositive ? benefit : 0, 1);
			addToMean(sums, 1, benefit, 1);
		},
	);
	return found.flatMap(([ofModel, ofAll], i) =>
		ofModel
			? { threshold: thresholds[i]!, netBenefit: buildWaldInterval(ofModel), treatAll: ofAll!.value }
			: [],
	);
}
