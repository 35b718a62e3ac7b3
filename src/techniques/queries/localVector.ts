/**
 * A participant's contribution to a query before noise: exact integers that do not depend on the order of the
 * records.
 *
 * A value v is clamped to its bounds, whose largest magnitude is M, and becomes the integer k = round(F v /
 * M), with |k| <= F = 2^22. Sums of these integers are exact in doubles for up to 2^31 records, so no record
 * changes how the others are rounded. Floating-point sums lack this property (Casacuberta et al. 2022).
 *
 * The participant's sum a is then rounded to U units per record: floor((a + c/2) / c), where c = F / U is an
 * integer. For |k| <= F, |floor((a + k)/c) - floor(a/c)| <= ceil(|k| / c) <= U, so rounding adds nothing to
 * the sensitivity. Clamping to the coordinate bound is 1-Lipschitz and never takes effect, because a dataset
 * whose public size exceeds the record cap is refused (jobs/keys/recordCap.ts).
 */
import { nodeAbove } from "./quantileTree.ts";
import { cellOf, numberOf, type QueryRecords, rowFilter } from "./records.ts";
import { cellCount, type QueryOf, type QuerySpec } from "./spec.ts";

/**
 * F, the number of fixed-point steps in a record's value. It is a power of two and a multiple of every plan's
 * unitsPerRecord.
 */
export const VALUE_STEPS = 2 ** 22;

/**
 * The maximum rounding error of one record's value, as a fraction of its maximum contribution. Equal values
 * have the same error.
 */
export const VALUE_ROUNDING = 0.5 / VALUE_STEPS;

/** Records, or the query's exact sums over records that do not fit in memory. */
export type Queried = QueryRecords | { readonly sums: Float64Array };

/** The part of a plan that a participant's vector depends on. */
export interface LocalVectorPlan {
	readonly length: number;
	readonly unitsPerRecord: number;
	/** The bound on a participant's absolute coordinates, in integer units, is below 2^31. */
	readonly encoding: { readonly coordinateBound: number };
}

/**
 * @returns `plan.length` integers, which must not leave the node without its noise share
 * @throws AlthingError `query.unknown_column`, `query.not_numeric`, `query.not_categorical`
 */
export function queryLocalVector(records: Queried, spec: QuerySpec, plan: LocalVectorPlan): Int32Array {
	return inUnits(exactSums(records, spec, plan.length), plan);
}

/** Rounds sums from steps to the plan's units and clamps them to its bound. */
export function inUnits(sums: Float64Array, plan: LocalVectorPlan): Int32Array {
	const bound = plan.encoding.coordinateBound;
	const coarse = VALUE_STEPS / plan.unitsPerRecord;
	return Int32Array.from(sums, (sum) =>
		Math.max(-bound, Math.min(bound, Math.floor((sum + coarse / 2) / coarse))),
	);
}

/** A query without the keys that do not affect its vector. */
type Question = Distributed<QuerySpec>;
type Distributed<Spec> = Spec extends QuerySpec
	? Omit<Spec, "privacy" | "maximumRecordsPerSite" | "k">
	: never;

/** Sums in steps of 1 / VALUE_STEPS of what one record can add, exact in any order of the records. */
export function exactSums(records: Queried, spec: Question, length: number): Float64Array {
	if ("sums" in records) return records.sums;
	const sums = new Float64Array(length);
	const meets = rowFilter(records, spec.where, "column" in spec ? [spec.column] : []);
	const add = contributionOf(records, spec, sums);
	for (let row = 0; row < records.dataset.rows; row++) if (meets(row)) add(row);
	return sums;
}

/** Adds one record to the sums. */
function contributionOf(records: QueryRecords, spec: Question, sums: Float64Array): (row: number) => void {
	switch (spec.kind) {
		case "count":
			return () => {
				sums[0]! += VALUE_STEPS;
			};
		case "sum": {
			const value = numberOf(records, spec.column);
			const largest = sumScale(spec);
			return (row) => {
				sums[0]! += steps(clamp(value(row), spec.bounds) / largest);
			};
		}
		case "mean":
		case "variance": {
			const value = numberOf(records, spec.column);
			const { centre, halfWidth } = rangeOf(spec);
			return (row) => {
				const deviation = (clamp(value(row), spec.bounds) - centre) / halfWidth;
				sums[0]! += VALUE_STEPS;
				sums[1]! += steps(deviation);
				if (spec.kind === "variance") sums[2]! += steps(deviation * deviation);
			};
		}
		case "histogram":
		case "topK": {
			const cell = cellOf(records, spec.by);
			return (row) => addTo(sums, cell(row));
		}
		case "contingencyTable": {
			const cells = spec.by.map((dimension) => cellOf(records, dimension));
			return (row) => {
				let index = 0;
				for (const [axis, cell] of cells.entries()) {
					const along = cell(row);
					if (along < 0) return;
					index = index * cellCount(spec.by[axis]!) + along;
				}
				addTo(sums, index);
			};
		}
		case "quantiles": {
			const value = numberOf(records, spec.column);
			const [least, largest] = spec.bounds;
			const cells = 4 ** spec.levels;
			return (row) => {
				const share = (clamp(value(row), spec.bounds) - least) / (largest - least);
				const cell = Math.min(cells - 1, Math.floor(share * cells));
				for (let level = 1; level <= spec.levels; level++) addTo(sums, nodeAbove(cell, level, spec.levels));
			};
		}
	}
}

function addTo(sums: Float64Array, index: number): void {
	if (index >= 0) sums[index]! += VALUE_STEPS;
}

export function clamp(value: number, [least, largest]: readonly [number, number]): number {
	// Readers reject non-numeric values, but a record that slips through must still be bounded.
	return Number.isNaN(value) ? least : Math.max(least, Math.min(largest, value));
}

/** Returns round(F share), clamped to [-F, F] to cover floating-point error in the division. */
function steps(share: number): number {
	return Math.max(-VALUE_STEPS, Math.min(VALUE_STEPS, Math.round(share * VALUE_STEPS)));
}

/** M: the largest absolute value within the bounds. */
export function sumScale({ bounds }: Pick<QueryOf<"sum">, "bounds">): number {
	return Math.max(Math.abs(bounds[0]), Math.abs(bounds[1]));
}

/** Values are summed as deviations from the bounds' centre, so that one record moves a sum by half their width. */
export function rangeOf({ bounds: [least, largest] }: { readonly bounds: readonly [number, number] }): {
	readonly centre: number;
	readonly halfWidth: number;
} {
	return { centre: least + (largest - least) / 2, halfWidth: (largest - least) / 2 };
}
