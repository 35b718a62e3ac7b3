/** Noised sums to which each row adds a bounded vector, and a person at most the weight of `rowsPerPerson` rows. */
import type { PersonBounds } from "#src/jobs/keys/privacyUnit.ts";
import type { NoisedSum, Steps } from "../contract/analysis.ts";
import type { Finding } from "../contract/finding.ts";
import type { StudyTable } from "../contract/table.ts";
import { createFinding } from "../findings/shared.ts";

export interface Noisy {
	readonly totals: Float64Array;
	/** The standard deviation of each total's noise. */
	readonly noise: number;
}

export interface RowSum {
	readonly name: string;
	readonly length: number;
	/** Its share of the analysis's mu². */
	readonly share: number;
	/** The L2 bound on one row's vector. */
	readonly rowBound: number;
	/** Returns a function that adds a row's vector, times a weight, to its unit's vector. */
	local(table: StudyTable): (row: number, weight: number, vector: Float64Array) => void;
}

export interface Summing {
	/** As in `PrivateAnalysis.steps`. */
	readonly mu: number;
	readonly bounds: PersonBounds | undefined;
	/** Returns a test of whether the analysis uses a row. */
	isComplete(table: StudyTable): (row: number) => boolean;
}

/** The number of rows whose weight one unit can have. */
export function rowsPerUnit({ bounds }: Pick<Summing, "bounds">): number {
	return bounds?.rowsPerPerson ?? 1;
}

/** Returns a function that adds a unit's complete rows, each with the weight min(1, rowsPerPerson / their number). */
export function weightedRows(
	summing: Summing,
	table: StudyTable,
	addRow: ReturnType<RowSum["local"]>,
): ReturnType<NoisedSum["local"]> {
	const isComplete = summing.isComplete(table);
	return (start, end, vector) => {
		let complete = 0;
		for (let row = start; row < end; row++) if (isComplete(row)) complete += 1;
		const weight = Math.min(1, rowsPerUnit(summing) / complete);
		for (let row = start; row < end; row++) if (isComplete(row)) addRow(row, weight, vector);
	};
}

export function* noisySum(sum: NoisedSum, mu: number, share: number): Steps<NoisedSum, Noisy> {
	return { totals: yield sum, noise: sum.bound / (mu * Math.sqrt(share)) };
}

/**
 * Adds the complete rows' vectors.
 * @param droppedSlot where the other rows are counted, with the weight that their unit has left. `rowBound` must be at least 1.
 */
export function sumOfRows(summing: Summing, sum: RowSum, droppedSlot?: number): Steps<NoisedSum, Noisy> {
	const limit = rowsPerUnit(summing);
	const local: NoisedSum["local"] = (table) => {
		const addUnit = weightedRows(summing, table, sum.local(table));
		if (droppedSlot === undefined) return addUnit;
		const isComplete = summing.isComplete(table);
		return (start, end, vector) => {
			addUnit(start, end, vector);
			let complete = 0;
			for (let row = start; row < end; row++) if (isComplete(row)) complete += 1;
			vector[droppedSlot] = Math.max(0, Math.min(end - start, limit) - complete);
		};
	};
	return noisySum(
		{ name: sum.name, length: sum.length, bound: limit * sum.rowBound, local },
		summing.mu,
		sum.share,
	);
}

/**
 * Returns the factor by which dependence among a person's rows multiplies a variance. Where the noise hides it, the
 * factor tends to its upper limit, `rowsPerPerson`.
 * @param observed the noisy sum of each person's squared total of residuals
 * @param expected what independent rows of full weight would give
 */
export function designEffect(
	observed: number,
	noise: number,
	expected: number,
	rowsPerPerson: number,
): number {
	if (!(expected > 0)) return rowsPerPerson;
	const margin = noise * Math.min(1, noise / Math.max(observed, Number.MIN_VALUE));
	return Math.min(rowsPerPerson, (Math.max(0, observed) + margin) / expected);
}

/** The warning that counts are of weighted rows, if the unit of privacy is the person. */
export function weightedPersons({ bounds }: Summing): Finding[] {
	if (bounds === undefined) return [];
	return [createFinding("study.weighted_persons", { rowsPerPerson: bounds.rowsPerPerson })];
}
