/** The counts of events, groups and sites, under keys by which those of two analyses can be matched. */

import { sumOf } from "#src/statistics/sumOf.ts";
import type { AnalysisResult, Curve, CurveAnalysis, KaplanMeier } from "../contract/answer.ts";
import { distinctBy } from "../contract/lists.ts";
import type { EventTotal, GroupCount, PrintedCounts, Rules } from "../contract/printedCounts.ts";
import { findColumn } from "../formula/columns.ts";

export interface KeyedCount {
	readonly key: string;
	readonly count: number;
	/** Present if it counts the events or values of these columns, and not all records. */
	readonly column?: string;
}

function keyed(count: number | undefined, key: (string | undefined)[], column?: string): KeyedCount[] {
	return count ? [{ key: JSON.stringify(key), count, ...(column && { column }) }] : [];
}

/** Returns the persons, and the records of each group, site or level. */
export function groupSizes({ persons }: AnalysisResult, { groups }: PrintedCounts): KeyedCount[] {
	return [
		...keyed(persons, ["persons"]),
		...groups.flatMap(({ by, group, records }) => keyed(records, [by, group])),
	];
}

/** Returns the groups under a key that any other division of the same records by the same columns shares. */
export function listDivisions({ groups }: PrintedCounts, all: number): KeyedCount[] {
	return groups.flatMap(({ by, sources, records }) => (by ? keyed(records, [`${all} by`, sources]) : []));
}

/** Returns the groups that a table or its curves describe one by one. */
export function listOwnGroups(result: AnalysisResult, { groups }: PrintedCounts): GroupCount[] {
	const own = groups.filter(({ by }) => "by" in result && by === result.by);
	return distinctBy(own, ({ group }) => group);
}

/**
 * Whether the sizes of some groups are nearly those of one of the other divisions, and equal to those of none. Unrelated
 * columns can be as close by chance, but so is the assigned treatment to the received one.
 * @param few the number of records that count as too few
 */
export function isNearDivision(
	sizes: readonly number[],
	others: readonly (readonly number[])[],
	few: number,
): boolean {
	const sort = (counts: readonly number[]) => counts.toSorted((a, b) => a - b);
	const own = sort(sizes);
	const gaps = others
		.filter(({ length }) => length === own.length)
		.map((other) => Math.max(0, ...sort(other).map((size, at) => Math.abs(size - own[at]!))));
	const least = Math.min(...gaps);
	return least > 0 && least < few;
}

/** Whether two rows of one table divide the records by the same columns, and nearly alike. */
export function hasNearRows({ groups }: PrintedCounts, smallestCell: number): boolean {
	const rows = [...Map.groupBy(groups, ({ by }) => by).values()];
	const listSizes = (row: readonly GroupCount[]) => row.map(({ records }) => records);
	return rows.some((row) => {
		const others = rows.filter((other) => other !== row && other[0]!.sources === row[0]!.sources);
		return isNearDivision(listSizes(row), others.map(listSizes), smallestCell);
	});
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
export function shareSources(one: string, other: string): boolean {
	const [fewer, more] = [one, other].map((names) => names.split(", ")).sort((a, b) => a.length - b.length);
	return fewer!.every((name) => more!.includes(name));
}

/** Two definitions of an event or a grouping are compared, whatever the derived columns are called. */
export function nameCountSources(counts: PrintedCounts, rules: Rules): PrintedCounts {
	const { nameSources } = rules;
	const rename = <One extends { column: string }>(one: One) => ({
		...one,
		column: nameSources!([one.column]),
	});
	const { events, cells } = counts;
	return {
		...counts,
		groups: counts.groups.map((one) => ({
			...one,
			sources: nameSources!(listTermColumns(one.by ?? "", rules)),
		})),
		events: events.map(rename),
		...(cells && { cells: { ...cells, levels: cells.levels.map(rename) } }),
	};
}

/** Returns the events of each group or site. A table of columns does not know which level is the event, so it gives all. */
export function groupEvents({ groups, events: totals, cells }: PrintedCounts): KeyedCount[] {
	return [
		...groups.flatMap(({ by, group, events }) => keyed(events, [by, group], totals[0]?.column)),
		...(cells?.levels ?? []).flatMap(({ by, group, column, count }) => keyed(count, [by, group], column)),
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

/** @param causes for each cause of the event, the curves of all groups */
export function listCurveCounts(
	{ event, by, restrictedMeans }: CurveAnalysis & Pick<KaplanMeier, "restrictedMeans">,
	causes: readonly (readonly Curve[])[],
): PrintedCounts {
	return {
		groups: by === undefined ? [] : causes.flat().map((curve) => ({ ...curve, by })),
		hasFineEstimates: by !== undefined || restrictedMeans !== undefined,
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
