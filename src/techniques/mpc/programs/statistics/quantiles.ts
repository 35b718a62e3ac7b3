/**
 * Quantiles of one column over all organizations' records, at the resolution of a public grid.
 *
 * Organizations share their number of records in each grid cell, and a search finds the cell that contains each
 * rank. Only the quantiles' cells are opened. With differential privacy, a noised tree of counts is opened
 * instead, as for queries.
 */
import { z } from "zod";
import { type AnswerWarning, warningsField } from "#src/jobs/results/answerWarnings.ts";
import { gaussianLaw } from "#src/techniques/queries/estimate.ts";
import { quantilesAnswer } from "#src/techniques/queries/quantiles.ts";
import { nodeAbove, treeLength } from "#src/techniques/queries/quantileTree.ts";
import { numberOf, type QueryRecords, rowFilter } from "#src/techniques/queries/records.ts";
import { boundsSchema, columnName } from "#src/techniques/queries/spec.ts";
import { clamp } from "#src/techniques/queries/values.ts";
import { countInputs } from "../../arithmetic/bounds.ts";
import { type Bits, isAtLeast } from "../../arithmetic/comparison.ts";
import { Numbers } from "../../arithmetic/numbers.ts";
import { countedRows, oneCell, type PersonKeys } from "../../countedRows.ts";
import type { Program } from "../../program.ts";
import type { StageCircuit } from "../../stageCircuit.ts";
import { capOf, groupKeys } from "../common/recordGroups.ts";
import { CELLS, cellsOfRanks, cumulativeCounts } from "./rankSearch.ts";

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
type Choice = z.infer<typeof schema> & PersonKeys;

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
	write: (circuit, choice) => {
		if (circuit.isPrivate) openTree(circuit);
		else openCells(circuit, choice);
	},
	inputs: (choice, records, names) => {
		if (names.includes("tree")) return { tree: treeOf(cellCounts(records, choice, 4 ** TREE_LEVELS).counts) };
		const { counts, lowest, highest } = cellCounts(records, choice, CELLS);
		return {
			...countInputs("counts", counts),
			...countInputs("lowest", lowest, "lowestTotal"),
			...countInputs("highest", highest.reverse(), "highestTotal"),
		};
	},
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
	const upTo = cumulativeCounts(circuit, "counts", capOf(choice));
	const all = upTo.at([CELLS - 1]);
	const shares = fractions.map((fraction) => Math.floor(fraction * 2 ** FRACTION_BITS) / 2 ** FRACTION_BITS);
	const cells = cellsOfRanks(upTo, Numbers.constant(circuit, shares, FRACTION_BITS).times(all));
	const needed = fractions.map((fraction) =>
		BigInt(Math.ceil(minimumRecords / Math.min(fraction, 1 - fraction))),
	);
	const numbered = cells.plus(1);
	const isShown = choice.byPerson ? isAmongPersons(circuit, cells, needed, choice) : isAtLeast(all, needed);
	circuit.output("cells", numbered.times(isShown).vector);
}

/**
 * Whether `minimumRecords` persons have a row at or below each cell, and as many at or above it. A total would not
 * suffice, because all rows on one side can be one person's.
 * @param needed the minimum total number of persons for each cell
 */
function isAmongPersons(
	circuit: StageCircuit,
	cells: Numbers,
	needed: readonly bigint[],
	choice: Choice,
): Bits {
	const fromBelow = cumulativeCounts(circuit, "lowest", capOf(choice), "lowestTotal");
	const fromAbove = cumulativeCounts(circuit, "highest", capOf(choice), "highestTotal");
	const minimum = Numbers.constant(circuit, [choice.minimumRecords]);
	const reaches = (cell: Numbers, upTo: Numbers) => isAtLeast(cell.minus(cellsOfRanks(upTo, minimum)), [0n]);
	return isAtLeast(fromBelow.at([CELLS - 1]), needed)
		.times(reaches(cells, fromBelow))
		.times(reaches(cells.negated().plus(CELLS - 1), fromAbove));
}

/** Returns for each cell its number of rows, and the numbers of persons whose lowest or highest value is in it. */
function cellCounts(
	records: QueryRecords,
	choice: Choice,
	cells: number,
): Record<"counts" | "lowest" | "highest", Float64Array> {
	const { column, bounds, where } = choice;
	const [counts, lowest, highest] = [
		new Float64Array(cells),
		new Float64Array(cells),
		new Float64Array(cells),
	];
	const meets = rowFilter(records, where, [column]);
	const value = numberOf(records, column);
	const [least, largest] = bounds;
	for (const rows of countedRows(records.dataset, choice, oneCell(meets))) {
		let [low, high] = [cells - 1, 0];
		for (const row of rows) {
			const share = (clamp(value(row), bounds) - least) / (largest - least);
			const cell = Math.min(cells - 1, Math.floor(share * cells));
			counts[cell]! += 1;
			low = Math.min(low, cell);
			high = Math.max(high, cell);
		}
		lowest[low]! += 1;
		highest[high]! += 1;
	}
	return { counts, lowest, highest };
}

function treeOf(counts: Float64Array): Float64Array {
	const tree = new Float64Array(treeLength(TREE_LEVELS));
	for (const [cell, count] of counts.entries())
		for (let level = 1; level <= TREE_LEVELS; level++) tree[nodeAbove(cell, level, TREE_LEVELS)]! += count;
	return tree;
}
