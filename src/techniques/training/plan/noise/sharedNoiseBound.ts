/**
 * The norm bound under distributed noise. It covers a clipped update plus its noise share, which dominates.
 * Validation may reveal only that a vector is within the bound, and an honest vector must pass with
 * overwhelming probability, because a failure would leak information about records.
 */

import { AlthingError } from "#crypto/error.ts";
import { isModulusBits, MAX_MODULUS_BITS } from "#crypto/masking/ringPacking.ts";
import { largestProjectedNorm } from "#crypto/masking/signProjection.ts";
import { maxSampleSize } from "#src/jobs/kernel/recordReach.ts";
import type { ResolvedJobSpec } from "../../job/jobSpec.ts";
import { clipsExamples } from "../../job/privacyChoice.ts";
import { expectedBatchOf } from "../declaredBatch.ts";
import type { TrainingPlan } from "../trainingPlan.ts";

/**
 * A share of d values exceeds sqrt(d) + 16 standard deviations with probability at most exp(-16^2 / 2). The
 * squares of a discrete Gaussian have no larger exponential moments than a Gaussian's (Laurent and Massart
 * 2000).
 */
const SHARE_TAIL = 16;
/**
 * The bound is this multiple of an honest vector's norm. Its 16 projections are then rejected with
 * probability below 2^-120, or 2^-80 if an attacker tries 2^40 choices of them (see the inequality in
 * crypto/masking/signProjection.ts).
 */
const CERTAINTY = 1.5;
/** The total variation distance of one round's false rejections, and of what its proof opens. */
export const PROOF_DISTANCE = 2 ** -78;
/** Charged to delta per round. It exceeds that distance times 1 + e^24, at the largest epsilon that an account states. */
export const PROOF_TAIL = 1e-13;

/** Returns the bound in integer units. */
export function sharedNoiseBound(
	{ privacy, training }: Pick<ResolvedJobSpec, "privacy" | "training">,
	plan: Pick<TrainingPlan, "encoding" | "layout" | "noise" | "declaredBatch">,
): number {
	const { encoding, layout, noise } = plan;
	// One participant may hold all of a round's records.
	const units = clipsExamples(privacy) ? maxSampleSize(expectedBatchOf({ training }, plan)) : 1;
	const deviation = Math.max(...noise.map(({ parameterSigma }) => parameterSigma));
	const root = Math.sqrt(layout.update);
	return CERTAINTY * (units * encoding.sensitivity + root + deviation * (root + SHARE_TAIL));
}

/** Whether {@link withRoomForBound} finds a ring. */
export function hasRoomForBound(spec: ResolvedJobSpec, plan: TrainingPlan): boolean {
	return sharedNoiseBound(spec, plan) <= largestProjectedNorm(MAX_MODULUS_BITS);
}

/**
 * Widens the plan's ring until vectors within the bound can be distinguished from random ones.
 * @throws AlthingError `job.invalid` if no ring is wide enough
 */
export function withRoomForBound(spec: ResolvedJobSpec, plan: TrainingPlan): TrainingPlan {
	const bound = sharedNoiseBound(spec, plan);
	let { modulusBits } = plan.encoding;
	while (largestProjectedNorm(modulusBits) < bound) {
		const next = modulusBits + 1;
		if (!isModulusBits(next))
			throw new AlthingError(
				"job.invalid",
				"robustness.mode norm_bound cannot validate this job's vectors, because with their noise their norm is too large to distinguish them from invalid vectors. Use a smaller training.expectedBatch or model, or remove robustness to use a plain mean, which a single participant can corrupt.",
				{ bound },
			);
		modulusBits = next;
	}
	return { ...plan, encoding: { ...plan.encoding, modulusBits } };
}
