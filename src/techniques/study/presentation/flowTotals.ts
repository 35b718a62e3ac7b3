/** The totals of an analysis that a reader could subtract from another's. */

import type { CohortFlow } from "../contract/answer.ts";
import type { AnalysisSpec } from "../contract/kind.ts";
import type { Range } from "../contract/printedCounts.ts";
import { exactly, plus } from "./ranges.ts";
import { boundOnExcluded, isFewDropped, type Rules } from "./smallCells.ts";

/** The records that remain after some steps of a cohort flow. */
export interface Total {
	readonly records: number;
	/** The conditions that they meet. */
	readonly conditions: readonly string[];
	/** The same with their thresholds. */
	readonly written: readonly string[];
	/** The columns for which records have been dropped. */
	readonly columns: readonly string[];
	/** Present if the step that leads here is hidden: how many records it may leave out. */
	readonly hiddenStep?: Range | undefined;
}

export type Conditioned = Pick<Total, "conditions">;

/** Whether one set of records may contain the other. Separate subgroups may have similar sizes. */
export function areNested({ conditions: one }: Conditioned, { conditions: other }: Conditioned): boolean {
	return one.every((part) => other.includes(part)) || other.every((part) => one.includes(part));
}

/**
 * Returns the cohort, and what remains after each step.
 * @param cohort its size, or NaN if no analysis has it
 */
export function flowTotals(
	flow: CohortFlow,
	{ where = [] }: AnalysisSpec,
	{ cohort, ...rules }: Rules & { readonly cohort: number },
): Total[] {
	const unmet = [where].flat();
	let last: Total = { records: cohort, conditions: [], written: [], columns: [] };
	const totals = [last];

	for (const { steps, records } of flow.exclusions) {
		const met = unmet.splice(0, steps);
		last = {
			records: records === null ? flow.selected : last.records - records,
			conditions: [...new Set([...last.conditions, ...met.flatMap(comparedParts)])],
			written: [...last.written, ...met.flatMap(splitCondition)],
			columns: [],
			hiddenStep: records === null ? fewRecords(rules) : undefined,
		};
		totals.push(last);
	}

	for (const step of flow.dropped) {
		const bound = boundOnExcluded(step, rules);
		last = {
			...last,
			records: last.records - step.records,
			columns: [...last.columns, ...step.reasons.flatMap(({ subject }) => subject ?? [])],
			hiddenStep:
				bound || isFewDropped(step, rules) ? plus(exactly(bound ?? 0), fewRecords(rules)) : undefined,
		};
		totals.push(last);
	}
	return totals;
}

/** Splits a canonical condition at `and`. Without their thresholds, `age > 18` and `age >= 20` count as nested. */
export function comparedParts(condition: string): string[] {
	return splitCondition(condition.replace(/([<>])=? *(-?[\d.]+|"[^"]*"|'[^']*')/g, "$1"));
}

function splitCondition(condition: string): string[] {
	return condition.replace(/[()]/g, "").split(" and ");
}

export function fewRecords({ setting: { hasPersons, smallestCell } }: Rules): Range {
	return { low: 1, high: hasPersons ? Number.POSITIVE_INFINITY : smallestCell - 1 };
}
