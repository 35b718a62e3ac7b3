/** Decides which of an exact answer's counts the gate hides, and says how tables mark them. */

import { sumOf } from "#src/statistics/sumOf.ts";
import type { AnalysisResult, CohortFlow, SiteCounts } from "../contract/answer.ts";
import type { Rules } from "../contract/printedCounts.ts";
import { isSmall } from "../regression/smallCounts.ts";
import { countText } from "./numbers.ts";

export const HIDDEN = "*";

type DroppedStep = CohortFlow["dropped"][number];

export type { Rules };

export function isFew(count: number, { setting, isPrivate }: Rules): boolean {
	return !isPrivate && isSmall(count, setting.smallestCell);
}

/** Stands for the records of a few units. */
export function fewText({ setting: { smallestCell, hasPersons } }: Rules): string {
	return hasPersons ? `<${smallestCell} persons` : `<${smallestCell}`;
}

export function cellText(count: number | null): string {
	return count === null ? HIDDEN : countText(count);
}

/** Explains the mark, if any cell has it. */
export function hiddenNotes(rows: readonly (readonly string[])[], { setting }: Rules): string[] {
	if (!rows.flat().includes(HIDDEN)) return [];
	return [
		`${HIDDEN}: hidden, because it describes fewer than ${setting.smallestCell} records or persons, or would reveal such a value by subtraction.`,
	];
}

/** Returns null for the small parts of a printed total, and for others until the total less the shown parts is not small. */
export function shownParts(total: number, parts: readonly number[], rules: Rules): (number | null)[] {
	const isTelling = (rest: number) => isFew(rest, rules) || (rest === 0 && rules.size !== undefined);
	const shown = parts.map((count) => (isFew(count, rules) ? null : count));
	for (const at of [...parts.keys()].sort((a, b) => parts[a]! - parts[b]!))
		if (shown[at] && isTelling(total - sumOf(shown.map((count) => count ?? 0)))) shown[at] = null;
	return shown;
}

/** Returns null if few records have an event, few have none, or a range stands for the events. */
export function shownEvents(
	{ records, events = 0 }: Omit<SiteCounts, "dropped">,
	rules: Rules,
): number | null {
	if (rules.events) return null;
	// A fit is known to have the smallest cell of events, so hiding only one record without an event would show it.
	const hasOneSpare = !rules.isPrivate && records === rules.setting.smallestCell + 1;
	const isSize = rules.size !== undefined && events === records;
	return hasOneSpare || isSize || isFew(events, rules) || isFew(records - events, rules) ? null : events;
}

/** One hidden group hides all. Hiding just a second would fail if a Table 1 chose another. */
export function shownGroupEvents(
	own: Omit<SiteCounts, "dropped">,
	groups: readonly Omit<SiteCounts, "dropped">[],
	rules: Rules,
): number | null {
	const isTelling = groups.some((one) => shownEvents(one, rules) === null);
	return isTelling ? null : shownEvents(own, rules);
}

export function isAtExcludedSites({ reasons }: DroppedStep): boolean {
	return reasons[0]!.cause === "excluded_site";
}

export function isFewDropped(step: DroppedStep, rules: Rules): boolean {
	return step.hasFewPersons === true || isFew(step.records, rules);
}

/**
 * An analysis may print the records of some excluded sites. Returns their total if it must stand for the step's records
 * as a lower bound, because the rest are few, or may be a few persons'.
 */
export function boundOnExcluded(step: DroppedStep, rules: Rules): number | undefined {
	if (!isAtExcludedSites(step)) return undefined;
	const [excluded, printed] = [step.records, rules.externalRecords ?? 0];
	const isTelling = rules.setting.hasPersons ? excluded > printed : isFew(excluded - printed, rules);
	return printed > 0 && isTelling ? printed : undefined;
}

/** Whether the result's `dropped` is a small cell. */
export function hasFewDropped({ dropped, flow }: AnalysisResult, rules: Rules): boolean {
	const steps = flow?.dropped.filter((step) => !isAtExcludedSites(step)) ?? [];
	return isFew(dropped, rules) || steps.some((step) => isFewDropped(step, rules));
}
