/** What follows from acting on every row whose predicted probability reaches a threshold. */
import { buildWaldInterval } from "./intervals.ts";
import { type Statistic, sumRows, sumSquaredInfluences } from "./passes.ts";
import { type Edges, findBin } from "./plan.ts";
import type { Target } from "./probabilities.ts";
import { addToMean, estimateRatios, toProportion } from "./ratios.ts";
import type { DecisionPoint, ThresholdRow } from "./report.ts";

const [POSITIVE_RATE, SENSITIVITY, SPECIFICITY, POSITIVE_VALUE, NEGATIVE_VALUE] = [0, 1, 2, 3, 4];
const PROPORTIONS = 5;

export function* tabulateThresholds(
	thresholds: Edges,
	{ output, isCase, weigh }: Target,
): Statistic<ThresholdRow[]> {
	const ratios = yield* estimateRatios(PROPORTIONS * thresholds.length, (sums, row) => {
		const probability = row.predictions[output]!;
		const weight = weigh(row);
		const hasEvent = isCase(row);
		for (let i = 0; i < thresholds.length; i++) {
			const isPositive = probability >= thresholds[i]!;
			const correct = Number(isPositive === hasEvent);
			const at = PROPORTIONS * i;
			addToMean(sums, at + POSITIVE_RATE, Number(isPositive), weight);
			addToMean(sums, at + (hasEvent ? SENSITIVITY : SPECIFICITY), correct, weight);
			addToMean(sums, at + (isPositive ? POSITIVE_VALUE : NEGATIVE_VALUE), correct, weight);
		}
	});
	return Array.from(thresholds, (threshold, i) => {
		const estimate = (proportion: number) => toProportion(ratios[PROPORTIONS * i + proportion]);
		return {
			threshold,
			positiveRate: estimate(POSITIVE_RATE),
			sensitivity: estimate(SENSITIVITY),
			specificity: estimate(SPECIFICITY),
			positivePredictiveValue: estimate(POSITIVE_VALUE),
			negativePredictiveValue: estimate(NEGATIVE_VALUE),
		};
	});
}

/** Returns the net benefit at each threshold t: (true positives - false positives × t / (1 - t)) / n (Vickers and Elkin 2006). */
export function* estimateDecisionCurve(
	thresholds: Edges,
	{ output, isCase, weigh }: Target,
): Statistic<DecisionPoint[]> {
	const bins = thresholds.length + 1;
	const counts = yield* sumRows(2 * bins, (sums, row) => {
		sums[2 * findBin(thresholds, row.predictions[output]!) + Number(isCase(row))]! += weigh(row);
	});

	const odds = thresholds.map((threshold) => threshold / (1 - threshold));
	const benefits = new Float64Array(thresholds.length);
	let [controls, cases] = [0, 0];
	for (let bin = bins - 1; bin >= 0; bin--) {
		controls += counts[2 * bin]!;
		cases += counts[2 * bin + 1]!;
		if (bin > 0) benefits[bin - 1] = cases - odds[bin - 1]! * controls;
	}
	const total = controls + cases;
	if (total === 0) return [];

	const means = benefits.map((benefit) => benefit / total);
	const variances = yield* sumSquaredInfluences(thresholds.length, (influences, row) => {
		const reached = findBin(thresholds, row.predictions[output]!);
		const share = weigh(row) / total;
		const hasEvent = isCase(row);
		for (let i = 0; i < reached; i++) influences[i]! += share * ((hasEvent ? 1 : -odds[i]!) - means[i]!);
		for (let i = reached; i < means.length; i++) influences[i]! -= share * means[i]!;
	});
	return Array.from(thresholds, (threshold, i) => ({
		threshold,
		netBenefit: buildWaldInterval({ value: means[i]!, variance: variances[i]! }),
		treatAll: (cases - odds[i]! * controls) / total,
	}));
}
