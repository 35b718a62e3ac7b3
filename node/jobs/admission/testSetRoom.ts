/** Whether a dataset's test set fits the sums of a job's final evaluation. */
import { traitsOf } from "#src/catalog/techniques.ts";
import type { JobPlan } from "#src/jobs/jobPlan.ts";
import type { OwnRecords, Unfit } from "#src/jobs/ownRecords.ts";
import type { Specification } from "#src/jobs/specification.ts";
import { MAXIMUM_ROOM } from "#src/techniques/training/evaluation/evaluationBudget.ts";
import { MAX_TEST_RECORDS } from "#src/techniques/training/evaluation/exactEvaluation.ts";

/** @param dataset with its public sizes, because the other members see a refusal */
export function oversizedTestSet(
	spec: Specification,
	{ testRecordRoom }: Pick<JobPlan, "testRecordRoom">,
	dataset: Pick<OwnRecords, "heldOutRows" | "publicRows"> & { readonly capacity?: number | undefined },
): Unfit | undefined {
	// Without DP, every row of a person counts. A capacity bounds the whole dataset, but not the test set's share of it.
	const rows = traitsOf(spec).promise === undefined ? dataset.publicRows : undefined;
	const bound = rows ?? dataset.capacity ?? dataset.heldOutRows;
	if (testRecordRoom === undefined || bound <= testRecordRoom) return undefined;
	const advice =
		bound > MAX_TEST_RECORDS
			? "register a smaller dataset or capacity"
			: `set training.testRecordsPerSite to ${bound} or more, or to ${MAXIMUM_ROOM}`;
	return {
		code: "job.too_many_records",
		reason: `this organization may have more test records than the ${testRecordRoom} that the final evaluation has room for; ${advice}`,
	};
}
