/** Averages over a tree's leaves, weighted by their record counts. */
import type { Leaf } from "../model/treeModel.ts";

/** A floor on record counts, because noise can make them zero or negative. */
const FEWEST_RECORDS = 0.01;

/** Returns the leaf with a positive record count, which is safe to divide by. */
export function weighed({ values, records }: Leaf): Leaf {
	return { values, records: Math.max(FEWEST_RECORDS, records) };
}

/** Merges two leaves from {@link weighed}. */
export function joined(left: Leaf, right: Leaf): Leaf {
	const records = left.records + right.records;
	const mean = (value: number, k: number) =>
		(value * left.records + right.values[k]! * right.records) / records;
	return { values: left.values.map(mean), records };
}

/** The sum of squares of one output that a split between two weighed leaves explains. */
export function gainOf(left: Leaf, right: Leaf, output: number): number {
	const step = left.values[output]! - right.values[output]!;
	return (step * step * left.records * right.records) / (left.records + right.records);
}
