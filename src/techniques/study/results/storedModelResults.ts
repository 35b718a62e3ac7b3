/** The results in which a completed study measured the stored model of its key `predictions`. */
import type { Answered } from "#src/jobs/results/reporting.ts";
import type { StudyAnswer } from "../contract/answer.ts";
import type { ResolvedStudyJob } from "../job/studyJob.ts";
import { type StoredModelResult, showStoredModel } from "../performance/storedModel.ts";
import { contextsOf, inOrderOfNames } from "./contexts.ts";

/** Returns each with the index of its analysis. They hide the same counts as the study's own tables. */
export function listStoredModelResults(
	job: ResolvedStudyJob,
	{ answer, ...outcome }: Answered,
): (StoredModelResult & { readonly index: number })[] {
	const contexts = contextsOf(job, answer as StudyAnswer, outcome);
	return (answer as StudyAnswer).analyses.flatMap((one, index) => {
		const context = contexts[index]!;
		const result = showStoredModel(inOrderOfNames(one, context), context);
		return result === undefined ? [] : [{ index, ...result }];
	});
}
