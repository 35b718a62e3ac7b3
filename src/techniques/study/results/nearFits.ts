/** Finds the fits of a study from which another fit could be subtracted, leaving the values of a few records. */
import type { AnalysisResult, Fit } from "../contract/answer.ts";
import type { AnalysisSpec } from "../contract/kind.ts";
import type { Rules } from "../contract/printedCounts.ts";
import { areNested, flowTotals, type Total } from "../presentation/flowTotals.ts";
import { isFew } from "../presentation/smallCells.ts";
import { givesTotals } from "../summedSets.ts";

interface Candidate {
	readonly at: number;
	readonly fit: Fit & { readonly family?: string };
	readonly total: Total;
	/** Equal for models that differ only in their terms. */
	readonly outcome: string;
}

/** The share of a standard deviation by which two sums over the same records may give different means. */
const SAME_MEAN = 1e-8;

/**
 * Maps the index of each fit that must be rounded to that of the near fit that stays exact. The one with fewer records
 * stays exact, because the other can be repeated on those records.
 * @param earlier the analyses that a part of the study has shown, which come first
 */
export function findNearFits(
	results: readonly (AnalysisResult | undefined)[],
	specs: readonly AnalysisSpec[],
	earlier: readonly number[],
	rules: Rules,
): Map<number, number> {
	const candidates = results.flatMap((result, at): Candidate | [] => {
		const fit = result && findFit(result);
		if (fit === undefined || result?.flow === undefined) return [];
		const total = flowTotals(result.flow, specs[at]!, { ...rules, cohort: Number.NaN }).at(-1)!;
		const outcome = [
			"fit" in result ? result.fit.kind : result.kind,
			fit.ratio,
			specs[at]!.weights,
			fit.formula.split("~")[0]!.trim(),
		].join();
		return { at, fit, total, outcome };
	});
	const turnOf = ({ at }: Candidate) => Number(!earlier.includes(at));
	candidates.sort((a, b) => turnOf(a) - turnOf(b) || a.fit.records - b.fit.records);

	const rounded = new Map<number, number>();
	for (const [turn, one] of candidates.entries()) {
		const exact = candidates.slice(0, turn).filter(({ at }) => !rounded.has(at));
		const near = exact.find((other) => canSubtract(one, other) && differByFew(one, other, rules));
		if (near !== undefined) rounded.set(one.at, near.at);
	}
	return rounded;
}

/** Returns the result itself if it is a fit, or else the fit that a validation contains. */
export function findFit(result: object): Fit | undefined {
	const fit = "fit" in result ? (result.fit as object) : result;
	return "covariance" in fit ? (fit as Fit) : undefined;
}

/**
 * In any model, a record moves the coefficients by their covariance times its terms and its residual. The covariance also
 * tells what the coefficients would be without a term.
 */
function canSubtract(one: Candidate, other: Candidate): boolean {
	return (givesTotals(one.fit) && givesTotals(other.fit)) || one.outcome === other.outcome;
}

function differByFew({ fit, total }: Candidate, other: Candidate, rules: Rules): boolean {
	if (!areNested(total, other.total)) return false;
	const { records, persons = 0, means = [] } = other.fit;
	if (fit.records !== records)
		return [fit.records - records, (fit.persons ?? 0) - persons].some((gap) => isFew(Math.abs(gap), rules));

	// Each of the two may lack other records, but equally many.
	return means.some(({ column, mean, standardDeviation = mean }) =>
		fit.means?.some(
			(own) => own.column === column && Math.abs(own.mean - mean) > SAME_MEAN * Math.abs(standardDeviation),
		),
	);
}
