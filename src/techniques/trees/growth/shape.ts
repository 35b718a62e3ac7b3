/** The size limits of a job's trees, which determine the length of a round's vector. */

import { sumOf } from "#src/statistics/sumOf.ts";
import { largest } from "../bins/axes.ts";
import type { Table } from "../job/table.ts";
import type { TreeJob } from "../job/treeJob.ts";
import type { StepSize } from "../state/step.ts";

export type BoostedTrees = Extract<TreeJob["model"], { kind: "boosted_trees" }>;

export interface Shape {
	/** The maximum number of splits in each stage. A tree spends one round in each. */
	readonly stages: readonly number[];
	readonly leaves: number;
	readonly columnsPerSplit: number;
	/** The maximum number of edges of an ordered column that a split tries. */
	readonly cuts: number;
	readonly minimumLeafRecords: number;
	/** Whether leaves assume a curvature instead of measuring one for each class, which noise would drown. */
	readonly assumesCurvature: boolean;
}

/**
 * Each cell has its own noise, which accumulates along a column, so a few random edges give better splits
 * than all.
 */
const CUTS_WITH_NOISE = 3;
const COLUMNS_WITH_NOISE = 8;
/** Fewer columns leave each histogram more of the budget. Chosen on the development tables of `npm run bench -- untuned`. */
const AUTOMATIC_COLUMNS = 3;
/** With fewer classes, measured curvatures and splits are worth their budget. */
const MANY_CLASSES = 10;
const DEPTH_BY_LEAF = 10;

/** One tree serves all classes, and needs more leaves for many of them. */
function defaultSize({ hasNoise, task }: Table): { depth: number; leaves: number } {
	if (hasNoise) return { depth: 4, leaves: 16 };
	return task === "multiclass" ? { depth: 10, leaves: 80 } : { depth: 6, leaves: 64 };
}

export function shapeOf(table: Table, model: BoostedTrees): Shape {
	const { columns, hasNoise, outputs } = table;
	const isAutomatic = hasNoise && model.growth === "automatic";
	const assumesCurvature = isAutomatic && outputs >= MANY_CLASSES;
	const automaticColumns = assumesCurvature ? 1 : AUTOMATIC_COLUMNS;
	const columnsWithNoise = isAutomatic ? automaticColumns : COLUMNS_WITH_NOISE;
	const size = (model.depth ?? model.leaves) === undefined ? defaultSize(table) : model;
	const { depth = DEPTH_BY_LEAF, leaves: most = 1 << depth } = size;
	const { columnsPerSplit = hasNoise ? columnsWithNoise : Math.ceil(2 * Math.sqrt(columns.length)) } = model;
	const stages: number[] = [];
	let leaves = 1;
	while (stages.length < depth && leaves < most) {
		const splits = Math.min(leaves, Math.ceil((most - leaves) / (depth - stages.length)));
		stages.push(splits);
		leaves += splits;
	}
	return {
		stages,
		leaves,
		columnsPerSplit: Math.min(columnsPerSplit, columns.length),
		cuts: hasNoise ? CUTS_WITH_NOISE : Infinity,
		minimumLeafRecords: model.minimumLeafRecords,
		assumesCurvature,
	};
}

export function growthSize(
	{ columns, outputs }: Table,
	{ stages, leaves, columnsPerSplit, cuts }: Shape,
): StepSize {
	const cells = columns.map(({ kind, bins }) => (kind === "category" ? bins : Math.min(bins, cuts + 2)));
	const cellsOfBud = sumOf(largest(cells, columnsPerSplit).map((column) => cells[column]!));
	const buds = 1 + 2 * sumOf(stages.slice(0, -1));
	return {
		length: leaves * (2 * outputs + 1) + buds * cellsOfBud * (outputs + 1),
		touched: 2 * outputs + 1 + stages.length * columnsPerSplit * (outputs + 1),
	};
}
