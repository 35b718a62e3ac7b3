/** The counts of events, groups and sites, under keys by which those of two analyses can be matched. */

import { sumOf } from "#src/statistics/sumOf.ts";
import type { AnalysisResult, Curve, CurveAnalysis } from "../contract/answer.ts";
import { distinctBy } from "../contract/lists.ts";
import type { EventTotal, GroupCount, PrintedCounts, Rules, Sources } from "../contract/printedCounts.ts";
import { findColumn } from "../formula/columns.ts";
import { findOutcomeTotal, mayCountLevel } from "../regression/termTotals.ts";
import { rangeBeside } from "./ranges.ts";

export interface KeyedCount {
	readonly key: string;
	readonly count: number;
	/** Present if it counts the events or values of these columns, and not all records. */
	readonly sources?: Sources | undefined;
}

/** The sizes of the groups into which one variable divides the records. */
export interface Division {
	readonly sources: Sources | undefined;
	readonly sizes: readonly number[];
	/** Whether the analysis gives figures for each of these groups, and not only their sizes. */
	readonly isDescribed: boolean;
}

function keyed(count: number | undefined, key: (string | undefined)[], sources?: Sources): KeyedCount[] {
	return count ? [{ key: JSON.stringify(key), count, ...(sources && { sources }) }] : [];
}

/** Returns the persons, and the records of each group, site or level. */
export function groupSizes({ persons }: AnalysisResult, { groups }: PrintedCounts): KeyedCount[] {
	return [
		...keyed(persons, ["persons"]),
		...groups.flatMap(({ by, group, records }) => keyed(records, [by, group])),
	];
}

export function divideRecords(result: AnalysisResult, counts: PrintedCounts): Division[] {
	const byVariable = Map.groupBy(counts.groups, ({ by }) => by);
	byVariable.delete(undefined);
	return [...byVariable].map(([by, groups]) => ({
		sources: groups[0]!.sources,
		sizes: distinctBy(groups, ({ group }) => group).map(({ records }) => records),
		isDescribed: "by" in result && by === result.by,
	}));
}

/** Returns the groups that a table or its curves describe one by one. */
export function listOwnGroups(result: AnalysisResult, { groups }: PrintedCounts): GroupCount[] {
	const own = groups.filter(({ by }) => "by" in result && by === result.by);
	return distinctBy(own, ({ group }) => group);
}

/**
 * Whether a division nearly repeats another of the same records. One close group is enough if both use the same columns.
 * Otherwise all must be close. Unrelated columns can be that by chance, but so is the assigned treatment to the received one.
 * @param few the number of records that count as too few
 */
export function isNearDivision(own: Division, others: readonly Division[], few: number): boolean {
	const alike = others.flatMap(({ sources, sizes }) => (areSameSources(sources, own.sources) ? sizes : []));
	if (own.sizes.some((size) => size > 0 && rangeBeside(size, alike.filter(Boolean), few))) return true;

	const sort = ({ sizes }: Division) => sizes.toSorted((a, b) => a - b);
	const sizes = sort(own);
	const gaps = others
		.filter((other) => own.isDescribed && other.isDescribed && other.sizes.length === sizes.length)
		.map((other) => Math.max(0, ...sort(other).map((size, at) => Math.abs(size - sizes[at]!))));
	const least = Math.min(...gaps);
	return least > 0 && least < few;
}

/** Returns the columns of a grouping, which may be a term such as `I(age >= 65)`. */
export function listTermColumns(term: string, { setting }: Rules): string[] {
	const words = term.match(/`[^`]+`|[\p{L}\p{N}_.]+/gu) ?? [];
	const columns = words.flatMap((word) => findColumn(setting, word.replaceAll("`", ""))?.name ?? []);
	// The setting also lists the terms that a table computes.
	const isColumn = findColumn(setting, term) !== undefined && !/^\w+\(/.test(term);
	return columns.length === 0 || isColumn ? [term] : columns;
}

/** Whether one variable is computed from all the columns of the other, as a composite outcome is from a component's. */
export function shareSources(one: Sources | undefined, other: Sources | undefined): boolean {
	const [fewer, more] = [one ?? [], other ?? []].sort((a, b) => a.length - b.length);
	return fewer!.length === 0 ? more!.length === 0 : fewer!.every((name) => more!.includes(name));
}

export function areSameSources(one: Sources | undefined, other: Sources | undefined): boolean {
	return one?.length === other?.length && shareSources(one, other);
}

/** Two definitions of an event or a grouping are compared, whatever the derived columns are called. */
export function addSources(counts: PrintedCounts, rules: Rules): PrintedCounts {
	const { listSources } = rules;
	const add = <One extends { column: string }>(one: One) => ({ ...one, sources: listSources!([one.column]) });
	const { groups, events, cells } = counts;
	return {
		...counts,
		groups: groups.map((one) => ({ ...one, sources: listSources!(listTermColumns(one.by ?? "", rules)) })),
		events: events.map(add),
		...(cells && { cells: { ...cells, levels: cells.levels.map(add) } }),
	};
}

/** Returns the events of each group or site. A table of columns does not know which level is the event, so it gives all. */
export function groupEvents({ groups, events: totals, cells }: PrintedCounts): KeyedCount[] {
	return [
		...groups.flatMap(({ by, group, events }) => keyed(events, [by, group], totals[0]?.sources)),
		...(cells?.levels ?? []).flatMap(({ by, group, sources, count }) => keyed(count, [by, group], sources)),
	];
}

/** Returns a model's events, if its result counts them. */
export function listModelEvents({
	formula,
	events,
}: {
	readonly formula: string;
	readonly events?: number;
}): EventTotal[] {
	if (events === undefined) return [];
	const response = formula.split("~")[0]!.replace(/\bc\(.*\)/, "");
	return [{ column: firstName(response.split(",").at(-1)!), count: events }];
}

/** Returns the events of a GLM whose outcome is 0 or 1. It prints none, but its null deviance gives them. */
export function findImpliedEvents(result: AnalysisResult, { listSources }: Rules) {
	if (!("nullDeviance" in result && "family" in result)) return undefined;
	const outcome = findOutcomeTotal(result.termTotals ?? [], result.formula);
	if (outcome === undefined || !mayCountLevel(outcome)) return undefined;
	return { sources: listSources!(outcome.columns), implied: Math.round(outcome.total) };
}

/** @param causes for each cause of the event, the curves of all groups */
export function listCurveCounts(
	{ event, by }: CurveAnalysis,
	causes: readonly (readonly Curve[])[],
): PrintedCounts {
	return {
		groups: by === undefined ? [] : causes.flat().map((curve) => ({ ...curve, by })),
		hasFineEstimates: by !== undefined || causes.flat().some((curve) => "median" in curve),
		events: causes.map((curves) => ({
			column: firstName(event),
			count: sumOf(curves.map(({ events }) => events)),
		})),
	};
}

/** Returns the column of an event such as `status == 2`. */
function firstName(event: string): string {
	const [, quoted, plain] = /`([^`]+)`|([\p{L}\p{N}_.]+)(?![\p{L}\p{N}_.(])/u.exec(event) ?? [];
	return quoted ?? plain ?? event;
}
