/**
 * The report of ../index.ts for rows that several organizations hold, from exact secure sums and public settings alone.
 *
 * 1. census.ts counts the units of each subgroup and outcome, and joins the subgroups that are small.
 * 2. survey.ts finds the distribution of each prediction, without its outcomes.
 * 3. cuts.ts joins it into bins of at least the smallest cell. From the outcomes in each bin, it then chooses the thresholds
 *    and calibration groups that leave no small cell.
 * 4. `measurePerformance` runs with those bins and cuts.
 *
 * Each step is a function of the earlier totals, with the same bits on every processor. The result holds no small cell,
 * but the totals do; docs/reference/validation-metrics.md lists what they reveal.
 *
 * ```ts
 * const steps = measurePooled({ question: { task: "regression" }, smallestCell: 10 });
 * let step = steps.next();
 * while (!step.done) step = steps.next(await sumSecurely(step.value.local(rows), step.value.spans));
 * ```
 */

import { hasCode } from "#crypto/error.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import { holdsFiniteNumbers } from "../../finite.ts";
import { type Census, countOutcomes, takeCensus } from "./census.ts";
import { boundClassifierSums, measurePooledClassifier } from "./classification.ts";
import { BAD_TOTALS } from "./counts.ts";
import type { SumBounds } from "./measurement.ts";
import { boundRegressionSums, measurePooledRegression } from "./regression.ts";
import type { NoPerformance, PooledPerformance } from "./result.ts";
import type { PooledQuestion, PooledSettings } from "./settings.ts";
import type { PooledSteps } from "./sums.ts";
import { boundSurvivalSums, measurePooledSurvival } from "./survival.ts";

/** Returns the most sums that {@link measurePooled} takes, and the most values in one, whatever the totals are. */
export function boundPooledSums(settings: PooledSettings): SumBounds {
	const { question, groups = 0 } = settings;
	const { maxSums, maxLength } = boundTaskSums(question, groups === 0 ? 0 : groups + 1);
	return {
		maxSums: 1 + maxSums,
		maxLength: Math.max(maxLength, (groups + 1) * (2 + countOutcomes(settings))),
	};
}

/**
 * Rows must be complete, a unit's rows consecutive, and probabilities from 0 to 1.
 * @param smallestBin the fewest units over which outcomes are summed. Lower it only for sums that stay at one organization.
 */
export function* measurePooled(
	settings: PooledSettings,
	smallestBin = settings.smallestCell,
): PooledSteps<PooledPerformance | NoPerformance> {
	try {
		const census = yield* takeCensus(settings, smallestBin);
		if ("refused" in census) return census;

		const { groups = [], ...overall } = yield* measureTask(census, settings.question);
		const ungrouped = overall.records - sumOf(groups.map(({ records }) => records));
		const performance = settings.groups ? { ...overall, groups, ungrouped } : overall;
		const isConsistent = Math.abs(overall.records - census.all.records) < 0.5 && ungrouped > -0.5;
		return isConsistent && holdsFiniteNumbers(performance) ? performance : { refused: "bad_totals" };
	} catch (error) {
		if (hasCode(error, BAD_TOTALS)) return { refused: "bad_totals" };
		throw error;
	}
}

function boundTaskSums(question: PooledQuestion, parts: number): SumBounds {
	if (question.task === "classification") return boundClassifierSums(question, parts);
	return question.task === "regression"
		? boundRegressionSums(parts)
		: boundSurvivalSums(question.horizons, parts);
}

function measureTask(census: Census, question: PooledQuestion): PooledSteps<PooledPerformance> {
	if (question.task === "classification") return measurePooledClassifier(census, question);
	return question.task === "regression"
		? measurePooledRegression(census)
		: measurePooledSurvival(census, question);
}
