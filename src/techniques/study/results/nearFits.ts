/** Finds the results from which another could be subtracted, leaving the values of a few records. */

import { quotedName } from "#src/data/expressions/syntax.ts";
import type { ComparedFit } from "../comparisons/result.ts";
import type { AnalysisResult, Fit, MetaAnalysis, SiteCounts } from "../contract/answer.ts";
import type { AnalysisSpec } from "../contract/kind.ts";
import type { ColumnMean, TermTotal } from "../contract/modelTerms.ts";
import type { Averaged, GroupCount, PrintedCounts, Rules, Sources } from "../contract/printedCounts.ts";
import { SITE } from "../formula/columns.ts";
import { expressionOf } from "../formula/expressions.ts";
import { parseOffset } from "../formula/model.ts";
import { columnsIn } from "../formula/variables.ts";
import {
	flowTotals,
	listConditionColumns,
	mayDifferByFewPersons,
	mayOverlap,
	type Total,
} from "../presentation/flowTotals.ts";
import { areSameSources, listOwnGroups, listTermColumns, shareSources } from "../presentation/groupCounts.ts";
import { listRemainders } from "../presentation/remainders.ts";
import { isFew } from "../presentation/smallCells.ts";
import { readLine } from "../regression/lines.ts";
import { listOutcomeColumns, mayCountLevel, totalNumber } from "../regression/termTotals.ts";
import { givesTotals } from "../summedSets.ts";
import { findNearTotal, findReplacedFactor, type NamedTotal, nameTotals } from "./nearTotals.ts";

export interface Candidate extends Averaged {
	readonly total: Total;
	readonly givesTotals: boolean;
	/** Whether its covariance and estimates give the number of events, as in a logistic model of categories. */
	readonly givesEvents?: boolean;
	/** The columns of a model's outcome, however it is written. A table has none. */
	readonly outcome?: Sources | undefined;
	/** Equal for models with the same kind of ratio and the same weights. */
	readonly scale?: string;
	readonly events?: number | undefined;
	/** The columns for each of whose levels it gives the totals, or a fit of their own. */
	readonly factors?: readonly string[];
	/** Those of its variables or groups. */
	readonly totals?: readonly NamedTotal[];
	/** Its records, as a level of each column in its conditions. */
	readonly asLevels?: readonly NamedTotal[];
	/** Present if it is the part of a result that describes one organization. */
	readonly site?: string;
}

/** The analysis that stays exact, from 1. It has a `job` if it belongs to an earlier study. */
export interface Near {
	/** Absent if the node cannot read `job`, or if the fit is rounded because it gives its number of events. */
	readonly other?: number;
	readonly job?: string;
	/** Present if it takes a cohort and several of its subgroups to leave a few records. */
	readonly isSplit?: true;
	/** Present if the two differ by a few records only in a variable that is computed from these columns. */
	readonly columns?: string;
	/** A column for whose missing values only that analysis drops records. */
	readonly lacking?: string;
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
	const asLevels = nameTotals(
		listConditionColumns(total.conditions).map((column) => ({ columns: [column], total: total.records })),
		rules,
	);
	const groups = listOwnGroups(result, counts);
	const [fit, events] = [findFit(result), counts.events[0]];
	if (counts.hasFineEstimates) {
		const scale = [result.kind, counts.groups[0]?.sources, spec.weights].join();
		const { records } = result;
		return [{ records, total, outcome: events?.sources, events: events?.count, scale, givesTotals: false }];
	}
	// Rates with near sizes hide their person-time. With equal sizes, only its mean shows that their records differ.
	if (counts.personTime !== undefined && "personTime" in spec) {
		const means = listPersonTimes(String(spec.personTime), counts.personTime / result.records, rules);
		return [{ records: result.records, total, means, givesTotals: false }];
	}
	if (fit === undefined)
		return (counts.averaged ?? []).map(({ parts = [], ...one }) => {
			const totals = nameTotals(listTableTotals(one, one.means ? parts : groups, rules), rules);
			return { ...one, total, totals, asLevels, givesTotals: true };
		});

	const { records, means, ratio, formula, termTotals = [] } = fit as Partial<Fit> & typeof fit;
	const [outcome, scale] = [rules.listSources!(listOutcomeColumns(formula)), [ratio, spec.weights].join()];
	// A meta-analysis does not tell whether all its terms are categories.
	const givesEvents = ratio === "odds" && ("pooled" in fit || means?.length === 0);
	const gives = { givesEvents, givesTotals: givesTotals("pooled" in fit ? { family: fit.model } : fit) };
	const factors = listFactors(fit, gives.givesTotals);
	const subgroups = (fit as ComparedFit).subgroups?.by.map(({ term, column }) => column ?? term) ?? [];
	const levels = listGroupTotals(
		counts.groups.filter(({ by }) => subgroups.includes(by!)),
		rules,
	);
	const variables = { scale, factors, totals: nameTotals([...termTotals, ...levels], rules), asLevels };
	const whole = { records, means, total, outcome, events: events?.count, ...variables, ...gives };
	const sites = "sites" in result ? counts.groups.filter(({ by }) => by === SITE) : [];
	return [whole, ...sites.map((site) => narrowToSite(whole, site, rules))];
}

/**
 * Names a mean person-time by its registered columns, so that no wording escapes the comparison. Only a change of unit or
 * origin is undone. Any other calculation gives another mean, as other records would, and one of the two is rounded.
 */
function listPersonTimes(text: string, mean: number, { setting, listSources }: Rules): ColumnMean[] {
	const node = parseOffset(text, setting);
	const { slope, shift } = readLine(expressionOf(node, setting));
	const columns = columnsIn(node, setting);
	// The second name is that of a table's row with the same column.
	const names = [`person-time ${listSources!(columns)}`, `${columns}`];
	return names.map((column) => ({ column, mean: slope === 0 ? 0 : (mean - shift) / slope }));
}

/** An organization's own estimates can differ by one record, even if those of all organizations differ by many. */
function narrowToSite(whole: Candidate, site: GroupCount & Partial<SiteCounts>, rules: Rules): Candidate {
	const { group, records, persons, events, dropped } = site;
	const columns = dropped === 0 ? [] : whole.total.columns;
	const limits = [...whole.total.limits, [SITE, "=", group] as const];
	const total = { ...whole.total, records, persons, columns, limits, wider: [] };
	const asLevels = nameTotals(listGroupTotals([site], rules), rules);
	return { ...whole, site: group, records, events, total, asLevels, means: undefined, totals: [] };
}

/** Returns the sums of a table's numeric column, and the sizes of the groups for which it gives means. */
function listTableTotals(
	{ records, means = [] }: Averaged,
	groups: PrintedCounts["groups"],
	rules: Rules,
): TermTotal[] {
	const sums = means.map(({ column, mean, standardDeviation: spread = 0 }) =>
		totalNumber([column], { mean, spread, bounds: [-Infinity, Infinity] }, records),
	);
	return [...sums, ...listGroupTotals(groups, rules)];
}

function listGroupTotals(groups: PrintedCounts["groups"], rules: Rules): TermTotal[] {
	return groups.map(({ by, group, records }) => ({
		columns: listTermColumns(by!, rules),
		level: `${by}=${group}`,
		total: records,
	}));
}

/** Some stored fits have no totals. */
function listFactors(fit: AnyFit, hasTotals: boolean): string[] {
	if (!hasTotals && !/[*:]/.test(fit.formula)) return [];
	const levels = (fit as Fit).termTotals?.filter(mayCountLevel) ?? [];
	return [...levels.flatMap(({ columns }) => columns), ...fit.references.map(({ column }) => column)];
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
	const own = analyses.flatMap((one) => (one.candidates[0] ? { ...one, whole: one.candidates[0] } : []));
	const exact: Exact[] = [];
	const rounded = new Map<number, Near>();
	// Rounding costs a table little, so the fits choose first.
	own.sort(({ whole: a }, { whole: b }) => Number(!a.outcome) - Number(!b.outcome) || a.records - b.records);
	for (const { at, first, candidates, whole } of own) {
		const reasons = (first?.exact.length ? [] : candidates).values().map((one, place) => {
			const rowsAbove = { at, exact: whole.outcome ? [] : candidates.slice(0, place) };
			return findReason(one, [...exact, rowsAbove, ...earlier], rules);
		});
		const near = reasons.find(Boolean);
		if (near) rounded.set(at, near);
		else exact.push({ at, exact: candidates });
	}
	return rounded;
}

function findReason(one: Candidate, others: readonly Exact[], rules: Rules): Near | undefined {
	const subtractable = others.flatMap(({ at, job, exact }) =>
		exact
			.filter((other) => canSubtract(one, other))
			.map((other) => ({ ...other, name: { other: at + 1, ...(job && { job }) } })),
	);
	const name = ({ name, total }: (typeof subtractable)[number], records: number) => {
		const restriction = records < one.records && findRestriction(one.total, total, rules);
		return { ...name, ...(restriction || { smallestCell: rules.setting.smallestCell }) };
	};
	const near = subtractable.find((other) => differByFew(one, other, rules));
	if (near) return name(near, near.records);

	const ofSameSites = subtractable.filter(({ site }) => site === one.site);
	for (const { source, read } of listRemainders(one.total, ofSameSites)) {
		const records = read((other) => other.records);
		if (isFew(Math.abs(one.records - records), rules)) return { ...name(source, records), isSplit: true };
	}
	for (const other of subtractable) {
		const columns = findNearVariable(one, other, rules) ?? findNearVariable(other, one, rules);
		if (columns !== undefined) return { ...other.name, columns: columns.join(", ") };
	}
	if (rules.unreadJob) return { job: rules.unreadJob };
	return rules.hasNearSets && one.givesEvents ? {} : undefined;
}

/** Returns undefined if no `where` turns the records into the fewer ones of `other`, as after a delivery. */
function findRestriction(own: Total, other: Total, rules: Rules): Pick<Near, "lacking"> | undefined {
	if (other.conditions.some((one) => !own.conditions.includes(one))) return {};
	const term = other.columns.find((one) => !own.columns.includes(one));
	return term === undefined ? undefined : { lacking: quotedName(listTermColumns(term, rules)[0]!) };
}

type AnyFit = (Fit & { readonly family?: string }) | MetaAnalysis;

/** Returns the result itself if it is a fit or a meta-analysis, or else the fit that a validation contains. */
export function findFit(result: object): AnyFit | undefined {
	const fit = "fit" in result ? (result.fit as object) : result;
	return "covariance" in fit || "pooled" in fit ? (fit as AnyFit) : undefined;
}

/**
 * In any model, a record moves the coefficients by their covariance times its terms and its residual. The covariance also
 * tells what the coefficients would be without a term.
 */
function canSubtract(one: Candidate, other: Candidate): boolean {
	// Tables with near sizes are rounded because of those, column by column.
	if (!one.outcome && !other.outcome) return one.records === other.records;
	return (one.givesTotals && other.givesTotals) || shareOutcome(one, other);
}

function shareOutcome(one: Candidate, other: Candidate): boolean {
	return one.scale === other.scale && shareSources(one.outcome, other.outcome);
}

/** Whether a subgroup is a level of another fit, and only one of the two needs a column that a few records lack. */
function isNearLevel({ total: part }: Candidate, { total: whole, factors = [] }: Candidate): boolean {
	const further = part.conditions.filter((one) => !whole.conditions.includes(one));
	const lacksMore = (one: Total, other: Total) =>
		one.rarelyMissing?.some((name) => !other.columns.includes(name));
	const isLevel = listConditionColumns(further).some((name) => factors.includes(name));
	return isLevel && Boolean(lacksMore(part, whole) || lacksMore(whole, part));
}

/** Returns the columns of a variable whose totals in the two results differ by those of a few records. */
function findNearVariable(one: Candidate, other: Candidate, { setting }: Rules): Sources | undefined {
	if (!mayOverlap(one.total, other.total)) return undefined;
	const { records, persons = records } = one.total;
	const few = (setting.smallestCell * records) / persons;
	if (isMeanOfOtherColumn(one, other) || isMeanOfOtherColumn(other, one)) return undefined;
	const [own, others] = [one.totals ?? [], other.totals ?? []];
	if (one.records === other.records)
		return findNearTotal(own, others, few) ?? findReplacedFactor(own, others, few);

	// Among many dropped records, only those of one level can be told apart, and only by equations for that level.
	const listLevels = ({ totals = [], factors, givesTotals }: Candidate) =>
		givesTotals || factors?.length ? totals.filter(({ reach }) => reach === undefined) : [];
	return findNearTotal([...listLevels(one), ...(one.asLevels ?? [])], listLevels(other), few);
}

/** Whether `one` is a numeric row of a table, and `other` has no total of that column. */
function isMeanOfOtherColumn({ outcome, means, totals }: Candidate, other: Candidate): boolean {
	return (
		!outcome &&
		Boolean(means) &&
		!other.totals?.some(({ sources }) => areSameSources(sources, totals?.[0]?.sources))
	);
}

function differByFew(one: Candidate, other: Candidate, rules: Rules): boolean {
	if (!mayOverlap(one.total, other.total)) return false;
	if (mayDifferByFewPersons(one.total, other.total, rules)) return true;
	if (isNearLevel(one, other) || isNearLevel(other, one)) return true;
	if (one.records !== other.records) return isFew(Math.abs(one.records - other.records), rules);
	// Another horizon changes only the events.
	if (shareOutcome(one, other) && isFew(Math.abs(one.events! - other.events!), rules)) return true;

	// Each of the two may lack other records, but equally many. Only means can show that they lack the same ones.
	if (one.outcome && other.outcome && !(one.means && other.means)) {
		const [own, its] = [new Set(one.total.columns), new Set(other.total.columns)];
		return !own.isSubsetOf(its) && !its.isSubsetOf(own);
	}
	return (other.means ?? []).some(({ column, mean, standardDeviation = mean }) =>
		one.means?.some(
			(own) => own.column === column && Math.abs(own.mean - mean) > SAME_MEAN * Math.abs(standardDeviation),
		),
	);
}
