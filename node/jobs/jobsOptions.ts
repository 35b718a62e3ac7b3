/** The dependencies and limits that the daemon passes to the job service. */
import type { SigningKey } from "../../crypto/primitives/identity.ts";
import type { LeaderTiming } from "../../protocols/aggregation/index.ts";
import type { Charter } from "../../protocols/federation/index.ts";
import type { Characteristics } from "../../src/jobs/keys/selectionChoice.ts";
import type { BackendName } from "../../src/learning/trainer.ts";
import type { Datasets } from "../data/datasets.ts";
import type { EvaluatedModels } from "../models/evaluatedModels.ts";
import type { StartingModels } from "../models/startingModels.ts";
import type { Network } from "../network/port.ts";
import type { Store } from "../store/index.ts";
import type { JobBeacons } from "../threshold/requests/jobBeacons.ts";
import type { WorkerPool } from "../workers/workerPool.ts";
import type { JobPolicy } from "./admission/acceptance.ts";
import type { JobProgressOptions } from "./jobProgress.ts";
import type { JobsOf } from "./runs/runs.ts";
import type { LocalStates } from "./tasks/localStates.ts";
import type { WorkerResult, WorkerTask } from "./tasks/trainingTasks.ts";

/** What the jobs need of the daemon. */
export interface JobsOptions extends JobProgressOptions {
	readonly self: SigningKey;
	readonly network: Network;
	readonly store: Store;
	readonly pool: WorkerPool<WorkerTask, WorkerResult>;
	readonly datasets: Datasets;
	readonly evaluatedModels: EvaluatedModels;
	readonly siteStates: LocalStates;
	readonly startingModels: StartingModels;
	readonly policy: JobPolicy;
	/** What this organization declares about itself, for jobs that select by it. */
	readonly characteristics: Characteristics;
	readonly backend: BackendName;
	readonly limits: JobLimits;
	readonly timing: LeaderTiming;
	readonly gatherMs: number;
	/** Of files with what this organization alone learns from jobs. */
	readonly resultsDirectory: string;
	readonly federationId: string;
	/** The charter in force, and any earlier version by its hash. */
	readonly charter: () => Charter;
	readonly charterByHash: (hash: Uint8Array) => Charter | undefined;
	/** From the federation's key; absent for an organization's own jobs. */
	readonly beacons?: JobBeacons | undefined;
	/** Journal records by kind, as read at start. */
	readonly records: ReadonlyMap<string, readonly Uint8Array[]>;
	/** Whose jobs these are. */
	readonly of: JobsOf;
}

/** What jobs may take of this node, from its configuration. */
interface JobLimits {
	/** Jobs that train at the same time. */
	readonly running: number;
	readonly taskSeconds: number;
	/** Of a message that it takes at once. */
	readonly messageBytes: number;
}
