/** Removes most of the error that wide bins leave in the AUC, which counts all pairs within a bin as ties. */
import { sumOf } from "../../statistics/sumOf.ts";
import { type Row, type Statistic, sumRows } from "./passes.ts";

/** Nearer to 0 or 1 than this, an AUC differs from it by rounding error. */
const ROUNDING = 1e-7;

export interface RankedRows {
	isCase(row: Row): boolean;
	weigh(row: Row): number;
	findBin(row: Row): number;
	/** Returns the row's approximate rank within its bin, from -0.5 to 0.5. */
	rank(row: Row): number;
}

/**
 * Takes one pass, of one sum. Within a bin, the AUC is one half plus the cases' mean rank less the controls'.
 * @param cases by bin, the weight of the cases
 * @returns also the factor by which the standard error of the binned AUC changes
 */
export function* refineAuc(
	binned: number,
	cases: Float64Array,
	controls: Float64Array,
	rows: RankedRows,
): Statistic<{ readonly auc: number; readonly errorFactor: number }> {
	const [caseWeight, controlWeight] = [sumOf(cases), sumOf(controls)];
	const total = caseWeight + controlWeight;
	// The sum is scaled to grow with the number of rows, as the others do.
	const scale = total / (caseWeight * controlWeight);
	const [gain = 0] = yield* sumRows(1, (sums, row) => {
		const partners = rows.isCase(row) ? controls[rows.findBin(row)]! : -cases[rows.findBin(row)]!;
		sums[0]! += rows.weigh(row) * rows.rank(row) * partners * scale;
	});

	const refined = binned + gain / total;
	const auc = refined < ROUNDING || refined > 1 - ROUNDING ? Number(refined > 0.5) : refined;
	// Near 1, the variance of a binormal AUC falls about as its distance from 1 to the power of 1.5.
	const ratio = (auc * (1 - auc)) / (binned * (1 - binned) || 1);
	return { auc, errorFactor: Math.sqrt(ratio * Math.sqrt(ratio)) };
}
