/** The input and the outcome of the checks that admit a job. */
import { AlthingError } from "#crypto/error.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { NodeConfig } from "#node/config/schema.ts";
import type { Charter } from "#protocols/federation/index.ts";
import type { ResolvedSpecification } from "#src/catalog/specification.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import type { JobPlan } from "#src/jobs/jobPlan.ts";
import type { Participation } from "#src/jobs/participation.ts";
import type { Passes } from "#src/jobs/passes.ts";
import type { BudgetLedger } from "#src/privacy/budget/ledger.ts";
import type { PlannedJob } from "#src/privacy/budget/plans.ts";

/** The organization's limits on jobs, from node.yaml. */
export type JobPolicy = Omit<
	NodeConfig["policy"],
	"retrainNeedsSecondPerson" | "fastRounds" | "autoApproveMembers" | "autoApproveOpenings"
>;

/**
 * Calibrates a job's noise for its participants, off the event loop.
 * @throws AlthingError as `planJob` does
 */
export type Planner = (spec: ResolvedSpecification, who: Participation) => Promise<JobPlan>;

export interface Judgement {
	readonly spec: ResolvedSpecification;
	/** The version that the job was proposed under. */
	readonly charter: Charter;
	/** The version in force. Default: `charter`. */
	readonly currentCharter?: Charter;
	readonly policy: JobPolicy;
	/** The largest message that this organization accepts. */
	readonly messageBytes: number;
	readonly ledger: BudgetLedger;
	/** Returns the other unfinished jobs that this organization has accepted. Default: none. */
	readonly accepted?: () => readonly PlannedJob[];
	/** For this organization's own proposal, the noise multipliers of the measurement that its schema comes from. */
	readonly paidMultipliers?: readonly number[];
	readonly plan: Planner;
	/** Set if this organization joined without records and still has no dataset, but the charter does not mark it. */
	readonly seemsWithoutRecords?: boolean;
	/** Looks up a registered dataset by name. */
	readonly dataset: (name: string) =>
		| {
				readonly trainingRows: number;
				readonly heldOutRows: number;
				/** See `AdmissionView`. */
				readonly exactSizes: { readonly trainingRows: number; readonly heldOutRows: number };
				/** See `OwnRecords`. */
				readonly publicRows?: number | undefined;
				readonly description: DatasetSchema;
				readonly deliveryAccounts?: readonly number[] | undefined;
				readonly columns?: readonly string[];
				/** Returns the number of records that the operator has stated for a Flower app or a FLARE script. */
				readonly countAppRecords?: () => number | undefined;
				/** Present if the dataset is streamed from its source. */
				readonly stream?: {
					/** The memory that a job needs for streaming. */
					readonly bytes: number;
					/** Returns why the job cannot run on streamed records, if it cannot. */
					refusal(passes: Passes): AlthingError | undefined;
				};
		  }
		| undefined;
	readonly jobId: string;
	/** The number of other jobs with exact results on this dataset within 365 days. */
	readonly exactResults: () => number;
	readonly submitter: PeerId;
	/** The name of the access token that submits the job, on its own node. */
	readonly token?: string | undefined;
	/** Whether an admin of this node submitted the job, or the study that it is a part of. */
	readonly isFromAdmin?: boolean | undefined;
	readonly self: PeerId;
	/** ISO time, for budgets that expire. */
	readonly at: string;
}

export type Acceptance =
	| {
			readonly decision: "accept" | "ask";
			readonly planned?: PlannedJob | undefined;
			/** The job needs an approval, and a standing one is enough. */
			readonly isRoutine?: true;
	  }
	| { readonly decision: "refuse"; readonly reason: string; readonly code: string };

export type Refusal = Extract<Acceptance, { decision: "refuse" }>;

export function refuse(code: string, reason: string): Refusal {
	return { decision: "refuse", code, reason };
}

/** Turns a typed error into a refusal. Throws any other again, because all members read a refusal's reason. */
export function refusalBy(error: unknown): Refusal {
	if (!(error instanceof AlthingError) || error.code === "workers.task_failed") throw error;
	return refuse(error.code, error.message);
}
