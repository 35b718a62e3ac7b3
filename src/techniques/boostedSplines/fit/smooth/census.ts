/** The stage that measures the label, and finds the cells in which a lane has too few records. */

import { log } from "#src/statistics/elementary.ts";
import { refuseConstant } from "#src/techniques/training/evaluation/constantLabel.ts";
import { listFolds } from "../lanes.ts";
import { concatenate, createCursor, type Stage, snapWeight } from "../stage.ts";
import type { Loss, SmoothLane, StateAt, Target } from "../state.ts";
import { countTargetSums, listLosses, settleTarget, sumTarget } from "../survey/target.ts";
import { CellRows } from "./cellRows.ts";
import { layOut } from "./layout.ts";
import { startVariances } from "./priors.ts";

type State = StateAt<"census">;

export const censusStage: Stage<State> = {
	plan: (setting, state) => ({
		length: countTargetSums(setting, state.target) + listFolds(state.size).length * listGuarded(state).length,
		span: 4 * state.size.rows,
	}),

	compute(site, state) {
		const layout = layOut(state);
		const guarded = listGuarded(state);
		const weights = listFolds(state.size).map((fold) => {
			const sums = new Float64Array(layout.cells);
			CellRows.open(site, state.design, layout).addUp(site.weights, 1, site.listFitted(fold), sums);
			return guarded.map((cell) => sums[cell]!);
		});
		return concatenate([sumTarget(site, state.target), ...weights]);
	},

	advance(setting, state, totals) {
		const take = createCursor(totals);
		const target = settleTarget(setting, state.target, take(countTargetSums(setting, state.target)));
		const { curves, tables, inputs } = state.design;
		if (curves.length + tables.length + inputs.length === 0) throw refuseConstant("each feature");
		const guarded = listGuarded(state);
		const uncoded = listUncoded(state);
		const folds = listFolds(state.size).map((fold) => {
			const weights = take(guarded.length);
			const isSmall = (i: number) => snapWeight(weights[i]!) < setting.smallestCell;
			return { fold, frozen: guarded.filter((cell, i) => isSmall(i) || uncoded.has(cell)) };
		});
		const layout = layOut({ ...state, target });
		const lanes = listLosses(setting, target).flatMap((loss) =>
			folds.map((fold): SmoothLane => {
				const coefficients = new Float64Array(layout.coefficients * setting.outputs);
				coefficients.set(startIntercept(loss, target));
				return { ...fold, loss, coefficients, variances: startVariances(layout), dispersion: 1, history: [] };
			}),
		);
		return { ...state, stage: "smooth", target, pass: 0, lanes };
	},
};

/** Returns the cells that could hold few records: those of tables, and of missing numbers. */
function listGuarded(state: State): number[] {
	const { curves, tables } = state.design;
	const terms = layOut(state).terms.slice(0, curves.length + tables.length);
	return terms.flatMap(({ firstCell, cells }, t) =>
		t < curves.length ? [firstCell + cells - 1] : Array.from({ length: cells }, (_, i) => firstCell + i),
	);
}

/**
 * Returns the cells of the numbers that have no code of their own. Missing values lie in them too, so a score there would
 * give the effect of being missing to every fraction and rare value.
 */
function listUncoded(state: State): Set<number> {
	const { curves, tables } = state.design;
	const terms = layOut(state).terms.slice(curves.length);
	const coded = terms.filter((_, t) => tables[t]?.reads === "bucket");
	return new Set(coded.map(({ firstCell, cells }) => firstCell + cells - 1));
}

function startIntercept(loss: Loss, { classShares }: Target): number[] {
	if (loss === "logistic") return [log(classShares[1]! / classShares[0]!)];
	return classShares.map(log);
}
