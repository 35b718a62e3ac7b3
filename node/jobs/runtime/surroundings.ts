import type { PeerId } from "#crypto/primitives/identity.ts";
import type { AgreementOutput, JobStart } from "#protocols/agreement/index.ts";
import type { Fault } from "#protocols/contract.ts";
import type { Charter } from "#protocols/federation/index.ts";
import type { Characteristics } from "#src/jobs/keys/selectionChoice.ts";
import type { Planner } from "../admission/judgement.ts";
import type { Run, RunEvent, RunSurroundings } from "../runs/run.ts";
import type { Runs } from "../runs/runs.ts";

/** The node's services that a job uses. */
export interface JobSurroundings<Job>
	extends Omit<RunSurroundings, "mayHaveJoined" | "askWhoJoined" | "onEvent" | "onFault" | "onFailed"> {
	/** What this organization declares about itself, for jobs that select their contributors by such facts. */
	readonly characteristics: Characteristics;
	/** How long the agreement's leader waits for further answers once enough members have accepted. */
	readonly gatherMs: number;
	/** The charter in force, which may be later than the job's. */
	readonly currentCharter: () => Charter;
	readonly plan: Planner;
	readonly runs: Runs;
	/**
	 * Returns a stand-in for the run if the job's stored data has been removed.
	 * @throws AlthingError `job.removed`
	 */
	readonly removedRun: () => Promise<Run | undefined>;
	/**
	 * Returns the beacon of a job's first start.
	 * @throws AlthingError as {@link StartBeacons.draw}
	 */
	readonly startBeacon: (start: JobStart) => Promise<Uint8Array>;
	/**
	 * Returns the parameters of the job's starting model, if it names one.
	 * @throws AlthingError `job.no_starting_model`
	 */
	readonly startingParameters: (job: Job) => Promise<Float32Array | undefined>;
	/**
	 * If some analyses of this study were split off to run as a linked job, called a *part*, returns the part's
	 * participants. The study may then start only with exactly those.
	 */
	readonly boundTo: () => readonly PeerId[] | undefined;
	/** Whether an admin of this node submitted the job with this ID. */
	readonly isFromAdmin: (jobId: string) => boolean;
	/** Returns the analyses that this organization left out when it approved the study in part. */
	readonly declinedAnalyses: () => readonly number[] | undefined;
	/**
	 * Checks this organization's records before a run opens.
	 * @throws AlthingError `policy.few_records`, `study.other_records`
	 */
	readonly requireRecords: (job: Job) => Promise<void>;
	/**
	 * Whether a started job may run immediately. The node limits how many jobs run at once, and otherwise calls
	 * {@link JobRuntime.resume} when the job gets a slot.
	 */
	readonly admitted: (job: Job) => boolean;
	/**
	 * Whether the job has nothing left to do. Its run is then reopened only on request: see
	 * {@link JobRuntime.wake}.
	 */
	readonly isOver: (job: Job) => boolean;
	readonly onEvent: (job: Job, event: JobEvent) => void | Promise<void>;
	/** Stops the node, because its store has failed. */
	readonly onFatal: (error: unknown) => void;
}

export type JobEvent =
	| { readonly kind: "agreement"; readonly output: AgreementOutput }
	| RunEvent
	/** A run is about to start and read records. */
	| { readonly kind: "takenUp" }
	| { readonly kind: "fault"; readonly fault: Fault }
	| { readonly kind: "failed"; readonly error: unknown };
