/** Tells whether a dataset's jobs have only measured models, so that its records may join a training dataset. */
import { traitsOf } from "#src/catalog/techniques.ts";
import { isValidationStudy } from "#src/techniques/study/performance/validationStudy.ts";
import { isOverHere } from "../../api/jobs/jobEnds.ts";
import type { EndedValidation } from "../../data/accounts/unusedAccounts.ts";
import type { AllJobs } from "../../jobs/allJobs.ts";

/**
 * Returns undefined if a job of the dataset has done anything else, cannot be read, or may still read the records. Jobs
 * that never ran here are left out, because any member can propose one.
 */
export async function findEndedValidations(
	jobs: Pick<AllJobs, "using" | "abortable" | "specOf" | "status">,
	dataset: string,
): Promise<EndedValidation[] | undefined> {
	const ended: EndedValidation[] = [];
	// A job from before a restore may have failed too, but nothing can resume or abort it.
	const unfinished = jobs.abortable(dataset);
	for (const id of jobs.using(dataset)) {
		const spec = await jobs.specOf(id);
		if (spec === undefined) return undefined;
		const { state, decision } = await jobs.status({ job: id });
		const wasUndecided = decision === "pending" && isOverHere(state);
		if (decision === "rejected" || state === "expired" || wasUndecided) continue;

		const { evaluates, promise } = traitsOf(spec);
		if (evaluates === undefined && !isValidationStudy(spec)) return undefined;
		if (unfinished.includes(id) && state !== "missed") return undefined;
		// A job that was undecided in a backup counts as an exact result, because it may have run since.
		ended.push({ id, isExact: promise === undefined && (decision === "accepted" || state === "failed") });
	}
	return ended;
}
