/**
 * Checks that an encoded model from another member has the shape of its job. Predictors index a matrix of many rows, so a
 * model with other dimensions would read one record's values for another, and a sum's noise would not cover that.
 */
import { buildFitSetting } from "../../techniques/boostedSplines/job/setting.ts";
import { decodeModel } from "../../techniques/boostedSplines/model/encoding.ts";
import { readModels } from "../../techniques/boostedSplines/rounds/jobState.ts";
import type { EncodedModel } from "../../techniques/evaluation/predictor.ts";
import { tableOf } from "../../techniques/trees/job/table.ts";
import { isBranch, type Tree } from "../../techniques/trees/model/treeModel.ts";
import { modelIn } from "../../techniques/trees/state/treeState.ts";

/** @throws AlthingError `training.bad_state`, `model.not_found`, `job.model_mismatch` */
export function hasShapeOfJob(model: EncodedModel): boolean {
	if (model.family === "boosted_splines") {
		const { task, outputs, columns } = buildFitSetting(model.spec);
		const { tested, final } = readModels(model.state);
		return [tested, final]
			.map(decodeModel)
			.every(
				(fit) => fit.task === task && fit.intercept.length === outputs && fit.columns === columns.length,
			);
	}

	const { length } = tableOf(model.spec).columns;
	const { bins, terms, trees } = modelIn(model.state, model.spec);
	const readsOwnRow = (tree: Tree): boolean =>
		!isBranch(tree) || (tree.column < length && readsOwnRow(tree.left) && readsOwnRow(tree.right));
	return (
		bins.length === length &&
		terms.every(({ axes }) => axes.every(({ column }) => column < length)) &&
		trees.every(readsOwnRow)
	);
}
