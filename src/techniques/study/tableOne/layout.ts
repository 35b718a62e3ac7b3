/** The public shape of a Table 1: its groups and its columns. */
import { refuseJob } from "../contract/addedKeys.ts";
import type { StudySetting, StudyTable } from "../contract/table.ts";
import { columnOf, type Grouping, groupingOf, groupsBy } from "../formula/columns.ts";

export interface NumberColumn {
	readonly name: string;
	readonly kind: "number" | "date";
	readonly bounds: readonly [number, number];
	readonly isSkewed?: true;
}

/** A category, a yes-no column, or a number with listed levels. */
export interface LevelColumn extends Grouping {
	readonly kind: "category";
	readonly usesFisher?: true;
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

interface Keys {
	readonly by?: string | undefined;
	readonly columns: readonly string[];
	readonly skewed?: readonly string[] | undefined;
	readonly fisher?: readonly string[] | undefined;
}

/** @throws AlthingError `job.invalid` for an unknown or repeated column, too many levels, or a test of the wrong kind */
export function layoutOf(spec: Keys, setting: StudySetting): Layout {
	const by = spec.by === undefined ? undefined : groupsBy(setting, spec.by);
	checkTests(spec);
	const columns = spec.columns.map((name) => describeColumn(name, spec, setting));
	const names = [...(by?.columns ?? []), ...columns.map(({ name }) => name)];
	const repeated = names.find((name, index) => names.indexOf(name) < index);
	if (repeated !== undefined)
		throw refuseJob(`Table 1 names "${repeated}" twice. Name it once, in \`by\` or in \`columns\`.`);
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

function checkTests({ by, columns, skewed = [], fisher = [] }: Keys): void {
	const stray = [...skewed, ...fisher].find((name) => !columns.includes(name));
	if (stray !== undefined)
		throw refuseJob(
			`"${stray}" is under \`${skewed.includes(stray) ? "skewed" : "fisher"}\`, but not under \`columns\`. Add it there.`,
		);
	if (fisher.length > 0 && by === undefined)
		throw refuseJob("Fisher's test compares groups. Set `by`, or remove `fisher`.");
}

function describeColumn(
	name: string,
	{ skewed, fisher }: Keys,
	setting: StudySetting,
): NumberColumn | LevelColumn {
	const column = columnOf(setting, name);
	if ("bounds" in column && column.listed === undefined) {
		if (!fisher?.includes(name)) return skewed?.includes(name) ? { ...column, isSkewed: true } : column;
		throw refuseJob(
			`Fisher's test needs a column with levels, but "${name}" is a ${column.kind}. Remove it from \`fisher\`, or, if it is numeric, list its values under the job's \`levels\`.`,
		);
	}

	if (skewed?.includes(name))
		throw refuseJob(
			`"${name}" has levels, so it has no median. Remove it from \`skewed\`, or derive a numeric column from it.`,
		);
	return { ...groupingOf(column), kind: "category", ...(fisher?.includes(name) && { usesFisher: true }) };
}
