/**
 * Derives column names and their order from a schema, for files without a header and for prediction inputs.
 */

import { unlistedClusters } from "./features/clusterColumns.ts";
import { idColumnsOf } from "./features/keyColumns.ts";
import { normalText } from "./features/text.ts";
import type { DatasetSchema } from "./schema.ts";

/**
 * Returns the name of a column in a headerless file, following R's convention.
 * @param place zero-based index
 */
export function positionalName(place: number): string {
	return `V${place + 1}`;
}

/** The columns that a schema reads by name: its features, its label, its key, its person and its clusters. */
export function columnsNamed({ features, label, key, person, clusters = [] }: DatasetSchema): string[] {
	const names = [
		...("columns" in features ? features.columns.map(({ name }) => name) : []),
		...(label.kind === "none" ? [] : [label.column]),
		...idColumnsOf({ key, person }),
	].map(normalText);
	return [...names, ...clusters.filter((name) => !names.includes(name))];
}

export function isPositionalName(name: string): boolean {
	return /^V\d+$/.test(name);
}

function isPositional(description: DatasetSchema): boolean {
	const names = columnsNamed(description);
	return names.length > 0 && names.every(isPositionalName);
}

/** Whether a schema was written for files without a header: it has `columnOrder`, or names such as `V3`. */
export function statesOrder(description: DatasetSchema): boolean {
	return description.columnOrder !== undefined || isPositional(description);
}

/**
 * Returns the column order of a headerless file: `columnOrder`, or else the schema's features followed by the
 * label. Returns undefined for a schema that only counts its features or has a key or person, because
 * these columns and labels come first as often as last.
 */
function columnOrderOf(description: DatasetSchema): readonly string[] | undefined {
	const { columnOrder, features } = description;
	if (columnOrder !== undefined) return columnOrder;
	const isImplied =
		"columns" in features &&
		idColumnsOf(description).length === 0 &&
		unlistedClusters(description).length === 0 &&
		!isPositional(description);
	return isImplied ? columnsNamed(description) : undefined;
}

/** Names for a headerless file of `count` columns, with or without the ignored ones; undefined if none fit. */
export function headerlessNames(description: DatasetSchema, count: number): readonly string[] | undefined {
	const order = columnOrderOf(description);
	const read = new Set(columnsNamed(description));
	if (order !== undefined)
		return [order, order.filter((name) => read.has(name))].find(({ length }) => length === count);
	if (read.size > 0 && !isPositional(description)) return undefined;
	return Array.from({ length: count }, (_, place) => positionalName(place));
}

/** Returns the schema for prediction inputs, in which the label, key, person and cluster columns are optional and ignored. */
export function unlabelled(description: DatasetSchema): DatasetSchema {
	const { label, key, person, ignore = [], derivation: _, clusters: _clusters, ...described } = description;
	const others = [...(label.kind === "none" ? [] : [label.column]), ...idColumnsOf({ key, person })];
	const columnOrder = columnOrderOf(description)?.slice();
	return {
		...described,
		...(columnOrder && { columnOrder }),
		label: { kind: "none" },
		ignore: [...new Set([...ignore, ...others, ...unlistedClusters(description)])],
	};
}
