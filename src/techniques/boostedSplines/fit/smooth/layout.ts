/**
 * The parameters of the smooth model. Sites sum over cells: the intercept, each curve's knots and missing value, each
 * table's keys and other values, and the intervals of a baseline. The public step works on coefficients, which are
 * independent under the prior. A table's coefficients are its cells. A curve's are a slope, a wiggle for each knot, and
 * the score of a missing value.
 */
import { clamp } from "#src/statistics/clamp.ts";
import { exp } from "#src/statistics/elementary.ts";
import { cholesky, packedLength } from "#src/statistics/matrices.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import { listFolds } from "../lanes.ts";
import type { Design, Surveyed } from "../state.ts";
import { isSkewed } from "../survey/target.ts";

export interface Term {
	readonly firstCell: number;
	readonly cells: number;
	readonly firstCoefficient: number;
	readonly coefficients: number;
	/** For a curve, the [cells, coefficients] matrix that gives its cells' scores. */
	readonly loadings: Float64Array | undefined;
}

/** Coefficients that share a prior variance. */
export interface Group {
	/** A group of `code` holds the single values of a number, beside its curve. */
	readonly kind: "slope" | "wiggle" | "level" | "code" | "baseline";
	readonly first: number;
	readonly length: number;
}

/** Terms whose cross products are summed. All other pairs of cells are treated as uncorrelated in the Newton step. */
export interface Block {
	/** Indices into the layout's terms, in ascending order. */
	readonly terms: readonly number[];
	readonly cells: number;
}

export interface Layout {
	/** The curves, the tables, and then the baseline if there is one. */
	readonly terms: readonly Term[];
	readonly groups: readonly Group[];
	readonly blocks: readonly Block[];
	/** Both counts include the intercept, which is first. */
	readonly cells: number;
	readonly coefficients: number;
}

/** The cross products of all lanes are at most about this many, unless the blocks have their smallest size. */
export const MAX_PRODUCTS = 80_000;
export const MIN_BLOCK_CELLS = 16;
const MAX_BLOCK_CELLS = 280;
/** A larger table has no cross products. */
const MAX_CROSSED_CELLS = 64;
/** The wiggles of a curve are correlated over this share of its knots. */
const CORRELATION_LENGTH = 0.4;

export function layOut({ size, design, target }: Surveyed): Layout {
	const terms: Term[] = [];
	const groups: Group[] = [];
	let [cells, coefficients] = [1, 1];
	const add = (ownCells: number, lengths: readonly [Group["kind"], number][], loadings?: Float64Array) => {
		const own = sumOf(lengths.map(([, length]) => length));
		terms.push({
			firstCell: cells,
			cells: ownCells,
			firstCoefficient: coefficients,
			coefficients: own,
			loadings,
		});
		cells += ownCells;
		for (const [kind, length] of lengths) {
			if (length > 0) groups.push({ kind, first: coefficients, length });
			coefficients += length;
		}
	};
	for (const curve of design.curves) {
		const wiggles = curve.knots.length > 2 ? curve.knots.length : 0;
		add(
			curve.knots.length + 1,
			[
				["slope", 1],
				["wiggle", wiggles],
				["level", 1],
			],
			buildLoadings(curve, wiggles),
		);
	}
	for (const { keys, reads } of design.tables)
		add(keys.length + 1, [[reads === "bucket" ? "code" : "level", keys.length + 1]]);
	const blocks = formBlocks(terms, MAX_PRODUCTS / (listFolds(size).length * (isSkewed(target) ? 2 : 1)));
	if (target.times.length > 0) add(target.times.length, [["baseline", target.times.length]]);
	return { terms, groups, blocks, cells, coefficients };
}

function formBlocks(terms: readonly Term[], maxProducts: number): Block[] {
	const isCrossed = ({ cells }: Term, limit: number) => cells <= Math.min(limit, MAX_CROSSED_CELLS);
	const total = sumOf(terms.filter((term) => isCrossed(term, MAX_BLOCK_CELLS)).map(({ cells }) => cells));
	const limit = clamp(Math.floor((2 * maxProducts) / Math.max(1, total)), MIN_BLOCK_CELLS, MAX_BLOCK_CELLS);
	const blocks: { terms: number[]; cells: number }[] = [];
	for (const [index, term] of terms.entries()) {
		if (!isCrossed(term, limit)) continue;
		if ((blocks.at(-1)?.cells ?? limit) + term.cells > limit) blocks.push({ terms: [], cells: 0 });
		blocks.at(-1)!.terms.push(index);
		blocks.at(-1)!.cells += term.cells;
	}
	return blocks;
}

export function countProducts({ blocks }: Layout): number {
	return sumOf(blocks.map(({ cells }) => packedLength(cells)));
}

/**
 * The slope is that of the standardized value. The wiggles are a Gaussian process over the knots' indices, with a Matérn
 * 3/2 kernel, so they follow the quantiles. Both have a mean of 0, which is thus the score of a rare missing value.
 */
function buildLoadings({ knots, shares }: Design["curves"][number], wiggles: number): Float64Array {
	const count = knots.length;
	const masses = knots.map((_, i) => shares[i]! + 1e-6);
	const average = (values: readonly number[]) =>
		sumOf(values.map((value, i) => value * masses[i]!)) / sumOf(masses);
	const center = (values: readonly number[]) => {
		const mean = average(values);
		return values.map((value) => value - mean);
	};
	const offsets = center(knots);
	// A rare flag would get an enormous slope if it were standardized.
	const spread =
		count === 2 ? (knots[1]! - knots[0]!) / 2 : Math.sqrt(average(offsets.map((one) => one * one)));
	const columns = [offsets.map((offset) => offset / spread)];

	const kernel = new Float64Array(wiggles * wiggles).map((_, at) => {
		const distance = Math.abs(Math.floor(at / wiggles) - (at % wiggles)) / (CORRELATION_LENGTH * wiggles);
		return (1 + distance) * exp(-distance);
	});
	const root = cholesky(kernel)!;
	for (let j = 0; j < wiggles; j++) columns.push(center(knots.map((_, i) => root[i * wiggles + j]!)));

	const width = columns.length + 1;
	const loadings = new Float64Array((count + 1) * width);
	for (const [j, column] of columns.entries())
		for (const [i, value] of column.entries()) loadings[i * width + j] = value;
	loadings[loadings.length - 1] = 1;
	return loadings;
}

/** Converts [coefficients, outputs] to the [cells, outputs] scores that they give. */
export function scoreCells(layout: Layout, coefficients: Float64Array): Float64Array {
	const outputs = coefficients.length / layout.coefficients;
	const scores = new Float64Array(layout.cells * outputs);
	visitLoadings(layout, (cell, coefficient, loading) => {
		for (let k = 0; k < outputs; k++)
			scores[cell * outputs + k]! += loading * coefficients[coefficient * outputs + k]!;
	});
	return scores;
}

/** Converts [cells, width] sums to the [coefficients, width] sums that they give, as for a gradient. */
export function gatherCells(layout: Layout, sums: Float64Array): Float64Array {
	const width = sums.length / layout.cells;
	const gathered = new Float64Array(layout.coefficients * width);
	visitLoadings(layout, (cell, coefficient, loading) => {
		for (let k = 0; k < width; k++) gathered[coefficient * width + k]! += loading * sums[cell * width + k]!;
	});
	return gathered;
}

type Visit = (cell: number, coefficient: number, loading: number) => void;

function visitLoadings({ terms }: Layout, visit: Visit): void {
	visit(0, 0, 1);
	for (const term of terms) visitTerm(term, term.firstCell, term.firstCoefficient, visit);
}

/** Visits a term's loadings that are not 0, with its cells and coefficients numbered from these offsets. */
export function visitTerm(term: Term, firstCell: number, firstCoefficient: number, visit: Visit): void {
	for (let i = 0; i < term.cells; i++) {
		if (term.loadings === undefined) {
			visit(firstCell + i, firstCoefficient + i, 1);
			continue;
		}
		for (let j = 0; j < term.coefficients; j++) {
			const loading = term.loadings[i * term.coefficients + j]!;
			if (loading !== 0) visit(firstCell + i, firstCoefficient + j, loading);
		}
	}
}

/** Returns the scores of the baseline's intervals, which are the last cells. Other tasks have none. */
export function readBaseline({ target }: Pick<Surveyed, "target">, cellScores: Float64Array): Float64Array {
	return cellScores.subarray(cellScores.length - target.times.length);
}
