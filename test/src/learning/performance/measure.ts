/** Measures rows in memory, as a local validation does. */
import { measurePerformance } from "#src/learning/performance/index.ts";
import { planFromRows, type Question } from "#src/learning/performance/localPlan.ts";
import { runOnRows, type ScoredRows } from "#src/learning/performance/localRows.ts";

export function measure(rows: ScoredRows, question: Question) {
	return runOnRows(rows, measurePerformance(planFromRows(rows, question)));
}
