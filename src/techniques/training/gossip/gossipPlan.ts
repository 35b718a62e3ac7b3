/** Jobs without a coordinator: every site releases its own model to its neighbours, and takes the average with theirs. */
import type { StreamedPart } from "../../../jobs/sumRounds.ts";
import type { JobPlan, LocalJob, LocalOutcome } from "../../../jobs/technique.ts";
import type { Exchange, Exchanged } from "./exchange.ts";

export interface GossipPlan extends JobPlan {
	/** Neighbours of each participant. */
	readonly degree: number;
	/** Of a released model. */
	readonly modelBytes: number;
	/**
	 * What every site starts from.
	 * @param seed beacon of the job's start
	 * @param start parameters of the model that the job goes on from, where it names one
	 */
	initialState(jobId: string, seed: Uint8Array, start?: Float32Array): Uint8Array;
}

/** What a worker thread does for such a job. */
export interface GossipTasks {
	/** This site's own model after a round's local training, to be released to its neighbours. */
	trainOwn(job: LocalJob, task: TrainOwnTask): Promise<LocalOutcome<OwnModel>>;
	/** The average with the neighbours' models. */
	exchange(job: LocalJob, task: Exchange): Promise<LocalOutcome<Exchanged>>;
}

export interface TrainOwnTask {
	readonly round: number;
	readonly state: Uint8Array;
	readonly streamed?: StreamedPart;
}

export interface OwnModel {
	/** Parameters, float32 little-endian. */
	readonly model: Uint8Array;
	readonly samplerDistance: number;
	readonly metrics: Readonly<Record<string, number>>;
}
