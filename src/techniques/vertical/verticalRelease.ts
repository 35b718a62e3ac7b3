/**
 * Computes the next global state of split learning from a verified sum. Every participant gets the same
 * result.
 */

import { decode, fromRing } from "../../privacy/fixedPoint.ts";
import { metricsOf, type RoundMetrics } from "../training/evaluation/metrics.ts";
import { requireAligned } from "./alignment.ts";
import { purposeOf, recordsOf } from "./schedule.ts";
import { SCORE, type VerticalPlan } from "./verticalPlan.ts";
import type { VerticalJob } from "./verticalSpec.ts";
import type { VerticalState } from "./verticalState.ts";

export interface VerticalRelease {
	readonly state: VerticalState;
	readonly metrics: RoundMetrics;
}

/**
 * @param sum over `survivors` organizations, mod 2^32
 * @throws AlthingError `vertical.misaligned` when the organizations do not have the same records
 */
export function applyVerticalRelease(input: {
	readonly spec: VerticalJob;
	readonly plan: VerticalPlan;
	readonly round: number;
	readonly state: VerticalState;
	readonly sum: Uint32Array;
	readonly survivors: number;
}): VerticalRelease {
	const { spec, plan, round, state, sum, survivors } = input;
	const step = purposeOf(plan.schedule, round);
	if (step.kind === "align") {
		requireAligned(sum, survivors);
		return { state, metrics: {} };
	}
	const values = decode(fromRing(sum, plan.encoding.modulusBits), plan.encoding);
	const { seed } = state;
	const kept = state.errors === undefined ? {} : { errors: state.errors };
	switch (step.kind) {
		case "forward": {
			const count = recordsOf(plan.schedule, seed, step).length * plan.cut;
			const sums = scaled(values.subarray(0, count), spec.privacy.activationNorm);
			const before = step.part === "heldOut" && step.chunk > 0 ? state.activations : [];
			return { state: { seed, activations: [...before, sums], ...kept }, metrics: {} };
		}
		case "backward": {
			const records = recordsOf(plan.schedule, seed, { ...step, kind: "forward", part: "train" });
			const errors = scaled(values.subarray(0, records.length * plan.cut), spec.privacy.errorNorm);
			return { state: { seed, activations: [], errors: { step: step.step, values: errors } }, metrics: {} };
		}
		case "score":
			return { state: { seed, activations: [], ...kept }, metrics: scoreIn(values, plan, survivors) };
	}
}

function scoreIn(values: Float64Array, plan: VerticalPlan, survivors: number): RoundMetrics {
	const [loss = 0, score = 0, count = 0] = values.subarray(plan.score, plan.score + SCORE);
	const deviation = plan.sigmaLocal / plan.encoding.scale;
	// Without the label holder the sums are zeros or noise, so there is nothing to report.
	return metricsOf({ loss, score, count, noiseVariance: survivors * deviation * deviation }, undefined);
}

function scaled(values: Float64Array, factor: number): Float64Array {
	return values.map((value) => value * factor);
}
