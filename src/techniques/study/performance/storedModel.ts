/** Tells the results that measure the stored model of a study's key `predictions` from all others. */
import type { ShownPerformance } from "#src/jobs/results/performance/shown.ts";
import type { AnalysisAnswer } from "../contract/answer.ts";
import type { Context } from "../contract/presentation.ts";
import type { PerformanceSpec } from "./keys.ts";
import { showPerformance } from "./shown.ts";

export interface StoredModelResult {
	readonly shown: ShownPerformance;
	/** With two classes, the one whose probability is measured. */
	readonly positiveClass?: string | undefined;
}

/** Returns undefined for a refusal, another kind of analysis, or another source of predictions. */
export function showStoredModel(result: AnalysisAnswer, context: Context): StoredModelResult | undefined {
	if ("refused" in result || result.kind !== "model_performance") return undefined;
	const { score, coefficients } = context.spec as PerformanceSpec;
	if ((score ?? coefficients) !== undefined) return undefined;
	return { shown: showPerformance(result, context), positiveClass: result.positiveClass };
}
