/**
 * The last phase, which removes most of the bias of clipping. A classifier is calibrated as in ../automatic/calibration.ts. A
 * regression refits its slope and intercept with loose clipping, because tight clipping follows a skewed label's median.
 */
import { clamp } from "#src/statistics/clamp.ts";
import { calibrated, calibrationLength, calibrationWriter } from "../automatic/calibration.ts";
import type { PhaseRound, PhaseRules } from "./additiveState.ts";
import { estimateScoreMoments } from "./scoreMoments.ts";
import { scorerOf } from "./scorer.ts";

/** About the noise that the whole phase adds to the intercept, in scales of the label. */
const WANTED_NOISE = 0.025;
const UNITS = { intercept: 0.8, slope: 0.6 };
const CLIPPING_RANGE = [2, 200] as const;
/** The variance of each before the first round. */
const PRIOR_VARIANCE = 0.1;
/** Steps shrink a little more slowly than in a plain mean, because clipping lowers the curvature. */
const PATIENCE = 0.7;

export const calibrationPhase: PhaseRules = {
	length: ({ label, outputs }) => (label === undefined ? calibrationLength(outputs) : 2),

	writer(round) {
		const { terms, state, remaining } = round;
		const { scores, residuals, score } = scorerOf(terms, state, state.average);
		if (terms.label === undefined) {
			const write = calibrationWriter(state.calibration, remaining);
			return (row, into) => {
				score(row);
				write(scores, row.label, into);
			};
		}

		const { slope, offsets } = state.calibration;
		const { mean, deviation } = estimateScoreMoments(terms, state);
		const bound = clippingNormOf(round);
		return (row, into) => {
			score(row);
			const residual = (residuals[0]! + (slope - 1) * scores[0]! + offsets[0]!) / bound;
			// Clipped together, a large score would hide its row's residual from the intercept.
			into[0] = UNITS.intercept * clamp(residual, -1, 1);
			into[1] = UNITS.slope * clamp((residual * (scores[0]! - mean)) / deviation, -1, 1);
		};
	},

	step(round, means) {
		const { terms, state, remaining } = round;
		if (terms.label === undefined) return { calibration: calibrated(state.calibration, means, remaining) };

		const { slope, offsets } = state.calibration;
		const { mean, deviation } = estimateScoreMoments(terms, state);
		const bound = clippingNormOf(round);
		const noise = means.noise * bound;
		const gain = 1 / (1 + PATIENCE * state.sums + (noise * noise) / PRIOR_VARIANCE);
		const shift = (-gain * bound * means.values[0]!) / UNITS.intercept;
		const turn = (-gain * bound * means.values[1]!) / UNITS.slope;
		const change = turn / deviation;
		const offset = offsets[0]! + shift - change * mean;
		return { calibration: { ...state.calibration, slope: slope + change, offsets: Float64Array.of(offset) } };
	},
};

function clippingNormOf({ schedule, state }: PhaseRound): number {
	const noise = state.noise / Math.sqrt(schedule.calibration - schedule.cells);
	return clamp(WANTED_NOISE / noise, ...CLIPPING_RANGE);
}
