/** Maximizes the likelihood of a linear mixed model over its variances and covariances, with one sum for each step. */
import { symmetricEigen } from "#src/statistics/eigen.ts";
import { identity, sandwich, sizeOf } from "#src/statistics/matrices.ts";
import type { ExactSum, Steps } from "../contract/analysis.ts";
import type { Finding } from "../contract/finding.ts";
import { createFinding, createRefusal } from "../findings/shared.ts";
import { INTERCEPT } from "./componentCoordinates.ts";
import {
	type Candidate,
	type ComponentProblem,
	type Evaluation,
	evaluateCandidate,
} from "./componentLikelihood.ts";
import { chooseStep, isIdentified, listCovariances, type Step } from "./componentSteps.ts";
import { HEADROOM, MAX_SEARCH_SUMS, type RandomFit } from "./deviationSearch.ts";
import { findFirstBasis } from "./leastSquares.ts";

/** The search ends within about this many standard errors of the maximum. */
const TOLERANCE = 1e-6;
/** A sum whose whitened cross-products have a smaller pivot is repeated in a better basis. */
const MIN_PIVOT = 1e-6;
/**
 * Integrating an effect out cancels as many digits as its variance exceeds that of a cluster's own estimate. Above the
 * first ratio the fit warns, and above the second it is refused.
 */
const [IMPRECISE_RATIO, MAX_RATIO] = [1e10, 1e12];

export interface ComponentFit extends Omit<RandomFit, "standardDeviation"> {
	readonly residualVariance: number;
	/** For each block of each level, the covariance of its effects on the columns' own scale. */
	readonly components: readonly Float64Array[];
	/** The same for the standardized effects, relative to the residual variance. */
	readonly covariances: Candidate["covariances"];
	readonly isSingular: boolean;
	readonly warnings: readonly Finding[];
}

/** @throws AlthingError `study.collinear`, `study.not_converged` */
export function* fitComponents(problem: ComponentProblem): Steps<ExactSum, ComponentFit> {
	const blocks = problem.levels.flatMap((level) => level.blocks);
	const variant = blocks.flat().length === 1 && blocks[0]![0] === INTERCEPT ? "random" : "components";
	const covariances = blocks.map(({ length }) => identity(length).map((entry) => entry / 4));
	let candidate: Candidate = { covariances, basis: findFirstBasis(problem.pooled), span: HEADROOM };
	let best: { readonly here: Evaluation; readonly step: Step; share: number } | undefined;

	for (let sums = 1; sums <= MAX_SEARCH_SUMS; sums++) {
		const here = yield* evaluateCandidate(problem, candidate, `variances step ${sums}`);
		const hasInformation = isIdentified(here);
		if (!(here.leastPivot > (hasInformation ? MIN_PIVOT : 0.5))) {
			candidate = { ...candidate, basis: here.basis, span: HEADROOM };
			continue;
		}
		if (!hasInformation && best === undefined) throw createRefusal(`study.collinear/${variant}`);

		if (best !== undefined && (!hasInformation || hasFallen(best.here, best.step, here))) best.share /= 3;
		else {
			if (findLargestRatio(here) > MAX_RATIO) throw createRefusal(`study.not_converged/${variant}`);
			best = { here, step: chooseStep(here), share: 1 };
			if (hasConverged(here, best.step)) return finishFit(here, best.step, []);
		}
		candidate = moveAlong(best.here, best.step, best.share);
	}

	// Within a standard error of the maximum, the estimates are of some use.
	if (best === undefined || !(best.step.length < 1)) throw createRefusal(`study.not_converged/${variant}`);
	const { here, step } = best;
	const stay = { ...step, covariances: listCovariances(here), change: step.change.map(() => 0) };
	return finishFit(here, stay, [createFinding("study.not_converged/near_maximum")]);
}

/** Close to the maximum, rounding could pass for a fall. */
function hasFallen(before: Evaluation, step: Step, after: Evaluation): boolean {
	const floor = before.logLikelihood - 1e-11 * Math.abs(before.logLikelihood);
	return step.length > 1e-2 && !(after.logLikelihood >= floor);
}

function findLargestRatio({ coordinates }: Evaluation): number {
	return Math.max(...coordinates.map(({ variances }) => variances[0]! / (1 - variances[0]!)));
}

function hasConverged(here: Evaluation, { length, change, isNewton }: Step): boolean {
	const cancellation = 100 * Number.EPSILON * findLargestRatio(here) * Math.sqrt(Math.max(...here.sizes));
	// A variance with little information can change a lot in a short step, and the Taylor series would then be wrong.
	const isShort = change.every((entry) => Math.abs(entry) < 1e-2);
	const error = isNewton ? length * length : length;
	return isShort && here.leastPivot > 0.01 && error <= TOLERANCE + here.rounding + cancellation;
}

function moveAlong(here: Evaluation, step: Step, share: number): Candidate {
	const moved = listCovariances(here).map((before, block) =>
		before.map((entry, at) => entry + share * (step.covariances[block]![at]! - entry)),
	);
	// The cross-products grow by about as much as the variance of a cluster's own estimate falls.
	const growths = moved.map((covariance, block) => {
		const total = covariance.slice();
		for (const [j, variance] of here.coordinates[block]!.variances.entries())
			total[j * sizeOf(total) + j]! += 1 - variance;
		return 1 / symmetricEigen(total).values.at(-1)!;
	});
	return {
		covariances: moved.map((covariance, block) => sandwich(here.coordinates[block]!.toStandard, covariance)),
		basis: here.basis,
		span: Math.max(HEADROOM, 32 * Math.max(...growths)),
	};
}

function finishFit(here: Evaluation, step: Step, warnings: readonly Finding[]): ComponentFit {
	const { variance, ...estimates } = here.extrapolate(step.change);
	return {
		...estimates,
		components: step.covariances.map((covariance, block) =>
			sandwich(here.coordinates[block]!.toOwnScale, covariance).map((entry) => entry * variance),
		),
		covariances: moveAlong(here, step, 1).covariances,
		isSingular: step.isSingular,
		warnings: [
			...warnings,
			...(findLargestRatio(here) > IMPRECISE_RATIO ? [createFinding("study.imprecise")] : []),
		],
	};
}
