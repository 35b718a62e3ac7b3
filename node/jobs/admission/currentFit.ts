/** Whether a dataset still fits a job that was accepted earlier. It may have been removed and added again since. */

import { AlthingError } from "#crypto/error.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { unfitFor } from "#src/catalog/ownSchema.ts";
import type { ResolvedSpecification } from "#src/catalog/specification.ts";
import { traitsOf } from "#src/catalog/techniques.ts";
import type { JobPlan } from "#src/jobs/jobPlan.ts";
import { unitMismatch } from "#src/jobs/keys/unitRules.ts";
import type { Participation } from "#src/jobs/participation.ts";
import { withPublicSizes } from "../../data/publicSize.ts";
import type { RegisteredDataset } from "../../data/registered.ts";
import { outgrown } from "./declaredSize.ts";
import { requireDatasetMinimum } from "./minimumRecords.ts";
import { oversizedTestSet } from "./testSetRoom.ts";

interface AcceptedJob {
	readonly spec: ResolvedSpecification;
	readonly submitter: PeerId;
	readonly plan: Pick<JobPlan, "testRecordRoom">;
	readonly participation?: Participation;
	/** The charter's minimum number of records. */
	readonly minimumRecords: number;
}

/**
 * Repeats the technique's acceptance check on the public size and schema. Without it, the exact size or a single record
 * would decide whether this organization contributes, and all participants would see that.
 * @throws AlthingError `policy.few_records`, or with the code of the technique's refusal
 */
export function requireCurrentFit(job: AcceptedJob, dataset: RegisteredDataset, self: PeerId): void {
	const { spec, submitter } = job;
	requireDatasetMinimum(spec, dataset, job.minimumRecords);
	const own = { ...withPublicSizes(dataset), submitted: submitter === self, peer: self };
	const mismatch = unitMismatch(traitsOf(spec).promise, spec.data.set, dataset.description);
	const unfit =
		mismatch === undefined
			? (unfitFor(spec, own) ??
				outgrown(spec, own, job.participation) ??
				oversizedTestSet(spec, job.plan, own))
			: { code: "policy.unit", reason: "its person column was added or removed" };
	if (unfit === undefined) return;
	throw new AlthingError(
		unfit.code,
		`Dataset ${spec.data.set} no longer fits this job: ${unfit.reason}. Add the original dataset again and resume the job, or submit a new job.`,
	);
}
