/** The figures of a study: those of each analysis's kind, and the cohort flows. */

import type { Figure } from "#src/charts/figure.ts";
import type { Answered } from "#src/jobs/results/reporting.ts";
import type { AnalysisResult } from "../contract/answer.ts";
import type { KindReport } from "../contract/presentation.ts";
import type { ResolvedStudyJob } from "../job/studyJob.ts";
import { flowFigures, repeatedFlows } from "../presentation/flowSection.ts";
import { inOrderOfNames, readOutcome } from "./contexts.ts";

/** @param reports by the name of each kind */
export function studyFigures(
	job: ResolvedStudyJob,
	outcome: Answered,
	reports: ReadonlyMap<string, KindReport<AnalysisResult>>,
): Figure[] {
	const { answer, contexts } = readOutcome(job, outcome);
	const noisy = job.privacy.mechanism === "none" ? "" : ", with noise";
	const { analyses } = answer;
	const repeated = repeatedFlows(analyses, contexts);
	return analyses.flatMap((one, section) => {
		const context = contexts[section]!;
		const sorted = inOrderOfNames(one, context);
		const own = "refused" in sorted ? [] : (reports.get(one.kind)!.figures?.(sorted, context) ?? []);
		const flows = repeated[section] === undefined ? flowFigures(one, context) : [];
		return [...own, ...flows].map((figure) => ({ ...figure, title: figure.title + noisy, section }));
	});
}
