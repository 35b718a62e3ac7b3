/** The counts of events, groups and sites, under keys by which those of two analyses can be matched. */

import { sumOf } from "#src/statistics/sumOf.ts";
import type { AnalysisResult, Curve, CurveAnalysis } from "../contract/answer.ts";
import type { EventTotal, PrintedCounts, Rules } from "../contract/printedCounts.ts";

export interface KeyedCount {
	readonly key: string;
	readonly count: number;
}

function keyed(count: number | undefined, ...key: (string | undefined)[]): KeyedCount[] {
	return count ? [{ key: JSON.stringify(key), count }] : [];
}

/** Returns the persons, and the records of each group, site or level. */
export function groupSizes({ persons }: AnalysisResult, { groups }: PrintedCounts): KeyedCount[] {
	return [
		...keyed(persons, "persons"),
		...groups.flatMap(({ by, group, records }) => keyed(records, by, group)),
	];
}

/** Returns the groups under a key that any other division of the same records by the same columns shares. */
export function listDivisions({ groups }: PrintedCounts, all: number, { nameSources }: Rules): KeyedCount[] {
	return groups.flatMap(({ by, records }) => (by ? keyed(records, `${all} by`, nameSources!([by])) : []));
}

/** Two definitions of an event are compared, whatever the derived columns are called. */
export function nameEventSources(counts: PrintedCounts, { nameSources }: Rules): PrintedCounts {
	const rename = <One extends { column: string }>(one: One) => ({
		...one,
		column: nameSources!([one.column]),
	});
	const { events, cells } = counts;
	return {
		...counts,
		events: events.map(rename),
		...(cells && { cells: { ...cells, levels: cells.levels.map(rename) } }),
	};
}

/** Returns the events of each group or site. A table of columns does not know which level is the event, so it gives all. */
export function groupEvents({ groups, events: totals, cells }: PrintedCounts): KeyedCount[] {
	return [
		...groups.flatMap(({ by, group, events }) => keyed(events, by, group, totals[0]?.column)),
		...(cells?.levels ?? []).flatMap(({ by, group, column, count }) => keyed(count, by, group, column)),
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
	{ event, by }: CurveAnalysis,
	causes: readonly (readonly Curve[])[],
): PrintedCounts {
	return {
		groups: by === undefined ? [] : causes.flat().map((curve) => ({ ...curve, by })),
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
