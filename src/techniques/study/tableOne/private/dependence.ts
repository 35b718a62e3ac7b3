/** Measures how much the rows of one person agree, so that intervals do not treat them as independent. */
import type { NoisedSum, Steps } from "../../contract/analysis.ts";
import type { StudyTable } from "../../contract/table.ts";
import { designEffect, noisySum, rowsPerUnit, weightedRows } from "../../noisyCounts/rowSums.ts";
import type { TableSumming } from "./sums.ts";

/** One column's residuals within one set of groups. */
export interface Residuals {
	readonly size: number;
	/** Adds a value's residual, of norm at most 1, to the `size` slots that begin at `vector[at]`. */
	add(value: number, weight: number, vector: Float64Array, at: number): void;
	/** The sum of the squared residuals of all rows. */
	readonly expected: number;
}

/**
 * Returns the design effects by column and set.
 * @param residuals by column, for all groups together and then for each group; undefined where there is no estimate
 */
export function* designEffects(
	summing: TableSumming,
	residuals: readonly (readonly (Residuals | undefined)[])[],
	share: number,
): Steps<NoisedSum, number[][]> {
	const { columns, groups, groupsOf } = summing.layout;
	const [sets, limit] = [groups.length + 1, rowsPerUnit(summing)];
	const starts = [0];
	for (const one of residuals.flat()) starts.push(starts.at(-1)! + (one?.size ?? 0));
	const local = (table: StudyTable) => {
		const [group, values] = [
			groupsOf(table),
			columns.map(({ name }) => summing.layout.valuesOf(table, name)),
		];
		const addUnit = weightedRows(summing, table, (row, weight, totals) => {
			for (const [c, own] of residuals.entries()) {
				const [value, set] = [values[c]![row]!, 1 + group[row]!];
				if (Number.isNaN(value)) continue;
				own[0]?.add(value, weight, totals, starts[c * sets]!);
				own[set]?.add(value, weight, totals, starts[c * sets + set]!);
			}
		});
		const totals = new Float64Array(starts.at(-1)!);
		return (start: number, end: number, vector: Float64Array) => {
			addUnit(start, end, totals.fill(0));
			for (let slot = 0; slot < vector.length; slot++)
				for (let at = starts[slot]!; at < starts[slot + 1]!; at++) vector[slot]! += totals[at]! ** 2;
		};
	};
	// For each column, a person adds at most limit² to all groups together, and as much to the groups.
	const sum = {
		name: "persons",
		length: columns.length * sets,
		bound: limit ** 2 * Math.sqrt(2 * columns.length),
		local,
	};
	const { totals, noise } = yield* noisySum(sum, summing.mu, share);
	return residuals.map((own, c) =>
		own.map((one, set) => designEffect(totals[c * sets + set]!, noise, one?.expected ?? 0, limit)),
	);
}
