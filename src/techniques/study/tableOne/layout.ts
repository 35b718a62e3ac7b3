/** The public shape of a Table 1: its groups and its columns. */
import { AlthingError } from "../../../../crypto/error.ts";
import type { StudySetting, StudyTable } from "../contract/table.ts";
import { columnOf, type Grouping, groupingOf } from "../formula/columns.ts";

export interface NumberColumn {
	readonly name: string;
	readonly kind: "number" | "date";
	readonly bounds: readonly [number, number];
}

/** A category or a yes-no column. */
export interface LevelColumn extends Grouping {
	readonly kind: "category";
}

export interface Layout {
	readonly by: string | undefined;
	/** Without `by`, there is one group. */
	readonly groups: readonly string[];
	/** Returns the index of each row's group, or NaN. */
	groupsOf(table: StudyTable): Float64Array;
	/** In the job's order. */
	readonly columns: readonly (NumberColumn | LevelColumn)[];
	readonly numbers: readonly NumberColumn[];
	readonly categories: readonly LevelColumn[];
	readonly smallestCell: number;
}

/** @throws AlthingError `job.invalid` for an unknown or repeated column, or one with too many levels */
export function layoutOf(
	spec: { readonly by?: string | undefined; readonly columns: readonly string[] },
	setting: StudySetting,
): Layout {
	const by = spec.by === undefined ? undefined : groupingOf(columnOf(setting, spec.by));
	const columns = spec.columns.map((name): NumberColumn | LevelColumn => {
		const column = columnOf(setting, name);
		return "bounds" in column ? column : { ...groupingOf(column), kind: "category" };
	});
	const names = [by?.name, ...columns.map(({ name }) => name)];
	const repeated = names.find((name, index) => names.indexOf(name) < index);
	if (repeated !== undefined)
		throw new AlthingError(
			"job.invalid",
			`Table 1 names "${repeated}" twice. Name it once, in \`by\` or in \`columns\`.`,
		);
	return {
		by: by?.name,
		groups: by?.levels ?? ["all"],
		groupsOf: (table) => by?.values(table) ?? new Float64Array(table.rows),
		columns,
		numbers: columns.filter((column) => column.kind !== "category"),
		categories: columns.filter((column) => column.kind === "category"),
		smallestCell: setting.smallestCell,
	};
}
