/** Turns the expressions under `time`, `event`, `by` and `columns` into columns, with the compiler of formulas. */
import { AlthingError, hasCode } from "#crypto/error.ts";
import { cachedView, type View } from "../contract/composition.ts";
import type { Counted } from "../contract/counts.ts";
import type { AnalysisSpec } from "../contract/kind.ts";
import type { StudyColumn, StudySetting, StudyTable } from "../contract/table.ts";
import { findColumn, groupingOf, SITE, withOtherLevel } from "../formula/columns.ts";
import { mergeLevels } from "../formula/factors.ts";
import { parseExpression } from "../formula/parse.ts";
import { type Syntax, textOf } from "../formula/syntax.ts";
import { type Variable, variableOf } from "../formula/variables.ts";
import { withMerged } from "./smallLevels.ts";

export interface ComputedColumn {
	/** Its name is the expression as the job has it. */
	readonly column: StudyColumn;
	/** The columns of the schema that it reads. */
	readonly sources: readonly string[];
	/** As in a factor. */
	readonly base: string | undefined;
	values(table: StudyTable): Float64Array;
}

type Keys = AnalysisSpec & {
	readonly time?: string;
	readonly event?: string;
	readonly by?: string;
	readonly strata?: string | readonly string[];
	readonly columns?: readonly string[];
};

/** Returns the texts with which a curve or a table names columns. Other kinds have none. */
export function listColumnTexts({ time, event, by, strata = [], columns }: Keys): string[] {
	if (time === undefined && columns === undefined) return [];
	return [...new Set([time, event, by, ...[strata].flat(), ...(columns ?? [])])].filter(
		(text) => text !== undefined && text !== SITE,
	) as string[];
}

/** @throws AlthingError `job.invalid` */
export function listComputedColumns(spec: Keys, setting: StudySetting): ComputedColumn[] {
	return listColumnTexts(spec).flatMap((text) => {
		const column = findColumn(setting, text);
		const name = column?.name ?? text;
		const groups = [spec.by, spec.strata].flat().includes(text) ? setting.merges?.get(name) : undefined;
		const variable = column
			? groups && { ...groupingOf(column), base: name, columns: [name] }
			: compile(text, setting);
		if (variable === undefined) return [];

		const { columns: sources } = variable;
		const numeric =
			"levels" in variable ? undefined : describeNumber(name, variable, text === spec.time, setting);
		if (numeric !== undefined && groups === undefined) {
			const values = (table: StudyTable) =>
				variable.values(table).map((one) => (Number.isFinite(one) ? one : Number.NaN));
			return { column: numeric, sources, base: undefined, values };
		}
		const factor = "levels" in variable ? variable : groupValues(numeric!, variable.values);
		const { levels, values, base } = groups ? mergeLevels(factor, groups) : { base: undefined, ...factor };
		return { column: { name, kind: "category", levels }, sources, base, values };
	});
}

/** Returns undefined for a text that is meant as a column's name, so that the kind can suggest the nearest one. */
function compile(text: string, setting: StudySetting): Variable | undefined {
	let node: Syntax;
	try {
		node = parseExpression(text, "expression");
	} catch (error) {
		if (hasCode(error, "job.invalid") && !text.includes("(")) return undefined;
		throw error;
	}
	if (node.kind === "name" && textOf(node) === text && !text.startsWith("`")) return undefined;

	const variable = variableOf(node, setting);
	if ("bases" in variable || "isSite" in variable)
		throw new AlthingError(
			"job.invalid",
			`${text} can be used only in a model's formula. Here, write a column, a calculation or site().`,
		);
	return variable;
}

function describeNumber(
	name: string,
	{ bounds }: { readonly bounds: readonly [number, number] },
	isTime: boolean,
	{ clampsValues }: StudySetting,
): StudyColumn {
	// A negative time is dropped.
	const [least, largest] = [isTime ? Math.max(bounds[0], 0) : bounds[0], bounds[1]];
	if (!(Number.isFinite(least) && Number.isFinite(largest) && least < largest))
		throw new AlthingError(
			"job.invalid",
			`The analysis needs finite bounds for ${name}, and they do not follow from the bounds of its columns. Define it as a derived column and state its bounds, as in derive: { value: { expression: ${JSON.stringify(`I(${name})`)}, bounds: [0, 100] } }`,
		);
	return {
		name,
		kind: "number",
		bounds: [least, largest],
		...(!clampsValues && { isUnclamped: true }),
	};
}

function groupValues(column: StudyColumn, read: ComputedColumn["values"]) {
	const grouping = groupingOf(column);
	return {
		...grouping,
		values: (table: StudyTable) => grouping.values({ ...table, values: () => read(table) }),
	};
}

export function withColumns(setting: StudySetting, computed: readonly ComputedColumn[]): StudySetting {
	if (computed.length === 0) return setting;
	const columns = new Map(
		[...setting.columns, ...computed.map(({ column }) => column)].map((one) => [one.name, one]),
	);
	return { ...setting, columns: [...columns.values()] };
}

/**
 * Returns the setting in which an analysis's result has its names: with its computed columns, and its added and merged levels.
 * @param result is absent for an analysis that was refused, or has not run
 */
export function restoreSetting(
	setting: StudySetting,
	spec: AnalysisSpec,
	result: Pick<Counted, "mergedLevels" | "otherLevels"> = {},
): StudySetting {
	const merged = withMerged(withOtherLevel(setting, result.otherLevels), result.mergedLevels);
	return withColumns(merged, listComputedColumns(spec, merged));
}

/** Returns the view in which a table also has the computed columns. */
export function viewComputed(computed: readonly ComputedColumn[], setting: StudySetting): View {
	const byName = new Map(computed.map((one) => [one.column.name, one]));
	const isNumber = (name: string) => "bounds" in findColumn(setting, name)!;

	return cachedView((table) => {
		const recorded = {
			...table,
			values: (name: string) => (isNumber(name) ? table.codes(name) : table.values(name)),
		};
		const readFrom = (source: StudyTable, read: StudyTable["values"]) => {
			const known = new Map<string, Float64Array>();
			return (name: string) => {
				const own = byName.get(name);
				if (own === undefined) return read(name);
				return known.getOrInsertComputed(name, () => own.values(source));
			};
		};
		return {
			...table,
			values: readFrom(table, (name) => table.values(name)),
			codes: readFrom(recorded, (name) => table.codes(name)),
			outside(name) {
				const own = byName.get(name);
				if (own === undefined) return table.outside(name);
				// The warning words its advice by the kind of column.
				const alike = own.sources.filter(
					(one) => one === own.base || isNumber(one) === "bounds" in own.column,
				);
				return alike.reduce((sum, one) => sum + table.outside(one), 0);
			},
		};
	});
}
