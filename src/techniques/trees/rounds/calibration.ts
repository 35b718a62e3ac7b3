/**
 * Platt scaling (Platt 1999) in the last rounds of a differentially private binary classifier. Clipping
 * affects misclassified records most, so a rare outcome would be underpredicted. These rounds fit an offset
 * and a factor for the log-odds, by Newton steps on unclipped residuals.
 */
import { clamp } from "#src/statistics/clamp.ts";
import type { Table } from "../job/table.ts";
import { NEWTON_FACTOR, type Step, type StepSize, weighted } from "../state/step.ts";
import type { TreeState } from "../state/treeState.ts";

export const CALIBRATION_SIZE: StepSize = { length: 5, touched: 5 };
/** The share of the job's rounds used for calibration. */
const SHARE = 0.05;
/**
 * The minimum number of records per standard deviation of a round's noise. Below it, the fit would be mostly
 * noise.
 */
const MIN_SIGNAL_TO_NOISE = 100;
/** The bound to which log-odds are clamped. */
const MAX_SCORE = 4;
/** The weights of the two residual sums and the three curvature sums. Their squares add up to 1. */
const RESIDUAL_UNIT = Math.sqrt(0.41);
const CURVATURE_UNIT = Math.sqrt(0.06);
/** Added to the curvatures, in standard deviations of their noise. */
const DAMPING = 3;

export function countLastRounds({ spec }: Table): number {
	return Math.floor(SHARE * spec.training.rounds);
}

export function isInLastRounds(table: Table, { steps }: TreeState): boolean {
	return steps >= table.spec.training.rounds - countLastRounds(table);
}

export function isCalibrating(table: Table, state: TreeState): boolean {
	return (
		table.task === "binary" && state.signalToNoise >= MIN_SIGNAL_TO_NOISE && isInLastRounds(table, state)
	);
}

export function calibrationStep(state: TreeState): Step {
	return {
		edges: state.bins.map(({ edges }) => edges),
		histogramLength: CALIBRATION_SIZE.length,
		add(sums, example) {
			const { score, residual, curvature } = example;
			const x = clamp(score / MAX_SCORE, -1, 1);
			const [r, h] = [RESIDUAL_UNIT * residual[0]!, CURVATURE_UNIT * curvature[0]!];
			sums[0]! += weighted(example, r);
			sums[1]! += weighted(example, r * x);
			sums[2]! += weighted(example, h);
			sums[3]! += weighted(example, h * x);
			sums[4]! += weighted(example, h * x * x);
		},
		vector: (sums) => sums,
		next([r = 0, rx = 0, h = 0, hx = 0, hxx = 0], deviation) {
			const maxCross = Math.sqrt(Math.max(0, h) * Math.max(0, hxx));
			const cross = clamp(hx, -maxCross, maxCross);
			const [first, second] = [h, hxx].map((sum) => Math.max(0, sum) + DAMPING * deviation) as [
				number,
				number,
			];
			const step = (NEWTON_FACTOR * CURVATURE_UNIT) / RESIDUAL_UNIT / (first * second - cross * cross);
			const offset = clamp(step * (second * r - cross * rx), -1, 1);
			const factor = 1 + clamp((step * (first * rx - cross * r)) / MAX_SCORE, -0.5, 0.5);
			return {
				...state,
				output: { centre: offset + factor * state.output.centre, spread: factor * state.output.spread },
			};
		},
	};
}
