/** The results in which a completed study measured the stored model of its key `predictions`. */
import type { Answered } from "#src/jobs/results/reporting.ts";
import type { ResolvedStudyJob } from "../job/studyJob.ts";
import { type StoredModelResult, showStoredModel } from "../performance/storedModel.ts";
import { inOrderOfNames, readOutcome } from "./contexts.ts";

/** Returns each with the index of its analysis. */
export function listStoredModelResults(
	job: ResolvedStudyJob,
	outcome: Answered,
): (StoredModelResult & { readonly index: number })[] {
	const { answer, contexts } = readOutcome(job, outcome);
	return answer.analyses.flatMap((one, index) => {
		const context = contexts[index]!;
		const result = showStoredModel(inOrderOfNames(one, context), context);
		return result === undefined ? [] : [{ index, ...result }];
	});
}
