/** Kaplan-Meier curves and the log-rank test, from the numbers of events and censorings on a time grid. */

import { chiSquaredTail } from "#src/statistics/distributions.ts";
import { symmetricEigen } from "#src/statistics/eigen.ts";
import { exp, log, pow } from "#src/statistics/elementary.ts";
import { dot } from "#src/statistics/matrices.ts";
import { normalQuantile } from "#src/statistics/normal.ts";
import type {
	CurveAnalysis,
	Estimate,
	HypothesisTest,
	SurvivalCurve,
	SurvivalPoint,
} from "../contract/answer.ts";
import { TEST_NAMES } from "../contract/testNames.ts";

/** A product of fractions that equals one half may come out slightly above it. */
const HALF = 0.5 + 1e-10;
/** Eigenvalues below this share of the largest are rounding errors. */
const RANK_TOLERANCE = 1e-11;

/** Undefined is the log scale, as in R's `survfit`. */
export type IntervalScale = CurveAnalysis["intervalScale"];

/** One group's counts in each cell of the grid. */
export interface GroupCounts {
	readonly group: string;
	readonly events: Float64Array;
	readonly censored: Float64Array;
}

/** Returns the number at risk just before each cell's time. */
export function numbersAtRisk({ events, censored }: GroupCounts): Float64Array {
	const atRisk = new Float64Array(events.length);
	for (let cell = events.length - 1, later = 0; cell >= 0; cell--) {
		later += events[cell]! + censored[cell]!;
		atRisk[cell] = later;
	}
	return atRisk;
}

/**
 * Returns the pointwise 95% interval on the log-log or the log scale. A curve at 0 has none.
 * @param logVariance the variance of the logarithm of `survival`
 */
export function computeInterval(survival: number, logVariance: number, scale: IntervalScale): Estimate {
	if (survival <= 0) return { estimate: 0, lower: null, upper: null };
	if (survival >= 1) return { estimate: 1, lower: 1, upper: 1 };
	const reach = normalQuantile(0.975) * Math.sqrt(logVariance);
	if (scale !== "log-log")
		return { estimate: survival, lower: survival * exp(-reach), upper: Math.min(1, survival * exp(reach)) };
	const power = exp(reach / -log(survival));
	return { estimate: survival, lower: pow(survival, power), upper: pow(survival, 1 / power) };
}

/** Returns the first times at which the curve and its limits are at most one half, or null where they never are. */
export function medianOf(points: readonly SurvivalPoint[]): Estimate {
	const crossing = (key: keyof Estimate) => points.find((point) => (point[key] ?? 1) <= HALF)?.time ?? null;
	return { estimate: crossing("estimate"), lower: crossing("lower"), upper: crossing("upper") };
}

/** Returns the product-limit estimate with Greenwood's variance, at each time with an event or a censoring. */
export function curveOf(
	counts: GroupCounts,
	timeOf: (cell: number) => number,
	scale: IntervalScale,
): SurvivalCurve {
	const risks = numbersAtRisk(counts);
	const points: SurvivalPoint[] = [];
	let [survival, greenwood, allEvents] = [1, 0, 0];
	for (const [cell, atRisk] of risks.entries()) {
		const [events, censored] = [counts.events[cell]!, counts.censored[cell]!];
		if (events + censored === 0) continue;
		survival *= 1 - events / atRisk;
		greenwood += events / (atRisk * (atRisk - events));
		allEvents += events;
		points.push({
			time: timeOf(cell),
			atRisk,
			events,
			censored,
			...computeInterval(survival, greenwood, scale),
		});
	}
	return { group: counts.group, records: risks[0]!, events: allEvents, points, median: medianOf(points) };
}

/** Adds each group's observed minus expected events, and their hypergeometric covariance. */
function addExcessEvents(
	groups: readonly GroupCounts[],
	excess: Float64Array,
	covariance: Float64Array,
): void {
	const k = groups.length;
	const risks = groups.map(numbersAtRisk);
	for (const cell of risks[0]!.keys()) {
		const events = groups.reduce((sum, group) => sum + group.events[cell]!, 0);
		if (events === 0) continue;
		const atRisk = risks.reduce((sum, risk) => sum + risk[cell]!, 0);
		const spread = (events * (atRisk - events)) / Math.max(1, atRisk - 1);
		for (let g = 0; g < k; g++) {
			const share = risks[g]![cell]! / atRisk;
			const [own, others] = [groups[g]!.events[cell]!, (atRisk - risks[g]![cell]!) / atRisk];
			// Unlike 1 - share, these forms keep their digits if a group has nearly all records.
			excess[g]! += own * others - (events - own) * share;
			for (let h = 0; h < k; h++)
				covariance[g * k + h]! += spread * share * (g === h ? others : -risks[h]![cell]! / atRisk);
		}
	}
}

/**
 * Returns the log-rank test of equal hazards, or undefined if no event compares two groups. A group that is not at risk
 * at any event adds no degree of freedom.
 * @param strata the same groups in each
 * @param scores replace those of the counts, if these are grouped
 */
export function logRankTest(
	strata: readonly (readonly GroupCounts[])[],
	scores?: Float64Array,
): HypothesisTest | undefined {
	const k = strata[0]!.length;
	if (k < 2) return undefined;
	const [excess, covariance] = [new Float64Array(k), new Float64Array(k * k)];
	for (const groups of strata) addExcessEvents(groups, excess, covariance);
	return scoreTest(TEST_NAMES.logRank, scores ?? excess, covariance);
}

/** Tests the groups' scores, whose covariance is singular. Returns undefined if it is 0. */
export function scoreTest(
	name: string,
	excess: Float64Array,
	covariance: Float64Array,
): HypothesisTest | undefined {
	const k = excess.length;
	// Without scaling, a small group beside huge ones would pass for rounding error.
	const deviations = excess.map((_, g) => Math.sqrt(covariance[g * k + g]!) || 1);
	const standardized = excess.map((value, g) => value / deviations[g]!);
	const { values, vectors } = symmetricEigen(
		covariance.map((value, at) => value / (deviations[Math.floor(at / k)]! * deviations[at % k]!)),
	);
	const floor = RANK_TOLERANCE * values[0]!;
	let [statistic, rank] = [0, 0];
	for (const [j, value] of values.entries()) {
		if (value <= floor) continue;
		statistic += dot(standardized, vectors.subarray(j * k, (j + 1) * k)) ** 2 / value;
		rank += 1;
	}
	return rank === 0 ? undefined : chiSquaredTest(name, statistic, rank);
}

/** A test whose statistic has a chi-squared distribution. */
export function chiSquaredTest(name: string, statistic: number, degrees: number): HypothesisTest {
	return { name, statistic, degreesOfFreedom: [degrees], pValue: chiSquaredTail(statistic, degrees) };
}
