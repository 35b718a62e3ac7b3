/** The key `standardize`: the scenarios under which a fit's predictions are averaged, and a table's rows under each. */

import { z } from "zod";
import { refuseJob } from "../contract/addedKeys.ts";
import type { Standardized } from "../contract/contrasts.ts";
import type { Expression } from "../contract/modelTerms.ts";
import type { StudyColumn, StudySetting, StudyTable } from "../contract/table.ts";
import { columnOf, formsGroups, groupingOf, refuseUnknown } from "../formula/columns.ts";
import { levelIndex } from "../formula/numbers.ts";
import { parseFormula } from "../formula/parse.ts";
import type { Design } from "../formula/types.ts";
import { columnsIn } from "../formula/variables.ts";

const MAX_SCENARIOS = 20;

const name = z.string().min(1).max(256);

export const standardizeKey = z
	.union([
		name,
		z
			.array(z.record(name, z.union([name, z.number(), z.boolean()])))
			.min(1)
			.max(MAX_SCENARIOS),
	])
	.describe(
		"Reports standardized (marginal) predictions: the mean prediction with a column set to the same value in all records, and the differences and ratios between such means. Name a column to compare its levels with the reference level, or list scenarios such as `[{ arm: control, age: 60 }, { arm: treated, age: 60 }]` to compare them with the first. A Cox model also needs `times`. Only in an exact study.",
	);

export interface Standardizing {
	readonly standardize?: z.infer<typeof standardizeKey> | undefined;
}

export type Scenario = Standardized["scenarios"][number] & {
	/** The values as a table holds them, by column. */
	readonly codes: ReadonlyMap<string, number>;
};

/**
 * @param design decides which levels of a named column have a scenario, and which one comes first
 * @throws AlthingError `job.invalid`
 */
export function listScenarios(
	stated: NonNullable<Standardizing["standardize"]>,
	design: Design,
	setting: StudySetting,
): Scenario[] {
	const written = typeof stated === "string" ? listLevels(columnOf(setting, stated), design) : stated;
	const scenarios = written.map((values) => readScenario(values, design, setting));
	const repeated = scenarios.find(({ group }, at) => scenarios.findIndex((one) => one.group === group) < at);
	if (repeated === undefined) return scenarios;
	throw refuseJob(`\`standardize\` lists the scenario ${repeated.group} twice. Remove one.`);
}

function listLevels(column: StudyColumn, { factors }: Design): Record<string, string>[] {
	const all = formsGroups(column) ? groupingOf(column).levels : [];
	if (all.length === 0 || all.length > MAX_SCENARIOS)
		throw refuseJob(
			`"${column.name}" has too many levels to compare them all: the limit is ${MAX_SCENARIOS}. List the values to compare instead, as in \`standardize: [{ ${column.name}: A }, { ${column.name}: B }]\`.`,
		);
	const levels = factors.find((factor) => factor.column?.name === column.name)?.levels ?? all;
	return levels.map((level) => ({ [column.name]: level }));
}

function readScenario(
	written: Readonly<Record<string, string | number | boolean>>,
	design: Design,
	setting: StudySetting,
): Scenario {
	// Signing sorts the keys of a mapping, so the order of the columns must not depend on theirs.
	const set = Object.entries(written)
		.map(([column, value]) => readValue(columnOf(setting, column), value))
		.sort((one, other) => design.columns.indexOf(one.column) - design.columns.indexOf(other.column));
	const codes = new Map(set.map(({ column, code }) => [column, code]));
	if (codes.size < set.length) throw refuseJob("A scenario of `standardize` names a column twice. Keep one.");
	checkColumns([...codes.keys()], design, setting);
	return {
		group: set.map(({ column, value }) => `${column}=${value}`).join(", ") || "observed",
		values: set.map(({ column, value }) => ({ column, value })),
		codes,
	};
}

function readValue(column: StudyColumn, written: string | number | boolean) {
	const { name } = column;
	if (column.kind === "date")
		throw refuseJob(
			`\`standardize\` cannot set the date "${name}". Derive a number from it, and use that as the term.`,
		);
	if ("bounds" in column) {
		const [least, largest] = column.bounds;
		const value = String(written).trim() === "" ? Number.NaN : Number(written);
		if (value >= least && value <= largest) return { column: name, value, code: value };
		throw refuseJob(
			`\`standardize\` must set "${name}" to a number within its bounds, ${least} to ${largest}.`,
		);
	}

	const levels = column.kind === "category" ? column.levels : groupingOf(column).levels;
	const text = String(written);
	const code = levels.includes(text) ? levels.indexOf(text) : levelIndex(column, levels, text);
	if (code < 0) throw refuseUnknown(`"${name}" has no level "${text}".`, text, levels);
	return { column: name, value: levels[code]!, code };
}

/**
 * A calculation such as I(x == y) would select other records for each value that a scenario gives y, and the guards have
 * seen only the observed ones. So a calculation's columns are set together, which makes it a public constant.
 */
function checkColumns(set: readonly string[], design: Design, setting: StudySetting): void {
	const calculations = [...design.terms, ...(design.offset ? [design.offset] : [])].flatMap(
		({ name, expression }) => splitProduct(expression).map((part) => ({ name, columns: listColumns(part) })),
	);
	const fixed = [...columnsIn(parseFormula(design.formula).response, setting), ...design.strataColumns];
	for (const column of set) {
		const reading = calculations.filter(({ columns }) => columns.includes(column));
		if (reading.length === 0 || fixed.includes(column) || column === design.weights?.name)
			throw refuseJob(
				`\`standardize\` can set only the columns of the formula's terms and offset, and none of its outcome, strata or weights. Make "${column}" a term, or leave it out.`,
			);

		const mixed = reading.find(({ columns }) => columns.some((one) => !set.includes(one)));
		if (mixed !== undefined)
			throw refuseJob(
				`${mixed.name} combines "${column}" with another column, so a scenario of \`standardize\` must set all of ${[...new Set(mixed.columns)].join(", ")}, or none.`,
			);
	}
}

function splitProduct(expression: Expression): Expression[] {
	const isProduct = typeof expression === "object" && "call" in expression && expression.call === "*";
	return isProduct ? expression.of.flatMap(splitProduct) : [expression];
}

function listColumns(part: unknown): string[] {
	if (typeof part !== "object" || part === null) return [];
	return "column" in part ? [part.column as string] : Object.values(part).flatMap(listColumns);
}

export function applyScenario(table: StudyTable, { codes }: Scenario): StudyTable {
	const fill = (column: string) =>
		codes.has(column) ? new Float64Array(table.rows).fill(codes.get(column)!) : undefined;
	return {
		...table,
		values: (column) => fill(column) ?? table.values(column),
		codes: (column) => fill(column) ?? table.codes(column),
	};
}
