/** Tells whether a dataset's jobs have only measured models, so that its records may join a training dataset. */
import { traitsOf } from "../../../src/catalog/techniques.ts";
import { isValidationStudy } from "../../../src/techniques/study/performance/validationStudy.ts";
import { isFinal } from "../../api/jobs/jobEnds.ts";
import type { EndedValidation } from "../../data/accounts/unusedAccounts.ts";
import type { AllJobs } from "../../jobs/allJobs.ts";

/** Returns undefined if a job of the dataset does anything else, cannot be read, or may still read the records. */
export async function findEndedValidations(
	jobs: Pick<AllJobs, "using" | "specOf" | "status">,
	dataset: string,
): Promise<EndedValidation[] | undefined> {
	const ended: EndedValidation[] = [];
	for (const id of jobs.using(dataset)) {
		const spec = await jobs.specOf(id);
		if (spec === undefined) return undefined;
		const { evaluates, promise } = traitsOf(spec);
		if (evaluates === undefined && !isValidationStudy(spec)) return undefined;

		const { state, decision } = await jobs.status({ job: id });
		if (!isFinal(state) && state !== "missed") return undefined;
		ended.push({ id, isExact: promise === undefined && decision === "accepted" });
	}
	return ended;
}
