/** Finds the clusters of a grouping among one organization's rows. Nothing that it finds leaves the organization. */
import { MAX_CLUSTERS } from "#src/data/features/clusterColumns.ts";
import { addToSet, type Scans } from "../contract/scan.ts";
import type { StudyTable } from "../contract/table.ts";
import type { Frame } from "../formula/types.ts";
import type { Pool } from "../regression/valueGuards.ts";
import type { Cluster } from "./clusterTerm.ts";

export interface GroupingColumn {
	readonly name: string;
	/** Present if the labels are public. A code is then an index into them. */
	readonly levels?: readonly string[];
	/** Returns a code for each of the table's rows, or NaN. */
	values(table: StudyTable): Float64Array;
}

/** Rows are in one cluster if they have the same organization, the same codes and, with `hasPerson`, the same person. */
export interface Grouping {
	/** As lme4 names it, such as `clinic:region`. */
	readonly name: string;
	readonly hasPerson: boolean;
	readonly columns: readonly GroupingColumn[];
}

export function classifyGrouping({ hasPerson, columns }: Grouping): Cluster {
	if (hasPerson) return "person";
	return columns.length === 0 ? "site" : "column";
}

/** Whether the formula alone shows that each cluster of `inner` lies within one of `outer`. */
export function isWithin(inner: Grouping, outer: Grouping): boolean {
	return (
		(inner.hasPerson || !outer.hasPerson) &&
		outer.columns.every(({ name }) => inner.columns.some((column) => column.name === name))
	);
}

/** Returns the grouping whose clusters are the intersections of both. It has the name of the first. */
export function intersectGroupings(one: Grouping, other: Grouping): Grouping {
	const columns = new Map([...one.columns, ...other.columns].map((column) => [column.name, column]));
	return { name: one.name, hasPerson: one.hasPerson || other.hasPerson, columns: [...columns.values()] };
}

/** Returns each column's codes, for the rows of a frame. */
export function readCodes({ columns }: Grouping, table: StudyTable, { sourceRows }: Frame): Float64Array[] {
	return columns.map(({ values }) => {
		const all = values(table);
		const codes = new Float64Array(sourceRows.length);
		for (let row = 0; row < codes.length; row++) codes[row] = all[sourceRows[row]!]!;
		return codes;
	});
}

/** Yields the rows of each of a frame's units. */
export function* iterateUnits({ unitStarts }: Frame): Generator<number[]> {
	for (let unit = 0; unit + 1 < unitStarts.length; unit++) {
		const rows: number[] = [];
		for (let row = unitStarts[unit]!; row < unitStarts[unit + 1]!; row++) rows.push(row);
		yield rows;
	}
}

/** Splits a person's rows into those that have the same codes. */
export function splitRows(rows: number[], codes: readonly Float64Array[]): number[][] {
	if (codes.length === 0) return [rows];
	return [...Map.groupBy(rows, (row) => codes.map((column) => column[row]).join()).values()];
}

export interface GroupingIndex {
	/** Above {@link MAX_CLUSTERS}, it is only a lower bound, and `locate` must not be called. */
	readonly size: number;
	/** Returns the index of the cluster of each complete row. */
	locate(block: StudyTable): Int32Array;
}

/** Numbers the clusters of a grouping without a person. Without columns, the organization is one, even if it is empty. */
export function* indexGrouping({ frameOf }: Pool, grouping: Grouping): Scans<GroupingIndex> {
	let index: GroupingIndex = { size: 1, locate: (block) => new Int32Array(frameOf(block).rows) };
	const names: string[] = [];
	for (const column of grouping.columns) {
		const labels = yield* indexCodes(
			[column.name],
			(block) => readCodes({ ...grouping, columns: [column] }, block, frameOf(block))[0]!,
		);
		names.push(column.name);
		index =
			names.length === 1 || labels.size > MAX_CLUSTERS ? labels : yield* indexPairs(names, index, labels);
		if (index.size > MAX_CLUSTERS) break;
	}
	return index;
}

function indexPairs(
	names: readonly string[],
	one: GroupingIndex,
	other: GroupingIndex,
): Scans<GroupingIndex> {
	return indexCodes(names, (block) => {
		const second = other.locate(block);
		return Float64Array.from(one.locate(block), (first, row) => first * other.size + second[row]!);
	});
}

function* indexCodes(
	names: readonly string[],
	codesOf: (block: StudyTable) => Float64Array,
): Scans<GroupingIndex> {
	const { sets } = yield {
		lasting: `clusters ${JSON.stringify(names)}`,
		sets: [MAX_CLUSTERS + 1],
		add: (block, tally) => addToSet(tally, 0, Float64Array.from(new Set(codesOf(block)))),
	};
	const indices = new Map(Array.from(sets[0]!, (code, index) => [code, index]));
	return {
		size: indices.size,
		locate: (block) => Int32Array.from(codesOf(block), (code) => indices.get(code)!),
	};
}
