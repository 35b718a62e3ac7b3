/** The AUC and DeLong's placement values (DeLong, DeLong and Clarke-Pearson 1988), from weights by bin of the score. */
import { sumOf } from "../../statistics/sumOf.ts";
import type { Sides } from "./units.ts";

export interface Placements {
	readonly auc: number;
	/** The smaller of the sample sizes of the cases and of the controls. */
	readonly size: number;
	/** Returns the influence on the AUC of a row of weight 1. Their squares add up to DeLong's variance. */
	findInfluence(bin: number, isCase: boolean): number;
}

/** Pairs within one bin count half. @returns undefined without a case or without a control */
export function placeBins(
	cases: Float64Array,
	controls: Float64Array,
	persons: Sides,
): Placements | undefined {
	const [caseWeight, controlWeight] = [sumOf(cases), sumOf(controls)];
	if (!(caseWeight > 0 && controlWeight > 0)) return undefined;

	const [controlsBelow, casesBelow] = [listSharesBelow(controls), listSharesBelow(cases)];
	const auc = sumOf(cases.map((weight, bin) => weight * controlsBelow[bin]!)) / caseWeight;
	const [caseSize, controlSize] = [Math.max(caseWeight, persons[0]), Math.max(controlWeight, persons[1])];
	const [caseScale, controlScale] = [
		scaleInfluence(caseWeight, caseSize),
		scaleInfluence(controlWeight, controlSize),
	];
	return {
		auc,
		size: Math.min(caseSize, controlSize),
		findInfluence: (bin, isCase) =>
			isCase ? (controlsBelow[bin]! - auc) * caseScale : (1 - casesBelow[bin]! - auc) * controlScale,
	};
}

/** DeLong's variance divides by n (n - 1). */
function scaleInfluence(weight: number, size: number): number {
	return size / weight / Math.sqrt(size * Math.max(1, size - 1));
}

/** Returns for each bin the share of the weight in lower bins, plus half of its own. */
function listSharesBelow(weights: Float64Array): Float64Array {
	const total = sumOf(weights);
	let below = 0;
	return weights.map((weight) => {
		below += weight;
		return (below - weight / 2) / total;
	});
}
