/** A study's answer, as `job.show` returns it. Intervals are at 95 %, and values are on the columns' own scale. */
import type { AnswerWarning } from "#src/jobs/results/answerWarnings.ts";
import type { Cause } from "./finding.ts";

export type * from "./counts.ts";
export type * from "./estimates.ts";
export type * from "./fits.ts";
export type * from "./randomEffects.ts";
export type * from "./siteResults.ts";
export type * from "./summaries.ts";

export interface StudyAnswer {
	/** In the order of the job file. */
	readonly analyses: readonly AnalysisAnswer[];
	/** The number of organizations in every sum. */
	readonly organizations: number;
	/** The number of secure aggregation rounds. */
	readonly rounds: number;
	/** The job's view lists its own warnings here, and repeats the warnings and refusals of all analyses. Absent if there are none. */
	readonly warnings?: readonly StudyWarning[];
}

export interface StudyWarning extends AnswerWarning {
	/** The index in `analyses`. Absent if the warning is about the whole job. */
	readonly analysis?: number;
}

/** Each kind's `kind.ts` adds its result to this interface, under the kind's name. */
// biome-ignore lint/suspicious/noEmptyInterface: only an interface can be extended from other files.
export interface ResultsByKind {}

export type AnalysisResult = ResultsByKind[keyof ResultsByKind];
export type AnalysisAnswer = (AnalysisResult | Refusal) & { readonly name?: string };

/** The code of the refusal that stands for a held analysis in a partial answer. */
export const HELD = "study.held";

/** An analysis that a disclosure guard stopped, or that has no finite estimate. */
export interface Refusal {
	readonly kind: AnalysisResult["kind"];
	readonly refused: Cause;
}
