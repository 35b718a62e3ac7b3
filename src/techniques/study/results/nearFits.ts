/** Finds the results from which another could be subtracted, leaving the values of a few records. */
import type { AnalysisResult, Fit } from "../contract/answer.ts";
import type { AnalysisSpec } from "../contract/kind.ts";
import type { Averaged, PrintedCounts, Rules } from "../contract/printedCounts.ts";
import { parseFormula } from "../formula/parse.ts";
import { namesIn } from "../formula/syntax.ts";
import { areNested, flowTotals, type Total } from "../presentation/flowTotals.ts";
import { listRemainders } from "../presentation/remainders.ts";
import { isFew } from "../presentation/smallCells.ts";
import { givesTotals } from "../summedSets.ts";

export interface Candidate extends Averaged {
	readonly total: Total;
	readonly givesTotals: boolean;
	/** Whether its covariance and estimates give the number of events, as in a logistic model of categories. */
	readonly givesEvents?: boolean;
	/** Equal for models of the same columns on the same scale, however they are written. A table has none. */
	readonly outcome?: string;
}

/** The analysis that stays exact, from 1. It has a `job` if it belongs to an earlier study. */
export interface Near {
	/** Absent if the fit is rounded because it gives its number of events. */
	readonly other?: number;
	readonly job?: string;
	/** Present if it takes a cohort and several of its subgroups to leave a few records. */
	readonly isSplit?: true;
	/** Present unless it has fewer records, to which the rounded fit could be restricted. */
	readonly smallestCell?: number;
}

interface Exact {
	readonly at: number;
	readonly job?: string;
	readonly exact: readonly Candidate[];
}

/** The share of a standard deviation by which two sums over the same records may give different means. */
const SAME_MEAN = 1e-8;

export function listCandidates(
	result: AnalysisResult,
	spec: AnalysisSpec,
	counts: PrintedCounts,
	rules: Rules,
): Candidate[] {
	if (result.flow === undefined) return [];
	const total = flowTotals(result.flow, spec, { ...rules, cohort: Number.NaN }).at(-1)!;
	const fit = findFit(result);
	if (fit === undefined) return (counts.averaged ?? []).map((one) => ({ ...one, total, givesTotals: true }));

	const { records, persons, means, ratio, formula } = fit;
	const columns = namesIn(parseFormula(formula).response).map(({ name }) => name);
	const outcome = [ratio, spec.weights, ...new Set(columns.sort())].join();
	const givesEvents = ratio === "odds" && means?.length === 0;
	return [{ records, persons, means, total, outcome, givesEvents, givesTotals: givesTotals(fit) }];
}

/**
 * Maps the index of each analysis that must be rounded to the near one that stays exact. That is the one that was shown
 * first. Within a study it is the fit with fewer records, because the other can be repeated on those records.
 */
export function findNear(
	analyses: readonly { at: number; candidates: readonly Candidate[]; first: Exact | undefined }[],
	earlier: readonly Exact[],
	rules: Rules,
): Map<number, Near> {
	const own = analyses.flatMap(({ candidates, ...analysis }) =>
		candidates.map((one) => ({ ...analysis, one })),
	);
	const fits: Exact[] = [];
	const tables: Exact[] = [];
	const rounded = new Map<number, Near>();
	for (const { at, first, one } of own.sort((a, b) => a.one.records - b.one.records)) {
		const isNear = (other: Candidate) => canSubtract(one, other) && differByFew(one, other, rules);
		// Beside a fit of its own study, a table is rounded anyway because of their near sizes.
		const peers = one.outcome ? fits : tables;
		const others = first?.exact.length ? [] : [...peers, ...earlier];
		const near = others.find(({ exact }) => exact.some(isNear));
		const source = near ?? findNearSplit(one, others, rules);
		if (source !== undefined) {
			const { smallestCell } = rules.setting;
			const hasFewer = near !== undefined && near.exact.find(isNear)!.records < one.records;
			rounded.set(at, {
				other: source.at + 1,
				...(source.job && { job: source.job }),
				...(near === undefined && { isSplit: true }),
				...(!hasFewer && { smallestCell }),
			});
		} else peers.push({ at, exact: [one] });
	}
	return rounded;
}

/** Returns one of the analyses of a cohort and its subgroups that leave a few records together with this one. */
function findNearSplit(one: Candidate, others: readonly Exact[], rules: Rules): Exact | undefined {
	const subtractable = others.flatMap((analysis) =>
		analysis.exact.filter((other) => canSubtract(one, other)).map((other) => ({ ...other, analysis })),
	);
	return listRemainders(one.total, subtractable).find(({ read }) =>
		isFew(Math.abs(one.records - read(({ records }) => records)), rules),
	)?.source.analysis;
}

/** Returns the result itself if it is a fit, or else the fit that a validation contains. */
export function findFit(result: object): (Fit & { readonly family?: string }) | undefined {
	const fit = "fit" in result ? (result.fit as object) : result;
	return "covariance" in fit ? (fit as Fit) : undefined;
}

/**
 * In any model, a record moves the coefficients by their covariance times its terms and its residual. The covariance also
 * tells what the coefficients would be without a term.
 */
function canSubtract(one: Candidate, other: Candidate): boolean {
	// Tables with near sizes are rounded because of those, column by column.
	if (!one.outcome && !other.outcome) return one.records === other.records;
	return (one.givesTotals && other.givesTotals) || one.outcome === other.outcome;
}

function differByFew(one: Candidate, other: Candidate, rules: Rules): boolean {
	if (!areNested(one.total, other.total)) return false;
	const { records, persons = 0, means = [] } = other;
	if (one.records !== records)
		return [one.records - records, (one.persons ?? 0) - persons].some((gap) => isFew(Math.abs(gap), rules));

	// Each of the two may lack other records, but equally many.
	return means.some(({ column, mean, standardDeviation = mean }) =>
		one.means?.some(
			(own) => own.column === column && Math.abs(own.mean - mean) > SAME_MEAN * Math.abs(standardDeviation),
		),
	);
}
