/** The values of `training.gossip`, with their defaults. */
import type { JobSpec } from "../job/jobSchema.ts";

/** Returns the L2 bound on a step toward one neighbor. */
export function mixingRadius({ training, aggregation }: Pick<JobSpec, "training" | "aggregation">): number {
	return training.gossip?.radius ?? 4 * training.serverLearningRate * aggregation.updateNormBound;
}

export function gossipDegree({ training }: Pick<JobSpec, "training">): number {
	return training.gossip?.degree ?? 4;
}
