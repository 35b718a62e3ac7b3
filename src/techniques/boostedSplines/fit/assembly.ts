/** Builds a model from calibrated lanes, in the label's own unit. */

import { exp, log } from "#src/statistics/elementary.ts";
import { averageVectors } from "#src/statistics/matrices.ts";
import { mapLeaves } from "../../trees/model/treeModel.ts";
import type { BoostedSplinesModel } from "../model/model.ts";
import { nestTree, unpackTree } from "../model/packedTree.ts";
import type { FitSetting } from "./contract.ts";
import { accumulateHazards } from "./hazard.ts";
import { layOut, readBaseline, scoreCells } from "./smooth/layout.ts";
import { limitSize } from "./stage.ts";
import type { StateAt } from "./state.ts";

type State = StateAt<"calibration">;

const MAX_FLOAT32 = 3e38;
const MAX_LOG_HAZARD = 200;

/** Returns the model whose scores are the mean of these lanes' scores. */
export function assembleModel(setting: FitSetting, state: State, lanes: State["lanes"]): BoostedSplinesModel {
	const { task, outputs } = setting;
	const { design, target, slope } = state;
	const { loss } = lanes[0]!;
	const layout = layOut(state);
	const cells = averageVectors(lanes.map(({ coefficients }) => scoreCells(layout, coefficients)));
	const shifts = averageVectors(lanes.map((lane) => lane.shifts));
	const unit = loss === "squared" ? target.scale : 1;
	const convert = (score: number) => Math.fround(limitSize(slope * unit * score, MAX_FLOAT32));

	const readTerm = (index: number) => {
		const { firstCell, cells: count } = layout.terms[index]!;
		const scores = [...cells.subarray(firstCell * outputs, (firstCell + count) * outputs)].map(convert);
		return { scores: scores.slice(0, -outputs), last: scores.slice(-outputs) };
	};
	const curves = design.curves.map((curve, i) => {
		const { scores, last } = readTerm(i);
		return { ...curve, scores, missing: last };
	});
	const tables = design.tables.map((table, i) => {
		const { scores, last } = readTerm(curves.length + i);
		return { ...table, scores, other: last, ...(table.reads === "bucket" && { fades: true as const }) };
	});
	const trees = lanes.flatMap((lane) =>
		lane.trees.map((packed) =>
			mapLeaves(nestTree(unpackTree(packed, outputs), design.bins), ({ values, records }) => ({
				values: values.map((value) => convert(value / lanes.length)),
				records,
			})),
		),
	);

	const origin = loss === "poisson" ? log(target.center) : target.center;
	const intercept = [...cells.subarray(0, outputs)].map(
		(score, k) => origin + unit * (slope * score + (loss === "hazard" ? 0 : shifts[k]!)),
	);
	const { inputs, bins } = design;
	const parts = { task, columns: setting.columns.length, intercept, curves, tables, inputs, bins, trees };
	const model = { ...parts, ...(target.bounds && { bounds: target.bounds }) };
	if (loss === "poisson") return { ...model, logLink: { maxScore: log(target.ceiling) } };
	if (loss !== "hazard") return model;
	const hazards = readBaseline(state, cells).map((own, i) =>
		exp(limitSize(target.logHazards[i]! + own + shifts[i]!, MAX_LOG_HAZARD)),
	);
	return { ...model, baseline: { times: target.times, cumulative: accumulateHazards(target, hazards) } };
}
