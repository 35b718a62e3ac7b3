/** Adds the warnings that are written when a result is shown. The certified answer has only their numbers. */

import { type AnswerWarning, warningsField } from "../../../jobs/results/answerWarnings.ts";
import type { StudyAnswer } from "../contract/answer.ts";
import { findBehaviors } from "../contract/revisions.ts";
import { kindOf } from "../job/analyses.ts";
import { analysisLabel } from "../job/analysisText.ts";
import type { ResolvedStudyJob } from "../job/studyJob.ts";

/** Adds them to the analyses and to the whole answer, unless it has them already. */
export function addDiagnoses(job: ResolvedStudyJob, answer: StudyAnswer): StudyAnswer {
	const labeled: AnswerWarning[] = [];
	const analyses = answer.analyses.map((one, index) => {
		if ("refused" in one) return one;
		const found = kindOf(one).presentation.diagnose?.(one, job.analyses[index]!, findBehaviors(job)) ?? [];
		const added = found.filter(({ code }) => !one.warnings.some((known) => known.code === code));
		if (added.length === 0) return one;

		const label = analysisLabel(one, index);
		labeled.push(...added.map((warning) => ({ ...warning, message: `${label}: ${warning.message}` })));
		return { ...one, warnings: [...one.warnings, ...added] };
	});
	return { ...answer, analyses, ...warningsField([...(answer.warnings ?? []), ...labeled]) };
}
