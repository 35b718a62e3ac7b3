/** What the steps of a joint training work with. */

import { hasCode } from "#crypto/error.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { Charter } from "#protocols/federation/index.ts";
import type { BudgetLedger } from "#src/privacy/budget/ledger.ts";
import type { JobStatus } from "../../api/jobs/jobStatus.ts";
import type { Datasets } from "../../data/datasets.ts";
import type { RegisteredDataset } from "../../data/registered.ts";
import type { AllJobs } from "../../jobs/allJobs.ts";
import type { Logger } from "../../logging/logger.ts";
import type { FileTrainings } from "../../models/cost/fileTrainings.ts";
import type { JointRuns } from "./runs.ts";
import type { RunTask } from "./tasks.ts";

export interface JointParts {
	readonly self: PeerId;
	readonly runs: JointRuns;
	readonly datasets: Datasets;
	readonly ledger: BudgetLedger;
	readonly limits: Pick<FileTrainings, "recordLimit">;
	readonly jobs: Pick<
		AllJobs,
		"submit" | "check" | "planTraining" | "show" | "status" | "using" | "runtimeOf" | "reconsider"
	>;
	/** Returns the rules of the charter in force, or undefined outside a federation. */
	readonly rules: () => Charter["rules"] | undefined;
	readonly run: RunTask;
	readonly log: Logger;
}

/** Returns undefined for a job that this node has forgotten, as it does with old proposals that never started. */
export function findJobStatus({ jobs }: JointParts, job: string): Promise<JobStatus | undefined> {
	return jobs
		.status({ job })
		.catch((error) => (hasCode(error, "job.not_found") ? undefined : Promise.reject(error)));
}

/** Whether any file of a dataset has changed since it was registered. */
export function hasChangedFiles({ datasets }: JointParts, dataset: RegisteredDataset): Promise<boolean> {
	return datasets.requireUnchanged(dataset).then(
		() => false,
		(error: unknown) => (hasCode(error, "data.changed") ? true : Promise.reject(error)),
	);
}
