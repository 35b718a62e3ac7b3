/** Decides which of an exact answer's counts are not printed. The answer itself keeps them. */

import { sumOf } from "../../../statistics/sumOf.ts";
import type { AnalysisResult, CohortFlow, CumulativeIncidence, SiteCounts } from "../contract/answer.ts";
import type { StudySetting } from "../contract/table.ts";
import { isSmall } from "../regression/smallCounts.ts";
import { countText } from "./numbers.ts";

export const HIDDEN = "*";

type DroppedStep = CohortFlow["dropped"][number];

/** The ranges that stand for counts from which another analysis's could be subtracted. An exact count has none. */
export interface Bounds {
	/** For the analyzed records, whose parts are then rounded. It is a single value if only they need hiding. */
	readonly size?: string | undefined;
	/** Likewise for all events, whose parts are then hidden. */
	readonly events?: string | undefined;
	readonly flowTexts?: FlowTexts | undefined;
}

interface FlowTexts {
	readonly cohort: string;
	readonly selected: string;
	/** These two are in the order of the flow's steps. */
	readonly exclusions: readonly (string | undefined)[];
	readonly dropped: readonly (string | undefined)[];
	/** For the result's `dropped`. */
	readonly incomplete: string | undefined;
}

export interface Rules extends Bounds {
	readonly setting: StudySetting;
	/** Noisy counts need no hiding. */
	readonly isPrivate: boolean;
	/** Whether the study has other analyses, which may print the events of all groups together. */
	readonly hasOthers?: boolean;
	/** The categories of which a Table 1 of the study hides a cell, or may do so later. */
	readonly hiddenColumns?: readonly string[];
	/** Likewise, the columns whose number of missing values it hides. */
	readonly hiddenMissing?: readonly string[];
}

export function isFew(count: number, { setting, isPrivate }: Rules): boolean {
	return !isPrivate && isSmall(count, setting.smallestCell);
}

/** Stands for the records of a few units. */
export function fewText({ setting: { smallestCell, hasPersons } }: Rules): string {
	return hasPersons ? `of <${smallestCell} persons` : `<${smallestCell}`;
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
function shownParts(total: number, parts: readonly number[], rules: Rules): (number | null)[] {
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

/** Beside other analyses, one hidden group hides all. Hiding just a second would fail if a Table 1 chose another. */
export function shownGroupEvents(
	own: Omit<SiteCounts, "dropped">,
	groups: readonly Omit<SiteCounts, "dropped">[],
	rules: Rules,
): number | null {
	const isTelling = rules.hasOthers && groups.some((one) => shownEvents(one, rules) === null);
	return isTelling ? null : shownEvents(own, rules);
}

/** Returns one group's events by cause. Beside other analyses, a cause is hidden in all groups or in none. */
export function shownCauses(
	{ causes, event }: CumulativeIncidence,
	group: number,
	rules: Rules,
): (number | null)[] {
	if (rules.events) return causes.map(() => null);
	const groups = causes[0]!.curves.map((_, at) => causesOf(causes, at, rules));
	if (!rules.hasOthers) return groups[group]!;
	// Two tables that hide different cells would fill each other's gaps.
	if (rules.hiddenColumns?.includes(event) && groups.flat().includes(null)) return causes.map(() => null);
	return groups[group]!.map((count, at) => (groups.some((one) => one[at] === null) ? null : count));
}

function causesOf(causes: CumulativeIncidence["causes"], group: number, rules: Rules): (number | null)[] {
	const own = causes.map(({ curves }) => curves[group]!);
	return shownParts(
		own[0]!.records,
		own.map(({ events }) => events),
		rules,
	);
}

export function isAtExcludedSites({ reasons }: DroppedStep): boolean {
	return reasons[0]!.cause === "excluded_site";
}

export function isFewDropped(step: DroppedStep, rules: Rules): boolean {
	return step.hasFewPersons === true || isFew(step.records, rules);
}

/**
 * A validation prints the records of its external sites. Returns their total if it must stand for the step's records
 * as a lower bound, because the rest are few, or may be a few persons'.
 */
export function boundOnExcluded(result: AnalysisResult, step: DroppedStep, rules: Rules): number | undefined {
	if (result.kind !== "validation" || !isAtExcludedSites(step)) return undefined;
	const excluded = step.records;
	const printed = sumOf(result.sites.map((one) => ("excluded" in one ? (one.performance?.records ?? 0) : 0)));
	const isTelling = rules.setting.hasPersons ? excluded > printed : isFew(excluded - printed, rules);
	return printed > 0 && isTelling ? printed : undefined;
}

/** Whether the result's `dropped` is a small cell. */
export function hasFewDropped({ dropped, flow }: AnalysisResult, rules: Rules): boolean {
	const steps = flow?.dropped.filter((step) => !isAtExcludedSites(step)) ?? [];
	return isFew(dropped, rules) || steps.some((step) => isFewDropped(step, rules));
}
