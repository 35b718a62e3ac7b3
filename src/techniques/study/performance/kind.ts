/** The analysis `model_performance`. */
import type { AnalysisKind } from "../contract/kind.ts";
import { listRevealed, listSummedSets, performanceSums } from "./disclosure.ts";
import { prepareEvaluation } from "./evaluation.ts";
import { buildExactPerformance } from "./exactForm.ts";
import { performanceFindings } from "./findings.ts";
import { type PerformanceSpec, performanceKeys } from "./keys.ts";
import { buildPrivatePerformance, foreseePerformance } from "./privateForm.ts";
import type { ModelPerformance } from "./result.ts";
import { performancePresentation } from "./section.ts";
import { performanceCells } from "./shown.ts";

declare module "../contract/answer.ts" {
	interface ResultsByKind {
		model_performance: ModelPerformance;
	}
}

export const performanceKind: AnalysisKind<PerformanceSpec, ModelPerformance> = {
	keys: performanceKeys,
	budgetWeight: 4,
	columns(spec, setting) {
		const { source, by } = prepareEvaluation(spec, setting);
		return [...new Set([...source.columns, ...(by ? [by.name] : [])])];
	},
	needs: (spec, setting) => prepareEvaluation(spec, setting).source.needs,
	exact: buildExactPerformance,
	private: buildPrivatePerformance,
	foresee: foreseePerformance,
	findings: performanceFindings,
	disclosedAs: performanceSums,
	reveals: listRevealed,
	summed: listSummedSets,
	smallCells: performanceCells,
	presentation: performancePresentation,
	loadReport: async () => (await import("./report.ts")).performanceReport,
};
