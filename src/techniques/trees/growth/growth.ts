/**
 * One round of gradient-boosted trees. Each level of a tree needs one aggregation, so several trees grow in a
 * pipeline and every round finishes one. A tree's upper splits are therefore a few rounds old, but its leaf
 * values are current.
 */
import type { Table } from "../job/table.ts";
import { leavesOf, mapLeaves, type Tree } from "../model/treeModel.ts";
import type { Step } from "../state/step.ts";
import { NEWTON_FACTOR } from "../state/step.ts";
import { type Bud, type TreeState, withTree } from "../state/treeState.ts";
import { type GrowthSums, growthSums, type MeasuredBud } from "./growthSums.ts";
import { type LeafSums, withValues } from "./leaves.ts";
import type { Shape } from "./shape.ts";
import { bestSplit } from "./splits.ts";

/** Added to every curvature. It equals the maximum curvature of one record. */
const REGULARIZATION = 1;
/**
 * The damping added to the curvature for a split and for a leaf, and the minimum number of records in a leaf.
 * All three are in standard deviations of the noise.
 */
const SPLIT_DAMPING = 2;
const LEAF_DAMPING = 6;
const DROWNED_BELOW = 0.5;
/**
 * The approximate weight of a record once the model fits. Splits are judged by weights, and leaves by counts.
 */
const RECORD_WEIGHT = 0.2;
/** Lengthens the steps under an assumed curvature, which does not shrink as the model fits. */
const GRADIENT_STEP = 3.3;

export function growthStep(table: Table, shape: Shape, state: TreeState): Step {
	const sums = growthSums(table, shape, state);
	return {
		...sums,
		next(sum, deviation) {
			const opened = { table, shape, sums, sum, deviation };
			const growing = sums.growing.map((tree, stage) =>
				branched(
					mapLeaves(tree, (bud) => measured(bud, opened)),
					shape.stages[stage]!,
				),
			);
			return withTree({ ...state, growing }, finished(opened, stepSizeAt(table, state.steps)));
		},
	};
}

interface Opened {
	readonly table: Table;
	readonly shape: Shape;
	readonly sums: GrowthSums;
	readonly sum: Float64Array;
	readonly deviation: number;
}

function measured(
	{ histograms, best: known }: MeasuredBud,
	{ table, shape, sums: { units }, sum, deviation }: Opened,
): Bud {
	const width = table.outputs + 1;
	const noise = deviation / units.splitWeight;
	const rules = {
		regularization: REGULARIZATION + SPLIT_DAMPING * noise,
		leastWeight: shape.minimumLeafRecords * RECORD_WEIGHT - noise,
	};
	let best = known;
	for (const { axis, start } of histograms) {
		const histogram = sum.slice(start, start + axis.cells * width);
		for (let i = 0; i < histogram.length; i++)
			histogram[i]! /= i % width < table.outputs ? units.splitResidual : units.splitWeight;
		const candidate = bestSplit(table.columns[axis.column]!, axis, histogram, rules);
		if (candidate !== undefined && candidate.gain > (best?.gain ?? 0)) best = candidate;
	}
	return { isNew: false, best };
}

/** Splits the buds with the highest gain. The others may be split in a later stage. */
function branched(tree: Tree<Bud>, splits: number): Tree<Bud> {
	const chosen = new Set(
		leavesOf(tree)
			.sort((a, b) => (b.best?.gain ?? 0) - (a.best?.gain ?? 0))
			.slice(0, splits),
	);
	return mapLeaves<Bud, Bud>(tree, (bud) => {
		if (bud.best === undefined || !chosen.has(bud)) return bud;
		return {
			column: bud.best.column,
			goesLeft: bud.best.goesLeft,
			left: { isNew: true },
			right: { isNew: true },
		};
	});
}

function finished({ table, shape, sums: { grown, units }, sum, deviation }: Opened, stepSize: number): Tree {
	const { outputs } = table;
	const read = (start: number, unit: number) =>
		Array.from(sum.subarray(start, start + outputs), (value) => value / unit);
	const summed = mapLeaves(grown, ({ start }): LeafSums => {
		const records = sum[start + 2 * outputs]! / units.records;
		const curvature = shape.assumesCurvature
			? new Array<number>(outputs).fill(records / outputs)
			: read(start + outputs, units.curvature);
		return { residual: read(start, units.residual), curvature, records };
	});
	return withValues(summed, {
		stepSize: shape.assumesCurvature ? GRADIENT_STEP * stepSize : stepSize,
		regularization: REGULARIZATION + (LEAF_DAMPING * deviation) / units.residual,
		fewestRecords: Math.max(shape.minimumLeafRecords, (DROWNED_BELOW * deviation) / units.residual),
	});
}

/**
 * Returns the step size. It decays to zero, because late trees would only fit individual records. There is no
 * decay with noise, which already damps the leaves, or with multiple classes, which share each tree and need
 * all of them.
 */
function stepSizeAt({ spec: { training }, hasNoise, outputs }: Table, steps: number): number {
	const remaining = hasNoise || outputs > 1 ? 1 : 1 - steps / training.rounds;
	return NEWTON_FACTOR * training.learningRate * remaining;
}
