/**
 * Calibrates a survival model in its last rounds. They fit each interval's hazard and one slope for the score, from residuals
 * that are not clipped (../hazards.ts). An extended Kalman filter weighs each round against those before it, and against the
 * prior that neighboring intervals are off by similar factors.
 */
import { clamp } from "#src/statistics/clamp.ts";
import { exp, pow } from "#src/statistics/elementary.ts";
import { addOuterProduct, dot, multiplyVector, packUpper, unpackUpper } from "#src/statistics/matrices.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import { intoUnitBall } from "../../automatic/measuring.ts";
import type { AdditiveState, PhaseRules } from "../additiveState.ts";
import { createIntervalScorer, type Hazards } from "../hazards.ts";
import { estimateScoreMoments } from "../scoreMoments.ts";
import { scorerOf } from "../scorer.ts";
import type { Terms } from "../terms.ts";
import { countMaxIntervals } from "./intervalsPhase.ts";

/** The weights of a row's residuals, each of which has a norm of at most 1. The curvatures get the norm that they leave. */
const UNITS = { total: 0.6, slope: 0.45, intervals: 0.5 };
/** The curvatures are scaled so that a typical row's have about this sum. */
const CURVATURE = { typical: 0.2, leastFactor: 0.4, largestFactor: 5 };
/** Standard deviations before the first round: of all log hazards together, of their smooth part, of each, and of the slope. */
const PRIOR = { level: 1, shape: 0.45, single: 0.2, slope: 0.35 };
/** The correlation of two neighboring intervals in the smooth part. */
const NEIGHBOR_CORRELATION = 0.8;
const MAX_STEP = { logHazard: 1.2, slope: 0.3 };
/** A step misses by about this share of its length, because the curvatures are noisy and change. */
const MISS = 0.35;
const MIN_SMOOTHING = 0.25;
const MIN_SLOPE = 0.05;
/** A score's distance from the pivot is bounded at this many standard deviations. */
const REACH = 1.5;

/** Returns about the mean score of the events, around which the slope turns, and the distance that counts as 1. */
export function locateEvents(terms: Terms, state: AdditiveState): { pivot: number; reach: number } {
	const { mean, deviation } = estimateScoreMoments(terms, state);
	const censored = Math.max(0, 1 - sumOf(state.survival!.eventShares));
	return { pivot: mean + 0.6 * censored * deviation * Math.min(1.5, deviation), reach: REACH * deviation };
}

function findCurvatureFactor({ eventShares }: Hazards): number {
	return clamp(CURVATURE.typical / sumOf(eventShares), CURVATURE.leastFactor, CURVATURE.largestFactor);
}

/**
 * A row's vector has two halves. The first holds each interval's residual, their total, and the total times the score's
 * distance from the pivot. The second holds each interval's curvature, and their total times the distance and its square.
 */
export const baselinePhase: PhaseRules = {
	length: (terms) => 2 * (countMaxIntervals(terms) + 2),

	writer({ terms, state }) {
		const { scores, score } = scorerOf(terms, state, state.average);
		const intervals = createIntervalScorer(state.survival!);
		const { length } = intervals.residuals;
		const { slope, offsets } = state.calibration;
		const { pivot, reach } = locateEvents(terms, state);
		const factor = findCurvatureFactor(state.survival!);
		const curvatures = new Float64Array(length + 2);
		return (row, into) => {
			score(row);
			const total = intervals.score(slope * scores[0]! + offsets[0]!, row.label);
			const distance = clamp((scores[0]! - pivot) / reach, -1, 1);
			for (let k = 0; k < length; k++) into[k] = UNITS.intervals * intervals.residuals[k]!;
			into[length] = UNITS.total * total;
			into[length + 1] = UNITS.slope * total * distance;

			let squares = 0;
			for (let i = 0; i < length + 2; i++) squares += into[i]! * into[i]!;
			const room = Math.sqrt(1 - squares);
			curvatures.set(intervals.curvatures);
			curvatures[length] = sumOf(intervals.curvatures) * distance;
			curvatures[length + 1] = curvatures[length]! * distance;
			intoUnitBall(curvatures, room / factor);
			for (let i = 0; i < curvatures.length; i++) into[length + 2 + i] = room * curvatures[i]!;
		};
	},

	step({ terms, state }, { values, noise, examples }) {
		const before = state.survival!;
		const { length } = before.edges;
		const { pivot, reach } = locateEvents(terms, state);
		const factor = findCurvatureFactor(before);
		const smoothing = Math.max(MIN_SMOOTHING, 1 / (state.sums + 1));
		const curvatures = values.slice(length + 2, 2 * length + 4).map((value, i) => {
			const last = before.curvatures[i] ?? 0;
			return last + smoothing * (value / factor - last);
		});

		// The unknowns are each interval's log hazard and then the slope. A row holds one residual's derivatives with respect to them.
		const trust = (share: number) =>
			1 / (1 + (smoothing * noise * noise) / (factor * factor * share * share));
		const ofIntervals = before.eventShares.map((share, k) => {
			const measured = share + trust(share) * (curvatures[k]! - share);
			// The curvature grows on the way up to a hazard that was underestimated.
			return (
				Math.max(0, measured) + Math.max(0, -values[k]! / UNITS.intervals - (2 * noise) / UNITS.intervals) / 2
			);
		});
		const curvature = Math.max(sumOf(ofIntervals), noise);
		const distance = clamp(curvatures[length]! / curvature, -0.8, 0.8);
		const squares = clamp(curvatures[length + 1]! / curvature, distance * distance + 0.15, 1);
		const rows = [
			...Array.from(ofIntervals, (own, k) => ({
				derivatives: [...ofIntervals.map((_, other) => (other === k ? own : 0)), own * distance * reach],
				unit: UNITS.intervals,
				sampling: own,
			})),
			{ derivatives: [...ofIntervals, curvature * distance * reach], unit: UNITS.total, sampling: curvature },
			{
				derivatives: [...ofIntervals.map((own) => own * distance), curvature * squares * reach],
				unit: UNITS.slope,
				sampling: curvature * squares,
			},
		];

		const doubts = state.sums === 0 ? buildPrior(length) : before.doubts.slice();
		const errors = new Float64Array(length + 1);
		for (const [i, { derivatives, unit, sampling }] of rows.entries()) {
			const variance = (noise * noise) / (unit * unit) + sampling / examples;
			observe(errors, doubts, Float64Array.from(derivatives), values[i]! / unit, variance);
		}

		const { slope, offsets } = state.calibration;
		const change = clamp(-errors[length]!, Math.max(-MAX_STEP.slope, MIN_SLOPE - slope), MAX_STEP.slope);
		const steps = errors.map((error, k) =>
			k === length ? change : clamp(-error, -MAX_STEP.logHazard, MAX_STEP.logHazard),
		);
		addOuterProduct(doubts, steps, MISS * MISS);
		// A new slope bends the baseline, because those at high risk leave first.
		const bend = MISS * MISS * change * change * reach * reach;
		addOuterProduct(
			doubts,
			steps.map((_, k) => (k < length ? k / length - 0.25 : 0)),
			4 * bend,
		);
		return {
			survival: {
				...before,
				hazards: before.hazards.map((one, k) => one * exp(steps[k]!)),
				doubts,
				curvatures,
			},
			calibration: {
				...state.calibration,
				slope: slope + change,
				offsets: offsets.map((one) => one - change * pivot),
			},
		};
	},
};

/** Returns the upper triangle of the covariance of the log hazards and the slope. */
function buildPrior(intervals: number): Float64Array {
	const size = intervals + 1;
	const covariance = new Float64Array(size * size).map((_, at) => {
		const [i, j] = [Math.floor(at / size), at % size];
		if (i === intervals || j === intervals) return i === j ? PRIOR.slope * PRIOR.slope : 0;
		const smooth = PRIOR.shape * PRIOR.shape * pow(NEIGHBOR_CORRELATION, Math.abs(i - j));
		return PRIOR.level * PRIOR.level + smooth + (i === j ? PRIOR.single * PRIOR.single : 0);
	});
	return packUpper(covariance);
}

/** Updates the estimated errors and their packed covariance in place, for one noisy linear function of the errors. */
function observe(
	errors: Float64Array,
	doubts: Float64Array,
	derivatives: Float64Array,
	measured: number,
	noiseVariance: number,
): void {
	const shared = multiplyVector(unpackUpper(doubts), derivatives);
	const variance = Math.max(0, dot(derivatives, shared)) + noiseVariance;
	const surprise = measured - dot(derivatives, errors);
	for (let i = 0; i < errors.length; i++) errors[i]! += (shared[i]! * surprise) / variance;
	addOuterProduct(doubts, shared, -1 / variance);
}
