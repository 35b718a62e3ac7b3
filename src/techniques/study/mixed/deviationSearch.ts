import type { ExactSum, Steps } from "../contract/analysis.ts";
import { createRefusal } from "../findings/shared.ts";

export const MAX_SEARCH_SUMS = 40;
/** A sum whose whitened information has a smaller pivot is repeated in better coordinates. */
export const RESOLVED_PIVOT = 1e-4;
/** How far the whitened information may grow in one step before its sum overflows. */
export const HEADROOM = 1024;
/** The search stops at a step of this many standard errors. */
const TOLERANCE = 1e-6;

/** A fitted model, on the scale of its centered terms. */
export interface RandomFit {
	readonly beta: Float64Array;
	/** Shape [terms, terms]. */
	readonly covariance: Float64Array;
	readonly standardDeviation: number;
	/** Of a linear model, for a record of weight 1. */
	readonly residualVariance?: number;
	/** Without the part that no parameter changes. */
	readonly logLikelihood: number;
}

/** The likelihood at one deviation. Its derivatives allow for the other parameters' moving to their best values. */
export interface Profile {
	readonly deviation: number;
	readonly logLikelihood: number;
	readonly slope: number;
	/** Minus the second derivative. */
	readonly curvature: number;
	/** About the expected information on the deviation's square. */
	readonly expected: number;
	/** How many standard errors the other parameters are from their best values at this deviation. */
	readonly distance: number;
	/** The rounding error of a step, in standard errors. */
	readonly rounding: number;
	readonly isResolved: boolean;
	/** Evaluates the point that lies a share of the way to another deviation. */
	move(deviation: number, share: number, name: string): Steps<ExactSum, Profile>;
	fitAt(deviation: number): RandomFit;
}

/**
 * The likelihood is even in the deviation, so an estimate of 0 is an ordinary maximum.
 * @throws AlthingError `study.not_converged`
 */
export function* searchDeviation(start: Profile, maxDeviation: number): Steps<ExactSum, RandomFit> {
	let here = start;
	let share = 1;
	for (let sums = 1; sums < MAX_SEARCH_SUMS; sums++) {
		const name = `intercepts step ${sums}`;
		if (!here.isResolved) {
			here = yield* here.move(here.deviation, 0, name);
			continue;
		}

		const { deviation, slope, curvature, distance } = here;
		const standardError = 1 / Math.sqrt(curvature);
		const decrement = curvature > 0 ? distance + Math.abs(slope) * standardError : Number.POSITIVE_INFINITY;
		const target = Math.min(nextDeviation(here), maxDeviation);
		if (decrement <= TOLERANCE + here.rounding) return here.fitAt(target < 1e-4 * standardError ? 0 : target);
		if (deviation > 0.99 * maxDeviation && target === maxDeviation) break;

		const next = yield* here.move(target, share, name);
		// Close to the maximum, rounding could pass for a fall.
		const floor = here.logLikelihood - 1e-9 * Math.abs(here.logLikelihood);
		const hasFallen = decrement > 1e-2 && next.isResolved && next.logLikelihood < floor;
		[here, share] = hasFallen ? [here, share / 3] : [next, 1];
	}
	throw createRefusal("study.not_converged/random");
}

/**
 * The likelihood is concave only near its maximum, where Newton's method takes over. Further away, Fisher scoring on the
 * square finds the maximum of a balanced design in one step.
 */
function nextDeviation({ deviation, slope, curvature, expected }: Profile): number {
	const step = slope / curvature;
	const isNear = curvature > 0 && slope * step < 0.25 && Math.abs(step) < 1.5 * deviation;
	if (isNear) return Math.max(deviation + step, deviation / 1000);

	const growth = 1 + slope / (2 * deviation * deviation * deviation * expected);
	return deviation * Math.sqrt(Math.min(Math.max(growth, 0.01), 100));
}
