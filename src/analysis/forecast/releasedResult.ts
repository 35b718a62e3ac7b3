/**
 * Confidence intervals for the noisy accuracy or error that a job releases. They depend only on the job's
 * public plan.
 */

import type { Participation } from "../../jobs/participation.ts";
import { outcomesOf } from "../../learning/measures/quality/classQuality.ts";
import { QualityTally } from "../../learning/measures/quality/qualityTally.ts";
import {
	type Estimated,
	estimated,
	reachAbove,
	reachBelow,
	withinUnit,
	Z_95,
} from "../../learning/measures/shares.ts";
import type { FinalEvaluationPlan } from "../../techniques/training/evaluation/finalEvaluation.ts";
import { HELD_OUT_FRACTION } from "../../techniques/training/local/localData.ts";
import { planTraining } from "../../techniques/training/plan/plan.ts";
import { errorOf } from "../../techniques/training/release/labelUnit.ts";
import { metricVariance } from "../../techniques/training/release/metricPacking.ts";
import { METRIC_COUNT, planTrees } from "../../techniques/trees/rounds/treePlan.ts";
import { type SimulatedJob, trainsTrees } from "../simulation/simulatedJob.ts";

/** A job with its public participation and size. */
export interface SizedJob {
	readonly spec: SimulatedJob;
	readonly who: Participation;
	/** The total over all participants. */
	readonly trainingRecords: number;
}

export interface ReleasePrecision {
	readonly heldOutRecords: number;
	/** The standard deviation of the noise in the score sum and in the record count, divided by that count. */
	readonly relativeNoise: number;
	/** For a regression, the error that scores 0, in the label's unit. */
	readonly largestError?: number | undefined;
}

export function heldOutBeside(trainingRecords: number): number {
	return (trainingRecords * HELD_OUT_FRACTION) / (1 - HELD_OUT_FRACTION);
}

/**
 * Computes the precision from the job's plan, which can take seconds. It uses the largest noise of any round.
 */
export function releasePrecision({ spec, who, trainingRecords }: SizedJob): ReleasePrecision {
	const heldOutRecords = heldOutBeside(trainingRecords);
	const counted =
		"unit" in spec.privacy && spec.privacy.unit === "client" ? who.participants : heldOutRecords;
	const { description } = spec.data;
	return {
		heldOutRecords,
		relativeNoise: (siteNoise(spec, who) * Math.sqrt(who.participants)) / counted,
		...(description.label.kind === "number" && { largestError: errorOf(description, 0) }),
	};
}

/** Returns one participant's noise, in records or, with client-level privacy, in participants. */
function siteNoise(spec: SimulatedJob, who: Participation): number {
	if (trainsTrees(spec)) {
		const { evaluation, final } = planTrees(spec, who);
		return final ? finalNoise(final) : (evaluation.sigmaLocal * Math.sqrt(METRIC_COUNT)) / evaluation.scale;
	}
	const plan = planTraining(spec, who);
	if (plan.final) return finalNoise(plan.final);
	return Math.max(
		...plan.noise.map((one) => Math.sqrt(metricVariance(plan, one.metricSigma)) / one.metricUnit),
	);
}

/**
 * The final evaluation sums correct and incorrect predictions. At worst, that is equivalent to a score and a
 * count with half the variance.
 */
function finalNoise({ sigmaLocal, scale, quality }: FinalEvaluationPlan): number {
	const variance = quality?.classes ? outcomesOf(new QualityTally(quality), 1)[0].variance : 1;
	return (sigmaLocal / scale) * Math.sqrt(variance / 2);
}

/** @param value a round's accuracy, or mean absolute error */
export function releasedResult(value: number, precision: ReleasePrecision): Estimated {
	const { heldOutRecords, relativeNoise, largestError } = precision;
	if (largestError !== undefined) {
		// Assumes that the standard deviation of absolute errors equals their mean, as for Laplace errors.
		// Gaussian errors vary less.
		const reach =
			Z_95 * Math.hypot(Math.SQRT2 * relativeNoise * largestError, value / Math.sqrt(heldOutRecords));
		return { value, interval: [Math.max(0, value - reach), value + reach] };
	}
	const sampling = estimated({
		yes: value * heldOutRecords,
		no: (1 - value) * heldOutRecords,
		between: 0,
		noiseVariance: 0,
	})!;
	const noise = Z_95 * relativeNoise * Math.hypot(1, value);
	return withinUnit(
		value,
		value - Math.hypot(reachBelow(sampling), noise),
		value + Math.hypot(reachAbove(sampling), noise),
	);
}

/**
 * Returns `held` if the result is in the band, `undecided` if only its interval overlaps the band, and
 * `missed` otherwise.
 */
export function verdictOn(
	band: readonly number[],
	{ value, interval }: Estimated,
): "held" | "undecided" | "missed" {
	const reaches = (low: number, high: number) => high >= band[0]! && low <= band[1]!;
	if (reaches(value, value)) return "held";
	return reaches(...interval) ? "undecided" : "missed";
}
