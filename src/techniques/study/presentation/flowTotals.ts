/** The totals of an analysis that a reader could subtract from another's. */

import { caseless, normalText } from "#src/data/features/text.ts";
import type { CohortFlow } from "../contract/answer.ts";
import type { AnalysisSpec } from "../contract/kind.ts";
import type { GroupCount, Range } from "../contract/printedCounts.ts";
import { areSameSources } from "./groupCounts.ts";
import { exactly, plus } from "./ranges.ts";
import { boundOnExcluded, isFew, isFewDropped, type Rules } from "./smallCells.ts";

/** The records that remain after some steps of a cohort flow. */
export interface Total {
	readonly records: number;
	readonly persons?: number | undefined;
	/** The conditions that they meet. */
	readonly conditions: readonly string[];
	/** Those among them that compare a column with a constant. */
	readonly limits: readonly Limit[];
	/** The earlier totals of the flow that have the records of at least the smallest cell of units more. */
	readonly wider: readonly number[];
	/** The columns for which records have been dropped. */
	readonly columns: readonly string[];
	/** Those among them that only a few units lack. */
	readonly rarelyMissing?: readonly string[] | undefined;
	/** Present if the step that leads here is hidden: how many records it may leave out. */
	readonly hiddenStep?: Range | undefined;
}

type Limit = readonly [column: string, operator: string, value: string];

/** Only a proof that two sets share no record, such as `age < 65` and `age >= 65`, exempts them from comparison. */
export function mayOverlap(one: Total, other: Total): boolean {
	return !one.limits.some((own) => other.limits.some((its) => excludes(own, its) || excludes(its, own)));
}

function excludes([column, below, high]: Limit, [other, above, low]: Limit): boolean {
	if (column !== other || below.startsWith(">") || above.startsWith("<")) return false;
	if (below === "<>") return above === "=" && isSameValue(high, low);
	if (below === "=" && above === "=") return !isSameValue(high, low);
	return Number(high) < Number(low) || (high === low && (below === "<" || above === ">"));
}

/** A condition matches a level in any case, and a numeric one with or without quotes. */
function isSameValue(...constants: string[]): boolean {
	const [one, other] = constants.map((text) => caseless(normalText(text.replace(/^['"]|['"]$/g, ""))));
	return one === other || Number(one) === Number(other);
}

export function listConditionColumns(conditions: readonly string[]): string[] {
	return conditions.map((one) => /^(?:not )?("[^"]*"|`[^`]*`|[^\s<>=!]*)/.exec(one)![1]!);
}

/** Returns the groups of another analysis that a subgroup may be, apart from a few records. */
export function listNearGroups<Group extends GroupCount>(
	part: Total,
	groups: readonly Group[],
	rules: Rules,
): Group[] {
	const columns = listConditionColumns(part.conditions);
	const sources = columns.map((name) => rules.listSources!([name]));
	const alike = groups.filter(({ by, group, sources: own }) => {
		const limits: Limit[] = [[`${rules.derivation} ${by}`, "=", group]];
		const isSameColumn = columns.includes(by!) || sources.some((one) => areSameSources(one, own));
		return isSameColumn && mayOverlap(part, { ...part, limits });
	});
	// Balanced groups have close sizes, so a subgroup that is one of them is not compared with the others.
	if (alike.some(({ records }) => records === part.records)) return [];
	return alike.filter(({ records }) => isFew(Math.abs(records - part.records), rules));
}

/** One person can have any number of records, and may keep some of them in both sets. */
export function mayDifferByFewPersons(one: Total, other: Total, { setting }: Rules): boolean {
	if (one.records === other.records || !mayOverlap(one, other)) return false;
	if (one.wider.includes(other.records) || other.wider.includes(one.records)) return false;
	return Math.abs(one.persons! - other.persons!) < setting.smallestCell;
}

/**
 * Returns the cohort, and what remains after each step.
 * @param cohort its size, or NaN if no analysis has it
 */
export function flowTotals(
	flow: CohortFlow,
	{ where = [] }: AnalysisSpec,
	{ cohort, persons, ...rules }: Rules & Pick<Total, "persons"> & { readonly cohort: number },
): Total[] {
	const unmet = [where].flat();
	let last: Total = { records: cohort, conditions: [], limits: [], wider: [], columns: [] };
	const totals = [last];

	for (const { steps, records } of flow.exclusions) {
		const met = unmet.splice(0, steps);
		last = {
			records: records === null ? flow.selected : last.records - records,
			conditions: [...last.conditions, ...met.flatMap((one) => one.replace(/[()]/g, "").split(" and "))],
			limits: [...last.limits, ...met.flatMap((one) => listLimits(one, rules))],
			wider: records ? totals.map((one) => one.records) : last.wider,
			columns: [],
			hiddenStep: records === null ? fewRecords(rules) : undefined,
		};
		totals.push(last);
	}

	for (const step of flow.dropped) {
		const bound = boundOnExcluded(step, rules);
		const isHidden = bound || isFewDropped(step, rules);
		const columns = step.reasons.flatMap(({ subject }) => subject ?? []);
		last = {
			...last,
			wider: isHidden ? last.wider : totals.map((one) => one.records),
			records: last.records - step.records,
			columns: [...last.columns, ...columns],
			rarelyMissing: [...(last.rarelyMissing ?? []), ...(isHidden ? columns : [])],
			hiddenStep: isHidden ? plus(exactly(bound ?? 0), fewRecords(rules)) : undefined,
		};
		totals.push(last);
	}
	return totals.with(-1, { ...last, persons });
}

/** Two jobs can derive different columns of the same name, so a limit names the derivation too. */
function listLimits(condition: string, { derivation }: Rules): Limit[] {
	if (/[(]| or |\bcase /.test(condition)) return [];
	return condition.split(" and ").flatMap((part): Limit[] => {
		const [, column, operator, value] = /^(\w+) (=|<>|[<>]=?) (-?[\d.]+|"[^"]*"|'[^']*')$/.exec(part) ?? [];
		return column ? [[`${derivation} ${column}`, operator!, value!]] : [];
	});
}

export function fewRecords({ setting: { hasPersons, smallestCell } }: Rules): Range {
	return { low: 1, high: hasPersons ? Number.POSITIVE_INFINITY : smallestCell - 1 };
}
