/** The totals of an analysis that a reader could subtract from another's. */

import { sumOf } from "../../../statistics/sumOf.ts";
import type { AnalysisResult, CohortFlow, TableOne, TableOneRow } from "../contract/answer.ts";
import type { AnalysisSpec } from "../contract/kind.ts";
import { exactly, minus, plus, type Range } from "./ranges.ts";
import { boundOnExcluded, isFewDropped, type Rules } from "./smallCells.ts";

/** The records that remain after some steps of a cohort flow. */
export interface Total {
	readonly records: number;
	/** The conditions that they meet. */
	readonly conditions: ReadonlySet<string>;
	/** The columns for which records have been dropped. */
	readonly columns: readonly string[];
	/** Present if the step that leads here is hidden: how many records it may leave out. */
	readonly hiddenStep?: Range | undefined;
}

/** Whether one set of records may contain the other. Separate subgroups may have similar sizes. */
export function areNested({ conditions: one }: Total, { conditions: other }: Total): boolean {
	return one.isSubsetOf(other) || other.isSubsetOf(one);
}

/**
 * Returns the cohort, and what remains after each step.
 * @param cohort its size, or NaN if no analysis has it
 */
export function flowTotals(
	result: AnalysisResult,
	flow: CohortFlow,
	{ where = [] }: AnalysisSpec,
	{ cohort, ...rules }: Rules & { readonly cohort: number },
): Total[] {
	const unmet = [where].flat().map(comparedParts);
	let last: Total = { records: cohort, conditions: new Set(), columns: [] };
	const totals = [last];

	for (const { steps, records } of flow.exclusions) {
		last = {
			records: records === null ? flow.selected : last.records - records,
			conditions: new Set([...last.conditions, ...unmet.splice(0, steps).flat()]),
			columns: [],
			hiddenStep: records === null ? fewRecords(rules) : undefined,
		};
		totals.push(last);
	}

	for (const step of flow.dropped) {
		const bound = boundOnExcluded(result, step, rules);
		last = {
			records: last.records - step.records,
			conditions: last.conditions,
			columns: [...last.columns, ...step.reasons.flatMap(({ subject }) => subject ?? [])],
			hiddenStep:
				bound || isFewDropped(step, rules) ? plus(exactly(bound ?? 0), fewRecords(rules)) : undefined,
		};
		totals.push(last);
	}
	return totals;
}

/** Splits a canonical condition at `and`. Without their thresholds, `age > 18` and `age >= 20` count as nested. */
function comparedParts(condition: string): string[] {
	return condition
		.replace(/([<>])=? *(-?[\d.]+|"[^"]*"|'[^']*')/g, "$1")
		.replace(/[()]/g, "")
		.split(" and ");
}

function fewRecords({ setting: { hasPersons, smallestCell } }: Rules): Range {
	return { low: 1, high: hasPersons ? Number.POSITIVE_INFINITY : smallestCell - 1 };
}

/** Returns, for each column, what a Table 1 shows of the number of records that have a value. */
export function presentValues({ records, rows }: TableOne, rules: Rules): { column: string; range: Range }[] {
	return rows.flatMap((row) => {
		if (row.kind === "withheld") return [];
		const { column, overall, groups } = row;
		const missing = (overall.missing === null && groups.length > 0 ? groups : [overall]).map((one) => {
			if (one.missing !== null) return exactly(one.missing);
			return one.hasFewMissing ? fewRecords(rules) : { low: 0, high: Number.POSITIVE_INFINITY };
		});
		return { column, range: missing.reduce(minus, exactly(records)) };
	});
}

export interface EventTotal {
	readonly column: string;
	/** Present in a Table 1. */
	readonly level?: string;
	readonly count: number;
}

/** Returns the events of all groups together, by cause. Any level in a Table 1 may be another analysis's event. */
export function eventTotals(result: AnalysisResult): EventTotal[] {
	if (result.kind === "table_one")
		return [
			...result.rows.flatMap(levelTotals),
			...result.groups.map(({ group, records }) => ({ column: result.by!, level: group, count: records })),
		];
	if ("event" in result)
		return ("causes" in result ? result.causes : [result]).map(({ curves }) => ({
			column: firstName(result.event),
			count: sumOf(curves.map(({ events }) => events)),
		}));
	if (!("events" in result) || result.events === undefined) return [];

	const response = result.formula.split("~")[0]!.replace(/\bc\(.*\)/, "");
	return [{ column: firstName(response.split(",").at(-1)!), count: result.events }];
}

function levelTotals(row: TableOneRow): EventTotal[] {
	if (row.kind !== "category") return [];
	return row.overall.levels.flatMap(({ level, count, withMissing }) => {
		const shown = withMissing?.count ?? count;
		return shown === null ? [] : { column: row.column, level, count: shown };
	});
}

/** Returns the column of an event such as `status == 2`. */
function firstName(event: string): string {
	const [, quoted, plain] = /`([^`]+)`|([\p{L}\p{N}_.]+)(?![\p{L}\p{N}_.(])/u.exec(event) ?? [];
	return quoted ?? plain ?? event;
}
