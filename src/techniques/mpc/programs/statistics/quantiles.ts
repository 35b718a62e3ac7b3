/**
 * Quantiles of one column over all organizations' records, at the resolution of a public grid.
 *
 * Organizations share their number of records in each grid cell. A two-level, 64-way search finds the cell
 * that contains each rank: all comparisons of a level run in parallel, and the first level obliviously
 * selects the counts for the second. Only the quantiles' cells are opened. With differential privacy, a
 * noised tree of counts is opened instead, as for queries.
 */
import { z } from "zod";
import { type AnswerWarning, warningsField } from "../../../../jobs/results/answerWarnings.ts";
import { gaussianLaw } from "../../../queries/estimate.ts";
import { clamp } from "../../../queries/localVector.ts";
import { quantilesAnswer } from "../../../queries/quantiles.ts";
import { nodeAbove, treeLength } from "../../../queries/quantileTree.ts";
import { numberOf, type QueryRecords, rowFilter } from "../../../queries/records.ts";
import { boundsSchema, columnName } from "../../../queries/spec.ts";
import { countInputs, sumOfCounts } from "../../arithmetic/bounds.ts";
import { isAtLeast, isNegative } from "../../arithmetic/comparison.ts";
import { Numbers } from "../../arithmetic/numbers.ts";
import { prefixSums } from "../../arithmetic/prefixes.ts";
import type { Program } from "../../program.ts";
import type { StageCircuit } from "../../stageCircuit.ts";
import { capOf, groupKeys } from "../common/recordGroups.ts";

const schema = z.strictObject({
	name: z.literal("quantiles"),
	column: columnName,
	bounds: boundsSchema,
	fractions: z
		.array(z.number().min(0.001).max(0.999))
		.min(1)
		.max(20)
		.default([0.25, 0.5, 0.75])
		.describe(
			"quantiles to compute; each is revealed only if minimumRecords records lie on either side of it",
		),
	...groupKeys,
});
type Choice = z.infer<typeof schema>;

/** The branching factor of the search. The grid has PART^2 cells. */
const PART = 64;
const CELLS = PART * PART;
/** The result carries a warning if the outermost quantiles are fewer than this many cells apart. */
const MIN_SPAN = 16;
/** Fractions are rounded down to this many bits, so that an exact rank is still reached. */
const FRACTION_BITS = 20;
/** The depth of the noised tree, which has 4^5 cells. */
const TREE_LEVELS = 5;
/** Noise is added to integers, so one record counts as this many units. */
const TREE_UNITS = 1024;

export const quantiles: Program<Choice> = {
	name: "quantiles",
	summary: "quantiles of one column over all organizations' records",
	schema,
	field: "p127",
	stages: (choice) => [
		(circuit) => {
			if (circuit.isPrivate) openTree(circuit);
			else openCells(circuit, choice);
		},
	],
	inputs: (choice, records, names) =>
		names.includes("tree")
			? { tree: treeOf(cellCounts(records, choice, 4 ** TREE_LEVELS)) }
			: countInputs("counts", cellCounts(records, choice, CELLS)),
	revealed: ({ column, fractions, minimumRecords }, isPrivate) =>
		isPrivate
			? [
					{
						id: "result",
						what: `a histogram of ${column} in ${4 ** TREE_LEVELS} cells over all organizations' records, from which any quantile follows`,
					},
				]
			: [
					{
						id: "result",
						what: `the quantiles ${fractions.join(", ")} of ${column} over all organizations' records, each the value of one record to 1/${CELLS} of the bounds`,
						minimumRecords,
					},
					{
						id: "threshold_reached",
						what: `whether at least ${minimumRecords} records lie on either side of each quantile`,
					},
				],
	result(choice, { outputs, deviation }) {
		const { bounds, fractions, minimumRecords } = choice;
		const [least, largest] = bounds;
		const { tree, cells } = outputs;
		if (tree !== undefined) {
			const law = gaussianLaw(deviation("tree") / TREE_UNITS, 0);
			const nodes = Float64Array.from(tree, (node) => Number(node) / TREE_UNITS);
			const { quantiles: found } = quantilesAnswer({ bounds, fractions, levels: TREE_LEVELS }, law, nodes);
			return { quantiles: found };
		}
		const width = (largest - least) / CELLS;
		return {
			quantiles: fractions.map((fraction, i) => {
				const cell = Number(cells?.[i]) - 1;
				return { fraction, value: cell < 0 ? null : least + (cell + 0.5) * width };
			}),
			resolution: width,
			method: "inverted_cdf",
			fewerRecordsThan: minimumRecords,
			...warningsField([areCrowded(cells ?? []) && coarseGrid(width)]),
		};
	},
};

/**
 * Whether the opened quantiles span so few cells that the grid blurs their differences. 0 marks a withheld
 * quantile.
 */
function areCrowded(cells: readonly bigint[]): boolean {
	const shown = cells.map(Number).filter((cell) => cell > 0);
	return shown.length > 1 && Math.max(...shown) - Math.min(...shown) < MIN_SPAN;
}

function coarseGrid(width: number): AnswerWarning {
	return {
		code: "mpc.wide_bounds",
		message: `The quantiles are resolved to ${Number(width.toPrecision(3))}, which is coarse against the distances between them. Unless most values are tied, narrow the bounds.`,
	};
}

function openTree(circuit: StageCircuit): void {
	const tree = circuit.combine([[circuit.sumOfInputs("tree", treeLength(TREE_LEVELS)), BigInt(TREE_UNITS)]]);
	// One record is in one node of each level.
	circuit.output("tree", circuit.noised("tree", tree, TREE_UNITS * Math.sqrt(TREE_LEVELS)));
}

/** Rounds: two sequential comparisons, plus 3. */
function openCells(circuit: StageCircuit, choice: Choice): void {
	const { fractions, minimumRecords } = choice;
	// Share per-cell counts, because the search below selects a single part only if the cumulative counts never
	// decrease.
	const counts = sumOfCounts(circuit, "counts", CELLS, capOf(choice));
	const upTo = prefixSums(counts, CELLS).within(0, Number(counts.range.largest));
	const all = upTo.at([CELLS - 1]);
	const shares = fractions.map((fraction) => Math.floor(fraction * 2 ** FRACTION_BITS) / 2 ** FRACTION_BITS);
	const wanted = Numbers.constant(circuit, shares, FRACTION_BITS).times(all);
	/** Whether each count is below its fraction's rank. The last count of a part needs no comparison. */
	const isBelow = (counts: Numbers) => isNegative(counts.minus(wanted.repeated(PART - 1)));

	const ends = Array.from({ length: PART - 1 }, (_, part) => part * PART + PART - 1);
	const partsBelow = isBelow(upTo.at(fractions.flatMap(() => ends)));
	const rows = { rows: fractions.length, inner: PART, columns: PART - 1 };
	const ofPart = Array.from({ length: PART }, (_, part) =>
		Array.from({ length: PART - 1 }, (_, cell) => part * PART + cell),
	);
	const { vector } = marksOf(partsBelow).matrixTimes(upTo.at(ofPart.flat()), rows);
	const cellsBelow = isBelow(new Numbers(circuit, vector, 0, upTo.range));

	const cells = partsBelow
		.sum(PART - 1)
		.scaled(BigInt(PART))
		.plus(cellsBelow.sum(PART - 1));
	const needed = fractions.map((fraction) =>
		BigInt(Math.ceil(minimumRecords / Math.min(fraction, 1 - fraction))),
	);
	circuit.output("cells", cells.plus(1).times(isAtLeast(all, needed)).vector);
}

/** Turns rows of 63 bits of the form 1, ..., 1, 0, ..., 0 into rows of 64 that mark the first 0. */
function marksOf(below: Numbers): Numbers {
	const [one, zero] = [below.length, below.length + 1];
	const padded = Numbers.join([below, Numbers.constant(below.circuit, [1, 0])]);
	const shifted = (by: 0 | 1) =>
		padded.at(
			Array.from({ length: (below.length / (PART - 1)) * PART }, (_, place) => {
				const index = (place % PART) - by;
				if (index < 0) return one;
				return index === PART - 1 ? zero : Math.floor(place / PART) * (PART - 1) + index;
			}),
		);
	return shifted(1).minus(shifted(0)).within(0, 1);
}

function cellCounts(records: QueryRecords, { column, bounds, where }: Choice, cells: number): Float64Array {
	const counts = new Float64Array(cells);
	const meets = rowFilter(records, where, [column]);
	const value = numberOf(records, column);
	const [least, largest] = bounds;
	for (let row = 0; row < records.dataset.rows; row++) {
		if (!meets(row)) continue;
		const share = (clamp(value(row), bounds) - least) / (largest - least);
		counts[Math.min(cells - 1, Math.floor(share * cells))]! += 1;
	}
	return counts;
}

function treeOf(counts: Float64Array): Float64Array {
	const tree = new Float64Array(treeLength(TREE_LEVELS));
	for (const [cell, count] of counts.entries())
		for (let level = 1; level <= TREE_LEVELS; level++) tree[nodeAbove(cell, level, TREE_LEVELS)]! += count;
	return tree;
}
