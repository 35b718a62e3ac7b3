/** Finds the results from which another could be subtracted, leaving the values of a few records. */
import type { AnalysisResult, Fit } from "../contract/answer.ts";
import type { AnalysisSpec } from "../contract/kind.ts";
import type { Averaged, PrintedCounts, Rules } from "../contract/printedCounts.ts";
import { parseFormula } from "../formula/parse.ts";
import { namesIn } from "../formula/syntax.ts";
import {
	flowTotals,
	listConditionColumns,
	mayDifferByFewPersons,
	mayOverlap,
	type Total,
} from "../presentation/flowTotals.ts";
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
	readonly events?: number | undefined;
	/** The columns for each of whose levels it gives the totals, or a fit of their own. */
	readonly factors?: readonly string[];
}

/** The analysis that stays exact, from 1. It has a `job` if it belongs to an earlier study. */
export interface Near {
	/** Absent if the node cannot read `job`, or if the fit is rounded because it gives its number of events. */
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
	const { flow, persons } = result;
	if (flow === undefined) return [];
	const total = flowTotals(flow, spec, { ...rules, cohort: flow.records ?? Number.NaN, persons }).at(-1)!;
	const fit = findFit(result);
	if (fit === undefined) return (counts.averaged ?? []).map((one) => ({ ...one, total, givesTotals: true }));

	const { records, means, ratio, formula } = fit;
	const columns = namesIn(parseFormula(formula).response).map(({ name }) => name);
	const outcome = [ratio, spec.weights, ...new Set(columns.sort())].join();
	const givesEvents = ratio === "odds" && means?.length === 0;
	const [events, factors] = [counts.events[0]?.count, listFactors(fit)];
	return [{ records, means, total, outcome, events, factors, givesEvents, givesTotals: givesTotals(fit) }];
}

function listFactors(fit: Fit & { readonly family?: string }): string[] {
	if (!givesTotals(fit) && !/[*:]/.test(fit.formula)) return [];
	// A column of two adjacent integers has no larger deviation.
	const binary = (fit.means ?? []).filter(({ standardDeviation = 0 }) => standardDeviation <= 0.5);
	return [...fit.references, ...binary].flatMap(({ column }) => column.match(/[\p{L}\p{N}_.]+/gu) ?? []);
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
		// Beside a fit of its own study, a table is rounded anyway because of their near sizes.
		const peers = one.outcome ? fits : tables;
		const near = first?.exact.length ? undefined : findReason(one, [...peers, ...earlier], rules);
		if (near) rounded.set(at, near);
		else peers.push({ at, exact: [one] });
	}
	return rounded;
}

function findReason(one: Candidate, others: readonly Exact[], rules: Rules): Near | undefined {
	const subtractable = others.flatMap(({ at, job, exact }) =>
		exact
			.filter((other) => canSubtract(one, other))
			.map((other) => ({ ...other, name: { other: at + 1, ...(job && { job }) } })),
	);
	const name = ({ name }: (typeof subtractable)[number], records: number) =>
		records < one.records ? name : { ...name, smallestCell: rules.setting.smallestCell };
	const near = subtractable.find((other) => differByFew(one, other, rules));
	if (near) return name(near, near.records);

	for (const { source, read } of listRemainders(one.total, subtractable)) {
		const records = read((other) => other.records);
		if (isFew(Math.abs(one.records - records), rules)) return { ...name(source, records), isSplit: true };
	}
	if (rules.unreadJob) return { job: rules.unreadJob };
	return rules.hasNearSets && one.givesEvents ? {} : undefined;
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

/** Whether a subgroup is a level of another fit, and only one of the two needs a column that a few records lack. */
function isNearLevel({ total: part }: Candidate, { total: whole, factors = [] }: Candidate): boolean {
	const further = part.conditions.filter((one) => !whole.conditions.includes(one));
	const lacksMore = (one: Total, other: Total) =>
		one.rarelyMissing?.some((name) => !other.columns.includes(name));
	const isLevel = listConditionColumns(further).some((name) => factors.includes(name));
	return isLevel && Boolean(lacksMore(part, whole) || lacksMore(whole, part));
}

function differByFew(one: Candidate, other: Candidate, rules: Rules): boolean {
	if (!mayOverlap(one.total, other.total)) return false;
	if (mayDifferByFewPersons(one.total, other.total, rules)) return true;
	if (isNearLevel(one, other) || isNearLevel(other, one)) return true;
	if (one.records !== other.records) return isFew(Math.abs(one.records - other.records), rules);
	// Another horizon changes only the events.
	if (one.outcome === other.outcome && isFew(Math.abs(one.events! - other.events!), rules)) return true;

	// Each of the two may lack other records, but equally many.
	return (other.means ?? []).some(({ column, mean, standardDeviation = mean }) =>
		one.means?.some(
			(own) => own.column === column && Math.abs(own.mean - mean) > SAME_MEAN * Math.abs(standardDeviation),
		),
	);
}
