/** The dependencies and limits that the daemon passes to the job service. */

import type { PeerId, SigningKey } from "../../crypto/primitives/identity.ts";
import type { LeaderTiming } from "../../protocols/aggregation/index.ts";
import type { Charter } from "../../protocols/federation/index.ts";
import type { OfferList } from "../../protocols/offers/offerList.ts";
import type { Characteristics } from "../../src/jobs/keys/selectionChoice.ts";
import type { BrokenLink } from "../api/federation/links.ts";
import type { Datasets } from "../data/datasets.ts";
import type { EvaluatedModels } from "../models/evaluatedModels.ts";
import type { StartingModels } from "../models/startingModels.ts";
import type { Network } from "../network/port.ts";
import type { Store } from "../store/index.ts";
import type { JobBeacons } from "../threshold/requests/jobBeacons.ts";
import type { WorkerPool } from "../workers/workerPool.ts";
import type { FollowUps } from "./admission/followUps.ts";
import type { JobPolicy } from "./admission/judgement.ts";
import type { FormerJobs } from "./formerJobs.ts";
import type { JobProgressOptions } from "./jobProgress.ts";
import type { JobsOf } from "./runs/runs.ts";
import type { LocalStates } from "./tasks/localStates.ts";
import type { WorkerResult, WorkerTask } from "./tasks/trainingTasks.ts";

/** The job service's dependencies. */
export interface JobsOptions extends JobProgressOptions {
	readonly self: SigningKey;
	readonly network: Network;
	readonly store: Store;
	readonly pool: WorkerPool<WorkerTask, WorkerResult>;
	readonly datasets: Datasets;
	readonly evaluatedModels: EvaluatedModels;
	readonly siteStates: LocalStates;
	readonly startingModels: StartingModels;
	readonly former?: Pick<FormerJobs, "has" | "withExactResults" | "withMissedKeys" | "knownSince">;
	/** The approvals that were given with a file; absent for single-organization jobs. */
	readonly followUps?: FollowUps | undefined;
	readonly policy: JobPolicy;
	/** The characteristics that this organization declares for participant selection. */
	readonly characteristics: Characteristics;
	readonly limits: JobLimits;
	readonly timing: LeaderTiming;
	readonly gatherMs: number;
	/** The directory for results that only this organization learns, such as PSI output. */
	readonly resultsDirectory: string;
	readonly federationId: string;
	/** The charter in force, and any earlier version by its hash. */
	readonly charter: () => Charter;
	readonly charterByHash: (hash: Uint8Array) => Charter | undefined;
	/** Returns a warning while the charter is unconfirmed. */
	readonly unconfirmed?: () => string | undefined;
	/** Whether every job needs a person's approval until then. */
	readonly holdsJobs?: () => boolean;
	/** Returns the pairs of members that have no direct link; absent for single-organization jobs. */
	readonly brokenLinks?: () => readonly BrokenLink[];
	/** Beacons from the federation's key; absent for single-organization jobs. */
	readonly beacons?: JobBeacons | undefined;
	/** Returns a member's published schemas, if they are known; absent for single-organization jobs. */
	readonly offersOf?: (peer: PeerId) => OfferList | undefined;
	/** Journal records by kind, as read at start. */
	readonly records: ReadonlyMap<string, readonly Uint8Array[]>;
	/** The notes of the closed jobs, whose records are not among them, by job id. */
	readonly shelved?: ReadonlyMap<string, string> | undefined;
	/** How the node started. By default, after a clean shutdown and resuming its jobs. */
	readonly startup?: { readonly isAfterCrash: boolean; readonly haltsJobs: boolean };
	/** Stops the node. Only for a store that has failed: any other error ends just its job. */
	readonly onFatal: (error: unknown) => void;
	/** Whether these are federation jobs or single-organization jobs. */
	readonly of: JobsOf;
}

/** Resource limits for jobs, from node.yaml. */
interface JobLimits {
	/** The number of jobs that may run concurrently. */
	readonly running: number;
	readonly taskSeconds?: number | undefined;
	/** The largest message that this node accepts. */
	readonly messageBytes: number;
}
