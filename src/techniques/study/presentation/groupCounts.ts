/** The counts of events, groups and sites, under keys by which those of two analyses can be matched. */

import { sumOf } from "#src/statistics/sumOf.ts";
import type { AnalysisResult, Curve, CurveAnalysis } from "../contract/answer.ts";
import type { EventTotal, PrintedCounts } from "../contract/printedCounts.ts";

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
