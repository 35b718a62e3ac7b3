/** Decides which of an exact answer's counts are not printed. The answer itself keeps them. */
import type { AnalysisResult, CohortFlow, Curve, SiteCounts } from "../contract/answer.ts";
import type { StudySetting } from "../contract/table.ts";
import { sumOf } from "../noisyCounts/estimates.ts";
import { isSmall } from "../regression/smallCounts.ts";
import { countText } from "./numbers.ts";

export const HIDDEN = "*";

interface Rules {
	readonly setting: StudySetting;
	/** Noisy counts need no hiding. */
	readonly isPrivate: boolean;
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
	const shown = parts.map((count) => (isFew(count, rules) ? null : count));
	for (const at of [...parts.keys()].sort((a, b) => parts[a]! - parts[b]!))
		if (shown[at] && isFew(total - sumOf(shown.map((count) => count ?? 0)), rules)) shown[at] = null;
	return shown;
}

/** Returns null if few records have an event, or few have none. */
export function shownEvents(
	{ records, events = 0 }: Omit<SiteCounts, "dropped">,
	rules: Rules,
): number | null {
	// A fit is known to have the smallest cell of events, so hiding only one record without an event would show it.
	const hasOneSpare = !rules.isPrivate && records === rules.setting.smallestCell + 1;
	return hasOneSpare || isFew(events, rules) || isFew(records - events, rules) ? null : events;
}

/** Returns one group's events by cause. */
export function shownCauses(
	causes: readonly { readonly curves: readonly Curve[] }[],
	group: number,
	rules: Rules,
): (number | null)[] {
	const own = causes.map(({ curves }) => curves[group]!);
	return shownParts(
		own[0]!.records,
		own.map(({ events }) => events),
		rules,
	);
}

export function isFewDropped(step: CohortFlow["dropped"][number], rules: Rules): boolean {
	return step.hasFewPersons === true || isFew(step.records, rules);
}

/**
 * A validation prints the records of its external sites. Returns their total if it must stand for the `excluded` records
 * as a lower bound, because the rest are few, or may be a few persons'.
 */
export function boundOnExcluded(result: AnalysisResult, excluded: number, rules: Rules): number | undefined {
	if (result.kind !== "validation") return undefined;
	const printed = sumOf(result.sites.map((one) => ("excluded" in one ? (one.performance?.records ?? 0) : 0)));
	const isTelling = rules.setting.hasPersons ? excluded > printed : isFew(excluded - printed, rules);
	return printed > 0 && isTelling ? printed : undefined;
}

/** Whether the result's `dropped` is a small cell. */
export function hasFewDropped({ dropped, flow }: AnalysisResult, rules: Rules): boolean {
	const steps = flow?.dropped.filter(({ reasons }) => reasons[0]!.cause !== "excluded_site") ?? [];
	return isFew(dropped, rules) || steps.some((step) => isFewDropped(step, rules));
}
