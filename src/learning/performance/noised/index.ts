/**
 * A model's performance from two or three sums with Gaussian noise. README.md has the method and the bound on each sum.
 *
 * ```ts
 * const { shares, maxLength } = planNoisedSums(question); // Public, before any budget is spent.
 * const statistic = measureWithNoise(question); // Yields one pass for each share, at most.
 * ```
 */
import type { PooledQuestion } from "../pooled/settings.ts";
import type { CountedPerformance } from "../report.ts";
import { MAX_INTERVALS } from "./censoring.ts";
import { CLASSIFICATION_SHARES, measureNoisedClassifier, type SizedPerformance } from "./classification.ts";
import { MAX_CONCORDANCE_SUMS } from "./concordance.ts";
import { OCTAVES } from "./location.ts";
import type { NoisedStatistic } from "./passes.ts";
import { MAX_PROBABILITY_BINS } from "./probabilityBins.ts";
import { MAX_RANKING_BINS, measureNoisedRanking, RANKING_SHARES } from "./ranking.ts";
import { MAX_REGRESSION_SUMS, measureNoisedRegression, REGRESSION_SHARES } from "./regression.ts";
import { HORIZON_LINES, measureNoisedSurvival, SURVIVAL_SHARES } from "./survival.ts";

/** Returns each pass's share of the budget, and a bound on the length of any of them. */
export function planNoisedSums(question: PooledQuestion): { shares: readonly number[]; maxLength: number } {
	if (question.task === "regression") return { shares: REGRESSION_SHARES, maxLength: MAX_REGRESSION_SUMS };
	if (question.task === "classification") {
		const { thresholds = [], outputs, ranksOnly } = question;
		if (ranksOnly)
			return {
				shares: RANKING_SHARES,
				maxLength: Math.max(OCTAVES.length + 1, 4 * (MAX_RANKING_BINS + thresholds.length)),
			};
		return {
			shares: CLASSIFICATION_SHARES,
			maxLength: 4 * (MAX_PROBABILITY_BINS + thresholds.length) * outputs,
		};
	}
	const ofTables = MAX_CONCORDANCE_SUMS + 2 * HORIZON_LINES * MAX_PROBABILITY_BINS * question.horizons.length;
	return {
		shares: SURVIVAL_SHARES,
		maxLength: 2 + Math.max(ofTables, 2 * OCTAVES.length + 2 * MAX_INTERVALS),
	};
}

/**
 * No row may have a delayed entry. The counts of the result are noisy, and count units. A figure that the noise leaves undetermined is absent.
 * @returns undefined if the rows are too few to be told from the noise
 */
export function* measureWithNoise(question: PooledQuestion): NoisedStatistic<CountedPerformance | undefined> {
	const performance = yield* measureTask(question);
	return performance && dropUndefined({ ...performance, units: performance.records });
}

function measureTask(question: PooledQuestion): NoisedStatistic<SizedPerformance | undefined> {
	if (question.task === "regression") return measureNoisedRegression();
	if (question.task === "survival") return measureNoisedSurvival(question.horizons);
	const { ranksOnly, outputs, thresholds } = question;
	return ranksOnly ? measureNoisedRanking(thresholds) : measureNoisedClassifier(outputs, thresholds);
}

/** Returns plain data with one encoding: it has no undefined field and no negative zero. */
function dropUndefined<Value>(value: Value): Value {
	return JSON.parse(JSON.stringify(value));
}
