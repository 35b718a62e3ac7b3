/** A study's answer, as `job.show` returns it. Intervals are at 95 %, and values are on the columns' own scale. */
import type { AnswerWarning } from "../../../jobs/results/answerWarnings.ts";
import type { CoxFit, GlmFit, Propensity } from "./fits.ts";
import type { MetaAnalysis, Validation } from "./siteResults.ts";
import type { CumulativeIncidence, KaplanMeier, TableOne } from "./summaries.ts";

export type * from "./counts.ts";
export type * from "./estimates.ts";
export type * from "./fits.ts";
export type * from "./siteResults.ts";
export type * from "./summaries.ts";

export interface StudyAnswer {
	/** In the order of the job file. */
	readonly analyses: readonly AnalysisAnswer[];
	/** The number of organizations in every sum. */
	readonly organizations: number;
	/** The number of secure aggregation rounds. */
	readonly rounds: number;
	/** The warnings and refusals of all analyses. Absent if there are none. */
	readonly warnings?: readonly AnswerWarning[];
}

export type AnalysisResult =
	| TableOne
	| GlmFit
	| CoxFit
	| KaplanMeier
	| CumulativeIncidence
	| Propensity
	| MetaAnalysis
	| Validation;
export type AnalysisAnswer = (AnalysisResult | Refusal) & { readonly name?: string };

/** The code of the refusal that stands for a held analysis in a partial answer. */
export const HELD = "study.held";

/** An analysis that a disclosure guard stopped, or that has no finite estimate. */
export interface Refusal {
	readonly kind: AnalysisResult["kind"];
	readonly refused: { readonly code: string; readonly reason: string };
}
