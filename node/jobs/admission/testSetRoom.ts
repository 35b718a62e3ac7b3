/** Whether a dataset's test set fits the sums of a job's final evaluation. */
import { traitsOf } from "../../../src/catalog/techniques.ts";
import type { JobPlan } from "../../../src/jobs/jobPlan.ts";
import type { OwnRecords, Unfit } from "../../../src/jobs/ownRecords.ts";
import type { Specification } from "../../../src/jobs/specification.ts";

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
	return {
		code: "job.too_many_records",
		reason: `this organization may have more test records than the ${testRecordRoom} that the final evaluation has room for; set training.testRecordsPerSite to ${bound} or more`,
	};
}
