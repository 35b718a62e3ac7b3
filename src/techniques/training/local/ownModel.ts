/** The task that releases a participant's whole model instead of its part of a sum. */
import type { LocalJob, LocalOutcome } from "#src/jobs/localJob.ts";
import type { Noised } from "#src/privacy/kernel/opaque.ts";

export interface OwnModelTasks {
	/** Trains locally for one round and returns the model to send. */
	trainOwn(job: LocalJob, task: TrainOwnTask): Promise<LocalOutcome<OwnModel>>;
}

export interface TrainOwnTask {
	readonly round: number;
	readonly state: Uint8Array;
	readonly streamed?: unknown;
	/** As in `ContributeTask`. */
	readonly omitsRecords?: boolean;
}

export interface OwnModel {
	/** Parameters, float32 little-endian. */
	readonly model: Noised<Uint8Array>;
	readonly metrics: Readonly<Record<string, number>>;
}
