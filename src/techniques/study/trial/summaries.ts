/** Describes an exact job that is not a study, such as a training or an MPC program, in the trial's terms. */
import { quotedName, quotedText } from "#src/data/expressions/syntax.ts";
import { caseless } from "#src/data/features/text.ts";
import type { RowCondition } from "#src/jobs/traits.ts";
import type { Summed } from "../contract/summed.ts";
import type { StudySetting } from "../contract/table.ts";
import { columnOf, findColumn, formsGroups, groupsBy } from "../formula/columns.ts";
import { summedColumn } from "../summedSets.ts";
import type { Summary } from "./question.ts";

/**
 * Returns the columns that a job reads, and a set for each. A model or a grouped statistic also reveals a derived
 * number's sum in each level of the other columns, so those are sets too.
 */
export function listSummarySets(job: Summary, setting: StudySetting): { columns: string[]; sets: Summed[] } {
	const read =
		job.columns?.flatMap((name) => findColumn(setting, name) ?? []) ??
		setting.columns.filter((column) => !("isCluster" in column));
	// A job that reads no column, such as a PSI, still counts the rows of its cohort.
	if (read.length === 0) return { columns: [], sets: [{ columns: [], quantities: [] }] };

	const derived = new Set(job.description.derivation?.columns.map(({ name }) => name));
	const factors = read.filter((column) => column.kind !== "number" && formsGroups(column));
	const grouped = read
		.filter(({ name, kind }) => derived.has(name) && kind === "number")
		.flatMap((column) => factors.map(({ name }) => summedColumn(column, groupsBy(setting, name))));
	const columns = read.map(({ name }) => name);
	const summaries = read.map((column) => summedColumn(column));
	// A program gives totals over the rows that have all of its columns.
	const quantities = summaries.flatMap((one) => one.quantities);
	const inputs = summaries.flatMap((one) => one.inputs!);
	const complete: Summed[] = job.columns ? [{ columns, quantities, inputs, gives: "means" }] : [];
	return { columns, sets: [...summaries, ...grouped, ...complete] };
}

/** Writes a condition of an MPC program in SQL. Returns none for a dimension that SQL cannot state. */
export function writeCondition(condition: RowCondition, setting: StudySetting): string | [] {
	const isDimension = "edges" in condition || "categories" in condition;
	if (isDimension && !/number|category/.test(findColumn(setting, condition.column)?.kind ?? "")) return [];

	const { name, kind } = columnOf(setting, condition.column);
	const column = quotedName(name);
	const quote = (value: string | number) => (kind === "category" ? quotedText(String(value)) : value);
	if ("categories" in condition) return `${column} in (${condition.categories.map(quote).join(", ")})`;
	if ("edges" in condition) return `${column} between ${condition.edges[0]} and ${condition.edges.at(-1)}`;
	if ("between" in condition) return `${column} between ${condition.between.join(" and ")}`;

	if (kind === "yes-no") return caseless(String(condition.equals)) === "yes" ? column : `not ${column}`;
	return `${column} = ${quote(condition.equals)}`;
}
