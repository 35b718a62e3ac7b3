/** Finds the bin of a value. Every row does this many times in each pass, so a grid replaces most of the binary search. */
import type { Edges } from "./plan.ts";

/** Returns the number of edges that do not exceed the value. */
export type FindBin = (value: number) => number;

const CELLS_PER_BIN = 4;
const finders = new WeakMap<Edges, FindBin>();

/** Statistics with the same edges share one finder, which remembers its last answer. */
export function getBinFinder(edges: Edges): FindBin {
	return finders.getOrInsertComputed(edges, () => createBinFinder(edges));
}

function createBinFinder(edges: Edges): FindBin {
	const cells = CELLS_PER_BIN * edges.length + 1;
	const first = edges[0] ?? 0;
	const scale = Math.min(Number.MAX_VALUE, (cells - 1) / ((edges.at(-1) ?? 0) - first || 1));
	// This never decreases with the value, so only the edges in the value's own cell need to be searched.
	const findCell = (value: number) => Math.min(cells - 1, Math.max(0, (value - first) * scale)) | 0;
	const edgesBefore = new Int32Array(cells + 1);
	for (let i = 0; i < edges.length; i++) edgesBefore[findCell(edges[i]!) + 1]!++;
	for (let cell = 0; cell < cells; cell++) edgesBefore[cell + 1]! += edgesBefore[cell]!;

	const last = { value: Number.NaN, bin: 0 };
	return (value) => {
		if (value === last.value) return last.bin;
		const cell = findCell(value);
		let low = edgesBefore[cell]!;
		let high = edgesBefore[cell + 1]!;
		while (low < high) {
			const middle = (low + high) >> 1;
			if (edges[middle]! <= value) low = middle + 1;
			else high = middle;
		}
		last.value = value;
		last.bin = low;
		return low;
	};
}

/** Returns the distinct values in ascending order. As edges, they give each value a bin of its own. */
export function sortDistinct(values: Iterable<number>): Edges {
	return Float64Array.from(new Set(values)).sort();
}
