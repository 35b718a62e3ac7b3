/** The values that the training technique supplies opaquely through the job contract, and their typed accessors. */
import type { Passes } from "#src/jobs/passes.ts";
import type { JobModel } from "#src/jobs/traits.ts";
import { isAdditive } from "../job/additiveChoice.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";
import { isRecordedAfter } from "../job/keepChoice.ts";
import type { TrainingPlan } from "./trainingPlan.ts";

/** A pass collects the batches or gradients of training rounds. */
export interface RoundPasses {
	readonly kind: "rounds";
	readonly spec: ResolvedJobSpec;
	readonly plan: TrainingPlan;
}

export function roundPasses(spec: ResolvedJobSpec, plan: TrainingPlan): RoundPasses {
	return { kind: "rounds", spec, plan };
}

export function isRoundPasses(passes: Passes): passes is RoundPasses {
	return passes.kind === "rounds";
}

export function networkModel(spec: ResolvedJobSpec, parameters: () => number): JobModel {
	const some = isAdditive(spec) && { isRecordedAfter: (rounds: number) => isRecordedAfter(spec, rounds) };
	return { family: "network", spec, parameters, ...some };
}
