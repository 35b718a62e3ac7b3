/** The tables and the methods sentence of a model's performance. */
import { describeWeights, explainPerformance } from "#src/jobs/results/performance/notes.ts";
import { printPerformance } from "#src/jobs/results/performance/tables.ts";
import type { Context, KindPresentation } from "../contract/presentation.ts";
import { labelOf, levelClause } from "../presentation/context.ts";
import { sortBySite } from "../presentation/siteOrder.ts";
import type { PerformanceSpec } from "./keys.ts";
import type { ModelPerformance } from "./result.ts";
import { showPerformance } from "./shown.ts";
import { openSource } from "./sources/source.ts";

export const performancePresentation: KindPresentation<PerformanceSpec, ModelPerformance> = {
	title: () => "Model performance",
	plainName: () => "a model's performance",
	section(result, context) {
		const shown = showPerformance(result, context);
		return {
			summary: [
				`The performance of ${describeSubject(result, context)}.`,
				...describeWeights(shown),
				...(reopenSource(context).notes ?? []),
			],
			tables: printPerformance(shown),
			notes: explainPerformance(shown),
		};
	},
	method(result, context) {
		const { by, bySite, persons } = result;
		return [
			`validated ${describeSubject(result, context)}, without refitting, by ${listMethods(result)}`,
			context.isPrivate
				? `${persons === undefined ? "" : "Each person had equal weight. "}The intervals cover both the sampling error and the noise`
				: `The metrics were computed from sums over bins of the predictions, with sandwich standard errors${persons === undefined ? "" : " that were clustered by person, and with equal weight for each person"}`,
			...(by === undefined ? [] : [`They were also computed for each level of ${labelOf(by, context)}`]),
			...(bySite === undefined
				? []
				: ["Each organization's own metrics were compared in a random-effects meta-analysis"]),
		].join(". ");
	},
	statesEvents: true,
	weighsPersonsEqually: true,
	sortSites: (result, context) =>
		result.bySite ? { ...result, bySite: sortBySite(result.bySite, context) } : result,
};

function reopenSource({ spec, setting }: Context) {
	return openSource(spec as PerformanceSpec, setting);
}

function describeSubject({ outcome, positiveClass }: ModelPerformance, context: Context): string {
	return `${reopenSource(context).subject} as a predictor of ${labelOf(outcome, context)}${levelClause(positiveClass)}`;
}

function listMethods({ task, ranksOnly, horizons = [], positiveClass }: ModelPerformance): string {
	if (task === "regression")
		return "R squared, the mean absolute and root mean squared errors, and the calibration intercept, slope and curve";
	if (task === "survival")
		return horizons.length === 0
			? "Harrell's concordance"
			: "Harrell's concordance and, at each horizon, the AUC, the Brier score and calibration, with inverse probability of censoring weights";
	if (ranksOnly) return "the AUC, and the sensitivity, specificity and predictive values at thresholds";
	return `the AUC, the calibration intercept, slope and curve, the Brier score, the log loss, and classification at thresholds${positiveClass === undefined ? ", each class against the others" : " with decision curve analysis"}`;
}
