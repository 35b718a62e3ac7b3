/** The points of a network's learning curve, from the metrics that are summed with each round's update. */

import { metricsOf, type RoundMetrics } from "../evaluation/metrics.ts";
import { decodeUncapped, uncappedMetrics } from "../evaluation/uncappedEvaluation.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";
import { evaluatesCurve } from "../plan/plan.ts";
import type { RoundNoise, TrainingPlan } from "../plan/trainingPlan.ts";
import { maxErrorOf } from "../release/labelUnit.ts";
import { metricVariance } from "./metricPacking.ts";

interface SummedMetrics {
	readonly round: number;
	/** Loss, score and count, as `takeMetrics` returns them. */
	readonly figures: Float64Array;
	/** The round's whole sum. */
	readonly sum: Uint32Array;
	readonly survivors: number;
}

/**
 * Evaluates the model that a round started from; nothing in a round without an evaluation.
 * @returns the metrics, and the loss however noisy it is, which steers adaptive noise
 */
export function curvePoint(
	spec: ResolvedJobSpec,
	plan: TrainingPlan,
	noise: RoundNoise,
	summed: SummedMetrics,
): { readonly metrics: RoundMetrics; readonly loss?: number | undefined } {
	if (!evaluatesCurve(spec, plan, summed.round)) return { metrics: {} };
	const largestError = maxErrorOf(plan.model.task, spec.data.description);
	const { uncappedCurve } = plan;
	if (uncappedCurve !== undefined) {
		const sums = decodeUncapped(summed.sum.subarray(uncappedCurve.first), uncappedCurve);
		return { metrics: uncappedMetrics(sums, [], largestError) };
	}

	const [loss = 0, score = 0, count = 0] = summed.figures;
	const noiseVariance = summed.survivors * metricVariance(plan, noise.metricSigma);
	const metrics = metricsOf({ loss, score, count, noiseVariance }, largestError);
	// Noise can make a tiny federation's count meaningless.
	if (count < noise.metricUnit) return { metrics };
	return { metrics, loss: Math.max(0, (loss / count) * plan.lossBound) };
}
