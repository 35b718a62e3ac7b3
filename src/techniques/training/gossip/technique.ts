/** Extends training with `training.schedule: gossip`. */
import type { LocalJob } from "#src/jobs/localJob.ts";
import type { Participation } from "#src/jobs/participation.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";
import type { TrainingPlan } from "../plan/trainingPlan.ts";
import { commonPlan, type TrainingTechnique } from "../technique.ts";
import type { GossipPlan, GossipTasks } from "./gossipPlan.ts";
import { gossipDegree } from "./settings.ts";

/** Returns a technique that also runs gossip jobs, and leaves all others to `base`. */
export function withGossip(base: TrainingTechnique): TrainingTechnique {
	return {
		...base,
		jobPlan: (spec, who, plan) =>
			spec.training.schedule === "gossip" ? gossipPlan(spec, who, plan) : base.jobPlan(spec, who, plan),
		workerTasks: async (cache) => ({ ...(await base.workerTasks(cache)), ...(await loadTasks()) }),
	};
}

function gossipPlan(spec: ResolvedJobSpec, who: Participation, plan: TrainingPlan): GossipPlan {
	return {
		...commonPlan(spec, who, plan),
		degree: gossipDegree(spec),
		modelBytes: Float32Array.BYTES_PER_ELEMENT * plan.parameterCount,
	};
}

async function loadTasks(): Promise<Pick<GossipTasks, "exchange">> {
	const { exchange } = await import("./exchange.ts");
	return {
		exchange: async ({ spec, plan }: LocalJob<ResolvedJobSpec, TrainingPlan>, task) => ({
			result: exchange(spec, plan, task),
		}),
	};
}
