/**
 * The stage in which validation chooses the link, and a factor on all penalties. The marginal likelihood takes rows to be
 * independent and alike, so it penalizes too little if persons have many rows or the label has a heavy tail.
 */

import { startTrees } from "./boosting.ts";
import { isPilot } from "./lanes.ts";
import { Objective } from "./objective.ts";
import { CellRows } from "./smooth/cellRows.ts";
import { layOut, readBaseline, scoreCells } from "./smooth/layout.ts";
import { PENALTY_FACTORS } from "./smooth/smooth.ts";
import { createCursor, type Stage, spanDerivatives } from "./stage.ts";
import type { Loss, StateAt } from "./state.ts";

/** The log likelihood that each higher factor must gain, since validation is noisy. */
const REQUIRED_GAIN = 1;

export const choiceStage: Stage<StateAt<"choice">> = {
	plan: (_, { lanes, size }) => ({
		length: lanes.filter(isPilot).length * PENALTY_FACTORS.length,
		span: spanDerivatives(size),
	}),

	compute(site, state) {
		const layout = layOut(state);
		const scores = site.keep("scores", () => new Float64Array(site.count * site.setting.outputs));
		const errors = state.lanes.filter(isPilot).flatMap(({ fold, loss, candidates }) => {
			const rows = site.listValidation(fold);
			// All candidates share a baseline, because the loss leaves out the baseline's own term.
			const baseline = readBaseline(state, scoreCells(layout, candidates[0]!));
			const objective = new Objective(site, state.target, loss, baseline);
			return candidates.map((coefficients) => {
				CellRows.open(site, state.design, layout).score(scoreCells(layout, coefficients), rows, scores);
				return objective.sumError(scores, rows);
			});
		});
		return Float64Array.from(errors);
	},

	advance(setting, state, totals) {
		const take = createCursor(totals);
		const errors = new Map<Loss, number[]>();
		for (const { loss } of state.lanes.filter(isPilot))
			errors.set(
				loss,
				[...take(PENALTY_FACTORS.length)].map((error, i) => error + (errors.get(loss)?.[i] ?? 0)),
			);

		// The first lane has the squared loss if there are two, so its dispersion is in the unit of the errors.
		const { dispersion, loss: first } = state.lanes[0]!;
		let best = { loss: first, index: 0, cost: Number.POSITIVE_INFINITY };
		for (const [loss, own] of errors)
			for (const [index, error] of own.entries()) {
				const cost = error / dispersion + index * REQUIRED_GAIN;
				if (cost < best.cost) best = { loss, index, cost };
			}
		const lanes = state.lanes
			.filter(({ loss }) => loss === best.loss)
			.map(({ fold, loss, candidates }) => ({
				fold,
				loss,
				coefficients: candidates[best.index]!,
				trees: [],
			}));
		return startTrees(setting, state, lanes);
	},
};
