/**
 * The plan of a job without differential privacy. It uses secure aggregation only, on a grid that is fine
 * enough for small updates.
 */

import { AlthingError } from "#crypto/error.ts";
import type { Participation } from "#src/jobs/participation.ts";
import { type EncodingPlan, planEncoding } from "#src/privacy/fixedPoint.ts";
import { divideEvaluationBudget } from "../../evaluation/evaluationBudget.ts";
import type { ResolvedJobSpec } from "../../job/jobSpec.ts";
import { validatesInputs } from "../../robustness/robustnessChoice.ts";
import { planLimbs, planQuantization } from "../compressionPlan.ts";
import type { TrainingPlan } from "../trainingPlan.ts";
import { laidOut, METRICS, PLAIN_METRICS, type PlanOutline, plannedEvaluations } from "../trainingPlan.ts";

/**
 * Without noise shares, the grid is as fine as the modulus allows, so that small participants' updates are
 * not rounded away. Metrics use this fraction of the norm bound as their unit, so it is also the largest test
 * set that is not clamped.
 */
export const FINE_GRID = 2 ** 14;

export function planWithoutNoise(
	outline: PlanOutline,
	spec: ResolvedJobSpec,
	who: Participation,
): TrainingPlan {
	const { updateNormBound } = spec.aggregation;
	const noise = {
		noiseMultiplier: 0,
		evaluationMultiplier: 0,
		parameterSigma: 0,
		metricSigma: 0,
		metricUnit: updateNormBound / FINE_GRID,
	};
	const fineGrid = (length: number): EncodingPlan =>
		planEncoding({
			length,
			clippingNorm: updateNormBound / FINE_GRID,
			maximumContributors: who.participants,
			perSiteBound: FINE_GRID,
			modulusBits: 32,
			finest: true,
		});
	const budget = divideEvaluationBudget(spec.training.finalEvaluationShare, [0]);
	return {
		...withLocalEncoding(outline, spec, who, fineGrid),
		...plannedEvaluations(outline, budget, spec, who),
		noise: [noise],
		noiseMultiplier: 0,
		withinUnit: 0,
		localSteps: 0,
	};
}

/**
 * Plans the layout and encoding of updates without noise shares. Either everything uses one fine grid, or the
 * update is quantized and only the metrics use it.
 * @param fineGrid the encoding for a number of coordinates, modulo 2^32
 */
export function withLocalEncoding(
	outline: PlanOutline,
	spec: Pick<ResolvedJobSpec, "aggregation" | "compression" | "robustness">,
	{ participants }: Participation,
	fineGrid: (length: number) => EncodingPlan,
): ReturnType<typeof laidOut> & Pick<TrainingPlan, "encoding"> {
	const { aggregation, compression: choice } = spec;
	const { compression } = outline;
	if (compression === undefined || choice?.bits === undefined) {
		const plain = laidOut(outline, PLAIN_METRICS);
		return { ...plain, encoding: fineGrid(plain.length) };
	}
	const { updateNormBound } = aggregation;
	const screened = validatesInputs(spec);
	const quantized = planQuantization(compression, choice.bits, updateNormBound, participants, screened);
	if (!Number.isFinite(quantized.scale))
		throw new AlthingError(
			"job.invalid",
			`aggregation.updateNormBound: ${updateNormBound} is too small to quantize. Raise it.`,
		);

	const figures = planLimbs(fineGrid(METRICS + outline.whole.weights), quantized.modulusBits, participants);
	const plan = laidOut(outline, figures);
	return { ...plan, encoding: { ...quantized, length: plan.length } };
}
