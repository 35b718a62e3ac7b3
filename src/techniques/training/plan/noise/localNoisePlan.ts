/** The plan for `site_gaussian`, where each participant runs DP-SGD and adds all the noise itself. */

import { AlthingError } from "#crypto/error.ts";
import { reachOfRecord } from "#src/jobs/kernel/recordReach.ts";
import type { Participation } from "#src/jobs/participation.ts";
import { type EncodingPlan, planEncoding } from "#src/privacy/fixedPoint.ts";
import { MAX_SIGMA, sigmaFor } from "#src/privacy/integerNoise.ts";
import { largestNoiseMultiplier } from "#src/privacy/noiseShares.ts";
import { calibrateEvaluations, calibrateSteps } from "#src/privacy/planning/severalSites.ts";
import { divideEvaluationBudget, releasesEvaluations } from "../../evaluation/evaluationBudget.ts";
import type { ResolvedJobSpec } from "../../job/jobSpec.ts";
import type { PrivacyChoice } from "../../job/privacyChoice.ts";
import type { TrainingPlan } from "../trainingPlan.ts";
import { METRICS, type PlanOutline, plannedEvaluations } from "../trainingPlan.ts";
import { FINE_GRID, withLocalEncoding } from "./unprotectedPlan.ts";

/** More steps would make a round impractically long. */
const MAX_LOCAL_STEPS = 100_000;

type LocalNoise = Extract<PrivacyChoice, { mechanism: "site_gaussian" }>;

/** Returns the number of DP-SGD steps per round. */
export function privateLocalSteps(localEpochs: number, samplingRate: number): number {
	return Math.max(1, Math.round(localEpochs / samplingRate));
}

/**
 * Updates are already private after the local steps. Each participant also adds all the noise to its
 * evaluation.
 */
export function planLocalNoise(
	outline: PlanOutline,
	privacy: LocalNoise,
	spec: ResolvedJobSpec,
	who: Participation,
): TrainingPlan {
	const { training, aggregation } = spec;
	const { samplingRate } = privacy;
	const localSteps = privateLocalSteps(training.localEpochs, samplingRate);
	if (localSteps > MAX_LOCAL_STEPS) {
		throw new AlthingError(
			"job.invalid",
			`training.localEpochs / privacy.samplingRate gives ${localSteps} steps in each round, but at most ${MAX_LOCAL_STEPS} are allowed.`,
			{ localSteps },
		);
	}
	const noiseMultiplier = calibrateSteps(privacy, releasesEvaluations(training), {
		samplingProbability: samplingRate,
		steps: training.rounds * localSteps,
	});
	const evenMultiplier = calibrateEvaluations(privacy, outline.evaluations);
	const evenly = new Array<number>(outline.evaluations).fill(evenMultiplier);
	const budget = divideEvaluationBudget(training.finalEvaluationShare, evenly);
	const evaluationMultiplier = evenMultiplier * budget.curveFactor;
	const fineGrid = (length: number): EncodingPlan =>
		planEncoding({
			length,
			clippingNorm: aggregation.updateNormBound / FINE_GRID,
			maximumContributors: who.participants,
			perSiteBound: FINE_GRID,
			largestNoiseMultiplier:
				maxLocalNoise(evaluationMultiplier * Math.sqrt(METRICS), length) * Math.sqrt(who.participants),
			modulusBits: 32,
			finest: true,
		});
	const plan = withLocalEncoding(outline, spec, who, fineGrid);
	const grid = plan.figures.kind === "limbs" ? plan.figures.encoding : plan.encoding;
	const sigmaAt = (unit: number): number =>
		sigmaFor({
			noiseMultiplier: evaluationMultiplier,
			sensitivity: unit * grid.scale * Math.sqrt(METRICS) + Math.sqrt(METRICS),
		});
	let metricUnit = aggregation.updateNormBound / FINE_GRID;
	while (sigmaAt(metricUnit) > MAX_SIGMA && metricUnit * grid.scale > 1) metricUnit /= 2;
	const noise = {
		noiseMultiplier,
		evaluationMultiplier,
		parameterSigma: 0,
		metricSigma: sigmaAt(metricUnit),
		metricUnit,
	};
	const evaluations = plannedEvaluations(outline, budget, spec, who);
	return { ...plan, ...evaluations, noise: [noise], noiseMultiplier, withinUnit: 0, localSteps };
}

/** Returns the integer grid and the sigma of the noise in one DP-SGD step. */
export function localStepNoise(
	plan: TrainingPlan,
	clippingNorm: number,
	expectedBatch: number,
): { readonly grid: EncodingPlan; readonly sigma: number } {
	const { noiseMultiplier, parameterCount } = plan;
	const grid = planEncoding({
		length: parameterCount,
		clippingNorm: reachOfRecord(clippingNorm, expectedBatch),
		maximumContributors: 1,
		perSiteBound: Math.max(16, expectedBatch),
		largestNoiseMultiplier: maxLocalNoise(noiseMultiplier, parameterCount),
		modulusBits: 32,
	});
	return { grid, sigma: sigmaFor({ noiseMultiplier, sensitivity: grid.sensitivity }) };
}

/**
 * Bounds sigma over the sensitivity when one participant adds all the noise. The encoding needs this much
 * headroom.
 */
function maxLocalNoise(noiseMultiplier: number, length: number): number {
	return largestNoiseMultiplier({
		noiseMultiplier,
		length,
		minimumSurvivors: 1,
		knownShares: 0,
		maximumContributors: 1,
	});
}
