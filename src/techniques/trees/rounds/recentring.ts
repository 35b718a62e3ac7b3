/**
 * Moves a differentially private regression to the label's mean in the last rounds. Boosting clips residuals
 * so tightly that it approaches the median, which is far lower for a label such as a cost.
 */
import { clamp } from "#src/statistics/clamp.ts";
import type { Table } from "../job/table.ts";
import { NEWTON_FACTOR, type Step, weighted } from "../state/step.ts";
import type { TreeState } from "../state/treeState.ts";
import { countLastRounds, isInLastRounds } from "./calibration.ts";

/** The noise that all these rounds together add to the predictions, in spreads of the label. */
const NOISE = 0.05;

export function isRecentring(table: Table, state: TreeState): boolean {
	return table.task === "regression" && table.hasNoise && isInLastRounds(table, state);
}

export function recentringStep(table: Table, state: TreeState): Step {
	const { signalToNoise, steps, output } = state;
	const rounds = countLastRounds(table);
	const done = steps - (table.spec.training.rounds - rounds);
	// The widest clipping, in spreads, that the noise allows.
	const bound = NOISE * signalToNoise * Math.sqrt(rounds);
	return {
		edges: state.bins.map(({ edges }) => edges),
		histogramLength: 1,
		add(sums, example) {
			sums[0]! += weighted(example, clamp((NEWTON_FACTOR * example.residual[0]!) / bound, -1, 1));
		},
		vector: (sums) => sums,
		next([sum = 0], deviation) {
			const meanResidual = (bound * output.spread * sum) / (signalToNoise * deviation);
			// Shrinking steps make the centre the average of all rounds' estimates.
			return { ...state, output: { ...output, centre: output.centre + meanResidual / (done + 1) } };
		},
	};
}
