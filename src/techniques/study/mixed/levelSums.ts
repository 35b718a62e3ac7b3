/**
 * Adds up one organization's cross-products over one or two nested levels of clusters, in one pass over its rows. A
 * person's rows are in one block, so a person's effects are integrated out there. Other clusters keep sums across blocks.
 */
import { addTerms } from "#src/statistics/exactSummation.ts";
import { addOuterProduct } from "#src/statistics/matrices.ts";
import { raiseMaximum, type Scans } from "../contract/scan.ts";
import type { StudyTable } from "../contract/table.ts";
import type { Pool } from "../regression/valueGuards.ts";
import { countCrossProducts, type Integration, integrateEffects } from "./crossProducts.ts";
import { type Grouping, indexGrouping, iterateUnits, readCodes, splitRows } from "./groupings.ts";

export interface SummedLevel extends Integration {
	readonly grouping: Grouping;
}

export interface LevelSums {
	readonly data: Pool;
	/** The inner level first. Its grouping has all that the outer one has. */
	readonly levels: readonly SummedLevel[];
	/** Returns a function that writes a row's columns, from those of the inner effects on, and returns its weight. */
	readRows(block: StudyTable): (row: number, columns: Float64Array) => number;
}

/** A cluster without a person, before its own effects are integrated out. */
export interface OpenCluster {
	readonly products: Float64Array;
	/** Its number in {@link indexGrouping}. */
	readonly index: number;
	/** The clusters within it, unless those are persons'. */
	readonly parts: readonly OpenCluster[];
}

/** Returns the organization's cross-products, with all random effects integrated out. */
export function* sumLevels(sums: LevelSums): Scans<Float64Array> {
	const top = sums.levels.at(-1)!;
	if (top.grouping.hasPerson) return (yield* scanRows(sums, undefined))[0]!.products;

	const totals = new Float64Array(countIntegrated(top));
	for (const { products } of yield* sumOuterClusters(sums)) integrateEffects(products, top, totals);
	return totals;
}

/** Returns the clusters of the outer or only level, which must have no person. It builds each when it is needed. */
export function* sumOuterClusters(sums: LevelSums): Scans<Iterable<OpenCluster>> {
	const [first, second] = sums.levels.filter(({ grouping }) => !grouping.hasPerson);
	const clusters = yield* scanRows(sums, first!.grouping, second?.grouping);
	return second === undefined
		? clusters
		: mergeParts(
				Map.groupBy(clusters, ({ parent }) => parent),
				first!,
			);
}

function* mergeParts(byParent: Map<number, OpenCluster[]>, inner: Integration): Generator<OpenCluster> {
	for (const [index, parts] of byParent) {
		const products = new Float64Array(countIntegrated(inner));
		for (const part of parts) integrateEffects(part.products, inner, products);
		yield { products, index, parts };
	}
}

function countIntegrated({ innerParameters, derivatives, columns }: Integration): number {
	return countCrossProducts(innerParameters + derivatives.length, columns);
}

function countOpen({ innerParameters, deviations, columns }: Integration): number {
	return countCrossProducts(innerParameters, deviations.length + columns);
}

/** Sums by the clusters of `kept`, or else over the whole organization. The levels with a person are integrated out. */
function* scanRows(
	sums: LevelSums,
	kept: Grouping | undefined,
	outer?: Grouping,
): Scans<(OpenCluster & { readonly parent: number })[]> {
	const index = kept && (yield* indexGrouping(sums.data, kept));
	const parents = outer && (yield* indexGrouping(sums.data, outer));
	const lastPersonal = sums.levels.findLast(({ grouping }) => grouping.hasPerson);
	const length = lastPersonal ? countIntegrated(lastPersonal) : countOpen(sums.levels[0]!);
	const size = index?.size ?? 1;
	const split = (all: Float64Array) =>
		Array.from({ length: size }, (_, at) => all.subarray(at * length, (at + 1) * length));

	const { sums: totals, maxima } = yield {
		sums: size * length,
		maxima: size,
		add(block, tally) {
			const all = new Float64Array(size * length);
			const [parts, clusters] = [split(all), index?.locate(block)];
			addBlock(sums, block, (row) => parts[clusters?.[row] ?? 0]!);
			addTerms(tally.sums, all);
			for (const [row, parent] of parents?.locate(block).entries() ?? [])
				raiseMaximum(tally, clusters![row]!, parent);
		},
	};
	return split(totals).map((products, at) => ({ products, index: at, parent: maxima[at]!, parts: [] }));
}

type TargetOf = (row: number) => Float64Array;

function addBlock({ data, levels, readRows }: LevelSums, block: StudyTable, targetOf: TargetOf): void {
	const frame = data.frameOf(block);
	const read = readRows(block);
	const columns = new Float64Array(levels[0]!.deviations.length + levels[0]!.columns);
	const addRow = (row: number, target: Float64Array) =>
		addOuterProduct(target, columns, read(row, columns), 1);

	const personal = levels
		.filter(({ grouping }) => grouping.hasPerson)
		.map((level) => ({
			level,
			codes: readCodes(level.grouping, block, frame),
			products: new Float64Array(countOpen(level)),
		}));
	const addClusters = (rows: number[], depth: number, findTarget: TargetOf) => {
		const { level, codes, products } = personal[depth]!;
		for (const own of splitRows(rows, codes)) {
			products.fill(0);
			if (depth > 0) addClusters(own, depth - 1, () => products);
			else for (const row of own) addRow(row, products);
			integrateEffects(products, level, findTarget(own[0]!));
		}
	};
	if (personal.length === 0) for (let row = 0; row < frame.rows; row++) addRow(row, targetOf(row));
	else for (const rows of iterateUnits(frame)) addClusters(rows, personal.length - 1, targetOf);
}
