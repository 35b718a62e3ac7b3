/**
 * The schema's key `clusters`: columns that group an organization's records, as a registry's hospitals do. Unless such a
 * column is also a listed category, only a study reads it, and only to tell which rows belong together.
 */
import { z } from "zod";
import type { FeatureColumn, Features } from "./featureColumns.ts";
import { normalizedText } from "./text.ts";

/** The most clusters that one organization can bring to a model. */
export const MAX_CLUSTERS = 5000;

export const clustersKey = z
	.array(normalizedText)
	.min(1)
	.max(8)
	.refine((names) => new Set(names).size === names.length, "a column is listed twice")
	.describe(
		"Columns that identify clusters nested within an organization, such as its hospitals. A study can use them in `(1 | hospital)`, `cluster(hospital)` and `strata(hospital)`. Their values need not be listed, and never leave the node. The same value at two organizations denotes two different clusters.",
	);

interface Schema {
	readonly features: Features;
	readonly clusters?: readonly string[] | undefined;
	readonly derivation?: { readonly from: Schema } | undefined;
}

/** Returns the cluster columns that are not among the features. */
export function unlistedClusters({ features, clusters = [] }: Schema): string[] {
	const columns = "columns" in features ? features.columns : [];
	return clusters.filter((name) => !columns.some((column) => column.name === name));
}

/**
 * Returns a schema for a study's readers, in which the {@link unlistedClusters} follow the features. It cannot be stored
 * or sent. Applying this again changes nothing.
 */
export function withClusterColumns<Given extends Schema>(schema: Given): Given {
	const { features, derivation } = schema;
	const names = unlistedClusters(derivation?.from ?? schema);
	if (names.length === 0 || !("columns" in features)) return schema;

	const added = names.map((name) => ({ name, kind: "category", values: [], isCluster: true }));
	return {
		...schema,
		features: { ...features, columns: [...features.columns, ...added] },
		...(derivation && { derivation: { ...derivation, from: withClusterColumns(derivation.from) } }),
	};
}

/** Whether {@link withClusterColumns} added the column. Its codes are those of clusterCodes.ts. */
export function isClusterColumn(column: Pick<FeatureColumn, "kind">): boolean {
	return "isCluster" in column;
}
