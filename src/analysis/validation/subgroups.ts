/** The subgroups of a validation. */
import { AlthingError } from "#crypto/error.ts";
import { ANY_NUMBER, isMissingWord, type ReadColumn } from "../../data/features/cellCodes.ts";
import type { FeatureColumn } from "../../data/features/featureColumns.ts";
import { caseless, normalText } from "../../data/features/text.ts";
import {
	checkedGroups,
	type DescribedColumns,
	groupNames,
	groupsOf,
	MAX_GROUPS,
} from "../../techniques/evaluation/groups.ts";
import type { Dimension } from "../../techniques/queries/spec.ts";

export interface Subgroups {
	readonly column: ReadColumn;
	/** Whether the model's schema lacks the column, so that it must be read in addition. */
	readonly isExtra: boolean;
	/** Returns each row's group, or -1 for none. @throws AlthingError `evaluation.bad_groups` */
	assign(codes: Float64Array): Int32Array;
	/** Returns the groups in the order in which they are shown. Call it after all rows are assigned. */
	list(): { readonly group: number; readonly name: string }[];
}

/**
 * @param known the columns of the model's schema
 * @param allowsExtra whether any other column of the source may be named
 * @throws AlthingError `evaluation.bad_groups`, `query.*`
 */
export function findSubgroups(
	by: Dimension | string,
	known: readonly FeatureColumn[],
	allowsExtra: boolean,
): Subgroups {
	const name = normalText(typeof by === "string" ? by : by.column);
	const found =
		known.find((one) => one.name === name) ?? known.find((one) => caseless(one.name) === caseless(name));
	if (found !== undefined)
		return listGroups(typeof by === "string" ? found.name : { ...by, column: found.name }, found, false);
	if (!allowsExtra)
		throw new AlthingError(
			"query.unknown_column",
			`The model's schema has no column "${name}". Choose a feature, the label or a derived column.`,
			{ column: name },
		);

	if (typeof by === "string") return collectGroups(name);
	const column: FeatureColumn =
		"edges" in by ? { ...ANY_NUMBER, name } : { name, kind: "category", values: by.categories.map(String) };
	return listGroups({ ...by, column: name }, column, true);
}

function listGroups(by: Dimension | string, column: FeatureColumn, isExtra: boolean): Subgroups {
	const set: DescribedColumns = {
		description: { name: "groups", label: { kind: "none" }, features: { scale: "unit", columns: [column] } },
		columns: [column.name],
	};
	const dimension = checkedGroups(by, set);
	return {
		column,
		isExtra,
		assign: (codes) => groupsOf(dimension, set, { features: codes, labels: codes, rows: codes.length }),
		list: () => groupNames(dimension).map((name, group) => ({ group, name })),
	};
}

/** Reads the column as text, and makes a group of each value that occurs. */
function collectGroups(name: string): Subgroups {
	const groups = new Map<string, number>();
	const cellCode = (cell: string) => {
		if (isMissingWord(cell) && caseless(cell) !== "none") return Number.NaN;
		if (!groups.has(cell) && groups.size <= MAX_GROUPS) groups.set(cell, groups.size);
		return groups.get(cell) ?? Number.NaN;
	};
	const collator = new Intl.Collator("en", { numeric: true });
	return {
		column: { name, kind: "text", width: 1, cellCode } as ReadColumn,
		isExtra: true,
		assign(codes) {
			if (groups.size <= MAX_GROUPS) return Int32Array.from(codes, (code) => (code >= 0 ? code : -1));
			throw new AlthingError(
				"evaluation.bad_groups",
				`Column "${name}" has more than ${MAX_GROUPS} values. Name the groups, with --by COLUMN:edge,edge,... or --by COLUMN=value,value,...`,
				{ column: name },
			);
		},
		list: () =>
			[...groups]
				.sort(([one], [other]) => collator.compare(one, other))
				.map(([value, group]) => ({ group, name: `${name} = ${value}` })),
	};
}
