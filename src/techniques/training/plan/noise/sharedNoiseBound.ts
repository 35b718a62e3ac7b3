/**
 * The norm that vectors are held to where noise is added in shares: a site's clipped update, and its share of the noise,
 * which is most of it. Nothing may be told of such a vector but that it keeps to the bound, and that it does so has to be
 * certain: an honest one that did not would tell of its records.
 */
import { AlthingError } from "../../../../../crypto/error.ts";
import { isModulusBits } from "../../../../../crypto/masking/ringPacking.ts";
import { largestProjectedNorm } from "../../../../../crypto/masking/signProjection.ts";
import type { ResolvedJobSpec } from "../../job/jobSpec.ts";
import type { TrainingPlan } from "../plan.ts";
import { largestSample } from "../recordReach.ts";

/**
 * Standard deviations beyond sqrt(d) of them, which a share of d values is longer than with exp(-16^2 / 2) at most: squares
 * of a discrete Gaussian's values have no larger exponential moments than a Gaussian's (Laurent and Massart 2000).
 */
const SHARE_TAIL = 16;
/**
 * The bound is so many times what an honest vector comes to. Its 16 projections are then found too long with less than
 * 2^-120, and with 2^-80 where somebody tries 2^40 choices of them, by the inequality of crypto/masking/signProjection.ts.
 */
const CERTAINTY = 1.5;
/**
 * Charged to delta for a round: more than 2^-78 (1 + e^24), for that and for what a proof opens, at the largest epsilon that
 * an account states.
 */
export const PROOF_TAIL = 1e-13;

/** In integer units. */
export function sharedNoiseBound(
	{ privacy, training }: Pick<ResolvedJobSpec, "privacy" | "training">,
	{ encoding, layout, noise }: Pick<TrainingPlan, "encoding" | "layout" | "noise">,
): number {
	const isRecord = "unit" in privacy && privacy.unit === "record";
	// All of a round's records may be at one site.
	const units = isRecord ? largestSample(training.expectedBatch ?? 0) : 1;
	const deviation = Math.max(...noise.map(({ parameterSigma }) => parameterSigma));
	const root = Math.sqrt(layout.update);
	return CERTAINTY * (units * encoding.sensitivity + root + deviation * (root + SHARE_TAIL));
}

/** The plan with a ring in which such vectors can be told from garbage. @throws AlthingError `job.invalid` if there is none */
export function withRoomForBound(spec: ResolvedJobSpec, plan: TrainingPlan): TrainingPlan {
	const bound = sharedNoiseBound(spec, plan);
	let { modulusBits } = plan.encoding;
	while (largestProjectedNorm(modulusBits) < bound) {
		const next = modulusBits + 1;
		if (!isModulusBits(next))
			throw new AlthingError(
				"job.invalid",
				"robustness.mode norm_bound holds no vectors of this job to a bound: with their noise they are too long to be told from garbage. Ask for a smaller training.expectedBatch or model, or leave robustness out, for the plain mean, which one participant can ruin",
				{ bound },
			);
		modulusBits = next;
	}
	return { ...plan, encoding: { ...plan.encoding, modulusBits } };
}
