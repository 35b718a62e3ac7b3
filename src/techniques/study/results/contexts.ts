/** What the tables, figures and rows of each analysis need besides its result. */

import type { JobOutcome } from "#src/jobs/results/presentation.ts";
import type { AnalysisAnswer, StudyAnswer } from "../contract/answer.ts";
import { kindOf } from "../job/analyses.ts";
import { findWeightSource } from "../job/kinds.ts";
import { readLabels } from "../job/labels.ts";
import { recallSetting } from "../job/storedSetting.ts";
import { boundsOf, type ResolvedStudyJob } from "../job/studyJob.ts";
import type { Context } from "../presentation/context.ts";
import { restoreSetting } from "../recoding/computedColumns.ts";
import { showStudyAnswer } from "./shownAnswer.ts";

/** Returns the answer as clients get it, and one context for each analysis. Nothing that people read has another source. */
export function readOutcome(
	job: ResolvedStudyJob,
	{ answer: given, nameOf }: Pick<JobOutcome, "answer" | "nameOf">,
): { answer: StudyAnswer; contexts: Context[] } {
	const answer = showStudyAnswer(job, given as StudyAnswer);
	const setting = recallSetting(job);
	const isPrivate = job.privacy.mechanism !== "none";
	const labels = readLabels(job, setting);

	const contexts = job.analyses.map((spec, at): Context => {
		const one = answer.analyses[at];
		const result = one === undefined || "refused" in one ? undefined : one;
		const { clusters, presentation } = kindOf(spec);
		return {
			...result?.bounds,
			setting: restoreSetting(setting, spec, result ?? {}),
			isPrivate,
			spec,
			clusters,
			statesEvents: presentation.statesEvents === true,
			countsOnlyPersons: isPrivate && setting.hasPersons && presentation.weighsPersonsEqually === true,
			hasPropensityWeights: findWeightSource(spec, job.analyses) !== undefined,
			rowsPerUnit: boundsOf(job)?.rowsPerPerson ?? 1,
			labels,
			nameOf,
		};
	});
	return { answer, contexts };
}

export function inOrderOfNames(answer: AnalysisAnswer, context: Context): AnalysisAnswer {
	return "refused" in answer ? answer : (kindOf(answer).presentation.sortSites?.(answer, context) ?? answer);
}
