/** Measures one organization's clusters for the guards of random effects. Only counts over all of them leave it. */
import { addTerms } from "#src/statistics/exactSummation.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import { raiseMaximum, type Scans, sumOverBlocks } from "../contract/scan.ts";
import type { StudyTable } from "../contract/table.ts";
import { countUnitsWhere, isSmall, unitsByPart } from "../regression/smallCounts.ts";
import type { Pool } from "../regression/valueGuards.ts";
import { type Grouping, type GroupingIndex, iterateUnits, readCodes, splitRows } from "./groupings.ts";

/** Returns a column's value in each complete row. */
export type ReadColumn = (block: StudyTable) => Float64Array;

export interface ClusterSize {
	readonly rows: number;
	readonly units: number;
	/** The least and the largest value of each column. */
	readonly ranges: readonly (readonly [number, number])[];
	/**
	 * The columns in which most rows have one value, and a few units have others. The cluster's totals of such a column
	 * are those of the few.
	 */
	readonly smallCells: readonly { readonly column: number; readonly usual: number }[];
}

/** As in the guards of a fit, the usual value is 0 or one of a column's two ends. */
const USUAL_VALUES = 3;

/** Returns the clusters in the order of the index. Only an organization as a whole can have no rows. */
export function* measureClusters(
	{ frameOf, smallestCell }: Pool,
	{ size, locate }: GroupingIndex,
	columns: readonly ReadColumn[],
): Scans<ClusterSize[]> {
	const { sums, maxima } = yield {
		sums: 2 * size,
		maxima: 2 * size * columns.length,
		add(block, tally) {
			const clusters = locate(block);
			addTerms(
				tally.sums,
				countBy(block, (row) => clusters[row]!),
			);
			for (const [j, read] of columns.entries())
				for (const [row, value] of read(block).entries()) {
					raiseMaximum(tally, 2 * (j * size + clusters[row]!), -value);
					raiseMaximum(tally, 2 * (j * size + clusters[row]!) + 1, value);
				}
		},
	};
	/** Returns each cluster's rows, and then each one's units. */
	function countBy(block: StudyTable, clusterOf: (row: number) => number): number[] {
		const frame = frameOf(block);
		const rows = new Float64Array(size);
		for (let row = 0; row < frame.rows; row++) if (clusterOf(row) >= 0) rows[clusterOf(row)]!++;
		return [...rows, ...unitsByPart(frame, { parts: size, partOf: (_, row) => clusterOf(row) })];
	}

	const findRange = (j: number, at: number) =>
		[-maxima[2 * (j * size + at)]!, maxima[2 * (j * size + at) + 1]!] as const;
	const cells = columns.flatMap((_, column) =>
		Array.from({ length: USUAL_VALUES }, (_, kind) => ({
			column,
			usual: Float64Array.from({ length: size }, (_, at) => findRange(column, at)[kind] ?? 0),
		})),
	);
	const unusual =
		cells.length === 0
			? new Float64Array(0)
			: yield* sumOverBlocks(2 * size * cells.length, (block) => {
					const [clusters, values] = [locate(block), columns.map((read) => read(block))];
					return cells.flatMap(({ column, usual }) =>
						countBy(block, (row) => (values[column]![row] === usual[clusters[row]!] ? -1 : clusters[row]!)),
					);
				});

	return Array.from({ length: size }, (_, at) => ({
		rows: sums[at]!,
		units: sums[size + at]!,
		ranges: columns.map((_, j) => findRange(j, at)),
		smallCells: cells.flatMap(({ column, usual }, cell) => {
			const [rows, units] = [unusual[2 * cell * size + at]!, unusual[(2 * cell + 1) * size + at]!];
			return isSmall(units, smallestCell) && 2 * rows <= sums[at]! ? [{ column, usual: usual[at]! }] : [];
		}),
	}));
}

/** The pooled counts of one grouping. Those that do not apply to it are 0. */
export interface GroupingCounts {
	readonly clusters: number;
	/** The records beyond each cluster's number of effects. With a person, the persons who have such records. */
	readonly spare: number;
	/** The persons for whom the other grouping has more clusters than this one. */
	readonly divided: number;
	/** The units in small clusters, and those in small clusters or small cells. */
	readonly inSmallClusters: number;
	readonly inSmallParts: number;
	/** The organizations with a few units, and with too many clusters. */
	readonly smallSites: number;
	readonly overfull: number;
	/** For each slope, the clusters in which it varies, or with a person the persons. */
	readonly varying: readonly number[];
	/** For each slope, the clusters in which it is not always 0. */
	readonly nonzero: readonly number[];
}

export interface CountedGrouping {
	readonly grouping: Grouping;
	readonly effects: number;
	readonly slopes: readonly ReadColumn[];
}

const SCALARS = [
	"clusters",
	"spare",
	"divided",
	"inSmallClusters",
	"inSmallParts",
	"smallSites",
	"overfull",
] as const;

export function countGroupingValues(slopes: number): number {
	return SCALARS.length + 2 * slopes;
}

export function packCounts(counts: Partial<GroupingCounts>, slopes: number): number[] {
	const zeros = new Array<number>(slopes).fill(0);
	return [
		...SCALARS.map((name) => counts[name] ?? 0),
		...(counts.varying ?? zeros),
		...(counts.nonzero ?? zeros),
	];
}

export function unpackCounts(values: Float64Array): GroupingCounts {
	const bySlope = [...values.subarray(SCALARS.length)];
	return {
		...(Object.fromEntries(SCALARS.map((name, at) => [name, values[at]!])) as Record<
			(typeof SCALARS)[number],
			number
		>),
		varying: bySlope.slice(0, bySlope.length / 2),
		nonzero: bySlope.slice(bySlope.length / 2),
	};
}

/** Counts a grouping without a person. */
export function* countLargeClusters(
	data: Pool,
	index: GroupingIndex,
	{ effects, slopes }: CountedGrouping,
): Scans<Partial<GroupingCounts>> {
	const { frameOf, smallestCell } = data;
	const all = yield* measureClusters(data, index, slopes);
	const [units = 0, inSmallClusters = 0, inSmallParts = 0] = yield* sumOverBlocks(3, (block) => {
		const [frame, clusters, values] = [
			frameOf(block),
			index.locate(block),
			slopes.map((read) => read(block)),
		];
		const inCluster = (row: number) => all[clusters[row]!]!.units < smallestCell;
		const inCell = (row: number) =>
			all[clusters[row]!]!.smallCells.some(({ column, usual }) => values[column]![row] !== usual);
		return [() => true, inCluster, (row: number) => inCluster(row) || inCell(row)].map((isCounted) =>
			countUnitsWhere(frame, isCounted),
		);
	});

	const present = all.filter(({ rows }) => rows > 0);
	const countRanges = (passes: (least: number, largest: number) => boolean) =>
		slopes.map((_, j) => present.filter(({ ranges }) => passes(...ranges[j]!)).length);
	return {
		clusters: present.length,
		spare: sumOf(present.map(({ rows }) => Math.max(0, rows - effects))),
		inSmallClusters,
		inSmallParts,
		smallSites: Number(isSmall(units, smallestCell)),
		varying: countRanges((least, largest) => least < largest),
		nonzero: countRanges((least, largest) => least !== 0 || largest !== 0),
	};
}

/**
 * Counts a grouping with a person, within one block.
 * @param finest the intersection of the model's groupings
 */
export function countPersonalClusters(
	{ frameOf }: Pool,
	block: StudyTable,
	{ grouping, effects, slopes }: CountedGrouping,
	finest: Grouping,
): Partial<GroupingCounts> {
	const frame = frameOf(block);
	const [codes, finestCodes] = [readCodes(grouping, block, frame), readCodes(finest, block, frame)];
	const values = slopes.map((read) => read(block));
	const counts = { clusters: 0, spare: 0, divided: 0, varying: slopes.map(() => 0) };
	for (const unit of iterateUnits(frame)) {
		const clusters = splitRows(unit, codes);
		counts.clusters += clusters.length;
		if (clusters.some((rows) => rows.length > effects)) counts.spare++;
		if (splitRows(unit, finestCodes).length > clusters.length) counts.divided++;
		for (const [j, column] of values.entries())
			if (clusters.some((rows) => rows.some((row) => column[row] !== column[rows[0]!]))) counts.varying[j]!++;
	}
	return counts;
}
