/**
 * Discrimination, calibration and error of a model's predictions, with confidence intervals, computed from sums alone.
 *
 * - plan.ts says which sums there are: the bins, thresholds and horizons.
 * - passes.ts says how a row is added to them.
 * - {@link measurePerformance} turns their totals into the report of report.ts.
 * - localRows.ts and localPlan.ts do the adding and the planning for rows that one organization holds in memory.
 * - paired/ compares two models on the same rows, and localMeasures.ts runs both on rows in memory.
 * - noised/ computes the report from a few sums with differential privacy.
 *
 * ```ts
 * const performance = runOnRows(rows, measurePerformance(planFromRows(rows, { task: "regression" })));
 * ```
 */
import { measureClassifier } from "./classification.ts";
import { combineStatistics, type Statistic, sumRows } from "./passes.ts";
import type { EvaluationPlan } from "./plan.ts";
import { measureRegression } from "./regression.ts";
import type { CountedPerformance, Performance } from "./report.ts";
import { measureSurvivalModel } from "./survival.ts";

export function* measurePerformance(plan: EvaluationPlan): Statistic<CountedPerformance> {
	const [[records = 0, units = 0], performance] = yield* combineStatistics([
		sumRows(2, (sums, row) => {
			sums[0]!++;
			sums[1]! += Number(row.endsUnit);
		}),
		measureTask(plan),
	]);
	return { records, units, ...performance };
}

function measureTask(plan: EvaluationPlan): Statistic<Performance> {
	if (plan.task === "classification") return measureClassifier(plan);
	return plan.task === "regression" ? measureRegression(plan) : measureSurvivalModel(plan);
}
