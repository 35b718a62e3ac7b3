/**
 * Gossip learning: there is no coordinator, and each participant averages its model with its neighbors'
 * models.
 *
 * This folder gets fixes only, no new features.
 */

import type { JobPlan } from "#src/jobs/jobPlan.ts";
import type { LocalJob, LocalOutcome } from "#src/jobs/localJob.ts";
import type { OwnModelTasks } from "../local/ownModel.ts";
import type { Exchange, Exchanged } from "./exchange.ts";

export interface GossipPlan extends JobPlan {
	/** The number of neighbors of each participant. */
	readonly degree: number;
	/** The size of a released model. */
	readonly modelBytes: number;
	/**
	 * Returns the state that every participant starts from.
	 * @param seed the random beacon of the job's start
	 * @param start the parameters of the starting model, if the job names one
	 */
	initialState(jobId: string, seed: Uint8Array, start?: Float32Array): Uint8Array;
}

/** The worker thread's tasks in a gossip job. */
export interface GossipTasks extends OwnModelTasks {
	/** Averages the model with the neighbors' models. */
	exchange(job: LocalJob, task: Exchange): Promise<LocalOutcome<Exchanged>>;
}
