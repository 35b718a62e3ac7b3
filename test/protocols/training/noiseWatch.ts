/** A watch on the noise of fast rounds. The simulated learner has none, so a real plan sizes it for each session. */
import type { TrainingTask } from "#protocols/training/index.ts";
import type { Participation } from "#src/jobs/participation.ts";
import { planTraining } from "#src/techniques/training/plan/plan.ts";
import { splitShareOf, type TrainingPlan } from "#src/techniques/training/plan/trainingPlan.ts";
import { digitsJob } from "../../src/techniques/training/federation.ts";
import type { JobSimulation } from "./jobSimulation.ts";

const plans = new Map<string, TrainingPlan>();

function planFor(who: Participation): TrainingPlan {
	const key = JSON.stringify(who);
	const privacy = { epsilon: 8, samplingRate: 1 };
	const plan = plans.get(key) ?? planTraining(digitsJob({ privacy }), who);
	plans.set(key, plan);
	return plan;
}

export class NoiseWatch {
	/** Every broken rule so far, one sentence each. */
	readonly violations = new Set<string>();
	readonly #job: JobSimulation;
	readonly #honest: readonly number[];

	constructor(job: JobSimulation, honest: readonly number[]) {
		this.#job = job;
		this.#honest = honest;
	}

	/** Call it with every task. */
	executed(index: number, task: TrainingTask): void {
		if (task.kind !== "contribute" || task.fastSet === undefined || !this.#honest.includes(index)) return;
		const { electorate, minimumSurvivors } = this.#job.options[index]!;
		const { members, corruption } = electorate;
		const plan = planFor({ participants: members.length, corruption, minimumSurvivors });
		const noise = plan.noise[0]!;
		const sigma = splitShareOf(plan, noise, task.fastSet)?.sigmaFast ?? noise.parameterSigma;

		// A job with sums of two promises its epsilon even if all other members collude.
		const hiddenShares = minimumSurvivors === 2 ? 1 : task.fastSet.members - Math.max(1, corruption);
		if (sigma * Math.sqrt(hiddenShares) < plan.noiseMultiplier * plan.encoding.sensitivity)
			this.violations.add(`member ${index} adds too little noise to the fast sum of round ${task.round}`);
	}
}
