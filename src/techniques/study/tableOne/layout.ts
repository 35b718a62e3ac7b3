/** The public shape of a Table 1: its groups and its columns. */
import { AlthingError } from "../../../../crypto/error.ts";
import type { StudySetting, StudyTable } from "../contract/table.ts";
import { columnOf, type Grouping, groupingOf, groupsBy } from "../formula/columns.ts";

export interface NumberColumn {
	readonly name: string;
	readonly kind: "number" | "date";
	readonly bounds: readonly [number, number];
}

/** A category, a yes-no column, or a number with listed levels. */
export interface LevelColumn extends Grouping {
	readonly kind: "category";
}

export interface Layout {
	readonly by: string | undefined;
	/** The columns of the schema that it reads, beginning with that of `by`. */
	readonly names: readonly string[];
	/** Without `by`, there is one group. */
	readonly groups: readonly string[];
	/** Returns the index of each row's group, or NaN. */
	groupsOf(table: StudyTable): Float64Array;
	/** Returns a column's numbers, or the indices of its levels. */
	valuesOf(table: StudyTable, column: string): Float64Array;
	/** In the job's order. */
	readonly columns: readonly (NumberColumn | LevelColumn)[];
	readonly numbers: readonly NumberColumn[];
	readonly categories: readonly LevelColumn[];
	readonly smallestCell: number;
	/** If the last group joins organizations: the columns in which its members could find a few values by subtraction. */
	readonly exposed?: readonly string[];
}

/** @throws AlthingError `job.invalid` for an unknown or repeated column, or one with too many levels */
export function layoutOf(
	spec: { readonly by?: string | undefined; readonly columns: readonly string[] },
	setting: StudySetting,
): Layout {
	const by = spec.by === undefined ? undefined : groupsBy(setting, spec.by);
	const columns = spec.columns.map((name): NumberColumn | LevelColumn => {
		const column = columnOf(setting, name);
		return "bounds" in column && column.listed === undefined
			? column
			: { ...groupingOf(column), kind: "category" };
	});
	const names = [...(by?.columns ?? []), ...columns.map(({ name }) => name)];
	const repeated = names.find((name, index) => names.indexOf(name) < index);
	if (repeated !== undefined)
		throw new AlthingError(
			"job.invalid",
			`Table 1 names "${repeated}" twice. Name it once, in \`by\` or in \`columns\`.`,
		);
	const categories = columns.filter((column) => column.kind === "category");
	return {
		by: by?.name,
		names,
		valuesOf: (table, name) =>
			categories.find((one) => one.name === name)?.values(table) ?? table.values(name),
		groups: by?.levels ?? ["all"],
		groupsOf: (table) => by?.values(table) ?? new Float64Array(table.rows),
		columns,
		numbers: columns.filter((column) => column.kind !== "category"),
		categories,
		smallestCell: setting.smallestCell,
	};
}
