/**
 * The groups that an evaluation compares. As in queries, they are defined by one column and its public
 * categories or bin edges.
 */

import { AlthingError } from "#crypto/error.ts";
import type { Dataset, Floats } from "../../data/dataset.ts";
import { columnsOf } from "../../data/features/featureColumns.ts";
import type { DatasetSchema } from "../../data/schema.ts";
import { labelNamesOf } from "../../data/schema.ts";
import { formatOption } from "../../shell.ts";
import { cellOf, listedValues, outerCodes, type QueryRecords } from "../queries/records.ts";
import { cellCount, type Dimension, dimensionSchema } from "../queries/spec.ts";

export const MAX_GROUPS = 64;

export const groupsSchema = dimensionSchema.refine(
	(by) => cellCount(by) <= MAX_GROUPS,
	`at most ${MAX_GROUPS} groups are compared`,
);

/** A dataset's public schema and the names of its feature columns. */
export interface DescribedColumns {
	readonly description: DatasetSchema;
	readonly columns: readonly string[];
}

type Codes = Pick<Dataset<Floats>, "features" | "labels" | "rows">;
const NO_RECORDS: Codes = { features: new Float64Array(), labels: new Float64Array(), rows: 0 };

function queried(
	{ description: { label, features }, columns }: DescribedColumns,
	codes: Codes,
): QueryRecords {
	const labelNames = labelNamesOf(label);
	// A survival label is a signed time, and groups of it would not mean what they say.
	const grouped = label.kind === "survival" ? ({ kind: "none" } as const) : label;
	return { dataset: { ...codes, columns, labelNames }, label: grouped, features: columnsOf(features) };
}

/**
 * Returns each record's group, or -1 for none.
 * @throws AlthingError `query.*`, which depends only on the columns
 */
export function groupsOf(by: Dimension, set: DescribedColumns, codes: Codes): Int32Array {
	const group = groupReader(by, set, codes);
	return Int32Array.from({ length: codes.rows }, (_, row) => group(row));
}

/** As {@link groupsOf}, for one row at a time. */
export function groupReader(by: Dimension, set: DescribedColumns, codes: Codes): (row: number) => number {
	return cellOf(queried(set, codes), by);
}

/** Returns codes in the last and the first group. @throws AlthingError as {@link groupsOf} */
export function outerGroupCodes(by: Dimension, set: DescribedColumns): number[] {
	return outerCodes(queried(set, NO_RECORDS), by);
}

/**
 * Validates groups against a dataset's columns, without reading records.
 * @param by a column name selects all values of its public list
 * @throws AlthingError `evaluation.bad_groups`, `query.unknown_column` and the like
 */
export function checkedGroups(by: Dimension | string, set: DescribedColumns): Dimension {
	if (typeof by !== "string") {
		groupsOf(by, set, NO_RECORDS);
		return by;
	}
	const listed = groupsSchema.safeParse({
		column: by,
		categories: listedValues(queried(set, NO_RECORDS), by),
	});
	if (listed.success) return listed.data;

	const written = /^"|[=:]/.test(by) ? `"${by.replaceAll('"', '""')}"` : by;
	throw new AlthingError(
		"evaluation.bad_groups",
		`Column "${by}" has no public list of 2 to ${MAX_GROUPS} values. Name the groups: ${formatOption("--by", `${written}:edge,edge,...`)} or ${formatOption("--by", `${written}=value,value,...`)}`,
		{ column: by },
	);
}

export function groupNames(by: Dimension | undefined): string[] {
	if (by === undefined) return [];
	if ("categories" in by) return by.categories.map((category) => `${by.column} = ${category}`);
	return by.edges.slice(1).map((edge, below) => `${by.column} ${by.edges[below]} to ${edge}`);
}
