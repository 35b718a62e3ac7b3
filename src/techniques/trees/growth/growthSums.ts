/**
 * A participant's contribution to a round of boosted trees: the layout of the histograms in the vector, and
 * what each record adds.
 */

import { sumOf, sumOfSquares } from "#src/statistics/sumOf.ts";
import { cutAxis, wholeAxis } from "../bins/axes.ts";
import type { Table } from "../job/table.ts";
import { type Axis, leafOf, mapLeaves, type Tree } from "../model/treeModel.ts";
import { type Draw, drawsOf, onGrid, type Step, stratified, weighted } from "../state/step.ts";
import type { Bud, TreeState } from "../state/treeState.ts";
import type { Shape } from "./shape.ts";

/** A [cells, outputs + 1] block of residuals and weights, which begins at `start`. */
export interface Histogram {
	readonly axis: Axis;
	readonly start: number;
}

export interface MeasuredBud extends Bud {
	/** Empty for a bud that an earlier round has measured. */
	readonly histograms: readonly Histogram[];
}

export interface GrowthSums extends Omit<Step, "next"> {
	/** One for each stage. */
	readonly growing: readonly Tree<MeasuredBud>[];
	/**
	 * The tree that has passed all stages. Each leaf's residuals, curvatures and record count begin at its
	 * `start`.
	 */
	readonly grown: Tree<{ readonly start: number }>;
	/** The multiplier for each kind of value in the vector. */
	readonly units: Readonly<
		Record<"residual" | "curvature" | "records" | "splitResidual" | "splitWeight", number>
	>;
}

/** How a round's budget is divided between the leaves and the split histograms. The shares add up to 1. */
const SHARES = { residual: 0.425, curvature: 0.05, records: 0.025, splitResidual: 0.425, splitWeight: 0.075 };
/** With many classes, noise makes the splits almost random at any share, so the leaves get most of it. */
const SHARES_WITHOUT_CURVATURE = {
	residual: 0.88,
	curvature: 0,
	records: 0.025,
	splitResidual: 0.08,
	splitWeight: 0.015,
};

export function growthSums(table: Table, shape: Shape, state: TreeState): GrowthSums {
	const { outputs, spec, hasNoise } = table;
	const { growing, grown, length } = laidOut(table, shape, state);
	const clippingNorm = spec.privacy.mechanism === "none" ? 1 : spec.privacy.clippingNorm;
	// A record is in one leaf, and in one cell of each column drawn for one bud of each growing tree.
	const cellsOfRecord = hasNoise ? growing.length * shape.columnsPerSplit : 1;
	const shares = shape.assumesCurvature ? SHARES_WITHOUT_CURVATURE : SHARES;
	const units = {
		residual: Math.sqrt(shares.residual) / clippingNorm,
		curvature: Math.sqrt(shares.curvature),
		records: onGrid(Math.sqrt(shares.records)),
		splitResidual: Math.sqrt(shares.splitResidual / cellsOfRecord) / clippingNorm,
		splitWeight: Math.sqrt(shares.splitWeight / cellsOfRecord),
	};
	const inCell = new Float64Array(outputs + 1);
	return {
		growing,
		grown,
		units,
		edges: state.bins.map(({ edges }) => edges),
		histogramLength: length,
		add(sums, example) {
			const { bins, offset, residual, curvature } = example;
			const factor = hasNoise ? Math.min(1, clippingNorm / Math.sqrt(sumOfSquares(residual))) : 1;
			const leaf = leafOf(grown, bins, offset).start;
			for (let k = 0; k < outputs; k++) {
				sums[leaf + k]! += weighted(example, units.residual * factor * residual[k]!);
				sums[leaf + outputs + k]! += weighted(example, units.curvature * curvature[k]!);
				inCell[k] = weighted(example, units.splitResidual * factor * residual[k]!);
			}
			sums[leaf + 2 * outputs]! += weighted(example, units.records);
			inCell[outputs] = weighted(example, units.splitWeight * Math.min(1, sumOf(curvature)));
			for (const tree of growing)
				for (const { axis, start } of leafOf(tree, bins, offset).histograms) {
					const at = start + axis.cellOf[bins[offset + axis.column]!]! * inCell.length;
					for (let k = 0; k < inCell.length; k++) sums[at + k]! += inCell[k]!;
				}
		},
		vector: (sums) => sums,
	};
}

/**
 * Lays out the round's vector. Before the first tree, every stage holds a root, so the first trees are small
 * and every round produces one.
 */
function laidOut({ outputs }: Table, shape: Shape, state: TreeState) {
	const draw = drawsOf(state);
	let length = 0;
	const take = (values: number) => {
		length += values;
		return length - values;
	};
	const treeIn = (stage: number): Tree<Bud> => state.growing[stage - 1] ?? { isNew: true };
	const whole = state.bins.map((bins, column) => wholeAxis(column, bins));
	const histogramOf = (column: number): Histogram => {
		const bins = state.bins[column]!;
		const edges = bins.edges.length;
		const axis =
			edges > shape.cuts ? cutAxis(column, bins, stratified(draw, shape.cuts, edges)) : whole[column]!;
		return { axis, start: take(axis.cells * (outputs + 1)) };
	};
	const grown = mapLeaves(treeIn(shape.stages.length), () => ({ start: take(2 * outputs + 1) }));
	const growing = shape.stages.map((_, stage) =>
		mapLeaves<Bud, MeasuredBud>(treeIn(stage), (bud) => ({
			...bud,
			histograms: bud.isNew ? sample(draw, shape.columnsPerSplit, whole.length).map(histogramOf) : [],
		})),
	);
	return { growing, grown, length };
}

/** Distinct integers of [0, below), by Floyd's algorithm. */
function sample(draw: Draw, count: number, below: number): number[] {
	const chosen = new Set<number>();
	for (let last = below - count; last < below; last++) {
		const drawn = count === below ? last : draw(last + 1);
		chosen.add(chosen.has(drawn) ? last : drawn);
	}
	return [...chosen];
}
