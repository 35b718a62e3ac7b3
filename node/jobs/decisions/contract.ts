/** What the decisions on a job need from the rest of the node, and the values that they share. */

import type { PeerId } from "#crypto/primitives/identity.ts";
import type { JsonObject } from "../../api/common.ts";
import type { Budgets } from "../../budget/budgets.ts";
import type { Datasets, RegisteredDataset } from "../../data/datasets.ts";
import type { Logger } from "../../logging/logger.ts";
import type { EvaluatedModels } from "../../models/evaluatedModels.ts";
import type { Store } from "../../store/index.ts";
import type { FollowUps } from "../admission/followUps.ts";
import type { Acceptance, JobPolicy } from "../admission/judgement.ts";
import type { KeyChecks } from "../admission/keyChecks.ts";
import type { Standing } from "../admission/standing.ts";
import type { StartingParameters } from "../admission/startingParameters.ts";
import type { StudyNotes } from "../admission/studyNotes.ts";
import type { StudyTrials } from "../admission/studyTrials.ts";
import type { TravelingCode } from "../admission/travelingCode.ts";
import type { JobRuntime } from "../runtime/jobRuntime.ts";
import type { Decision, JobEntries } from "../state/auditEntries.ts";
import type { LocalWork } from "../tasks/localWork.ts";

export interface DecisionOptions {
	readonly self: { readonly peer: PeerId };
	readonly policy: JobPolicy;
	/** The charter in force, which may be later than a job's. */
	readonly charter: () => JobRuntime["charter"];
	readonly holdsJobs?: () => boolean;
	readonly approvals?: Pick<Standing, "covering">;
	readonly followUps?: FollowUps | undefined;
	readonly limits: { readonly messageBytes: number };
	readonly store: Pick<Store, "space">;
	readonly budgets: Budgets;
	readonly datasets: Datasets;
	readonly evaluatedModels: EvaluatedModels;
	readonly log: Logger;
	readonly publish: (event: { type: string; job?: string; data: JsonObject }) => void;
}

export interface DecisionParts {
	readonly work: LocalWork;
	readonly starting: StartingParameters;
	readonly code: TravelingCode;
	readonly keyChecks: KeyChecks;
	readonly trials: StudyTrials;
	readonly notes: Pick<StudyNotes, "of" | "add" | "addAcceptance">;
	readonly progress: {
		setState(job: JobRuntime, state: "rejected", reason: string, cause: Decision): Promise<void>;
	};
	readonly entries: JobEntries;
	/** See `Judgement` in admission/judgement.ts. */
	readonly exactResults: (job: Judged) => number;
	/** Whether this organization may still be charged for a job that it has accepted. */
	readonly mayRun: (jobId: string) => boolean;
}

/** A proposed job or a draft. */
export type Judged = Pick<JobRuntime, "jobId" | "spec" | "charter"> & {
	readonly proposal: { readonly submitter: PeerId };
	/** The access token that would submit a draft. */
	readonly token?: string | undefined;
	/** Whether an admin of this node submits it. */
	readonly isFromAdmin?: boolean | undefined;
};

/** A verdict, with the deliveries that it is about. */
export type Verdict = Acceptance & {
	readonly dataset?: RegisteredDataset | undefined;
	/** The measurement whose approval covers the job. */
	readonly follows?: string | undefined;
};
