/** Says what the columns of a request mean. It reads this node's registration only, so that a submitter has no say. */
import { unlistedClusters } from "../../src/data/features/clusterColumns.ts";
import { withDescriptions } from "../../src/data/features/descriptions.ts";
import type { FeatureColumn } from "../../src/data/features/featureColumns.ts";
import { keyColumnsOf } from "../../src/data/features/keyColumns.ts";
import { caseless } from "../../src/data/features/text.ts";
import type { ColumnMeaning } from "../api/operations/inbox.ts";
import type { RegisteredDataset } from "../data/registered.ts";
import { namesText } from "./facts.ts";

const MAX_NAMED_VALUES = 8;

/** @param names columns of the dataset. Those that its schema takes by position are numbers without a description. */
export function columnMeanings(
	names: readonly string[],
	dataset: Pick<RegisteredDataset, "description" | "columnDescriptions">,
): ColumnMeaning[] {
	const { label, key, features } = withDescriptions(dataset.description, dataset.columnDescriptions);
	const known: ColumnMeaning[] = [
		...keyColumnsOf({ key }).map((name) => ({ name, holds: "an identifier that matches records" })),
		...unlistedClusters(dataset.description).map((name) => ({
			name,
			holds: "the label of a cluster, such as a hospital",
		})),
		...("columns" in features ? features.columns : []).map((column) => ({
			name: column.name,
			description: column.description,
			holds: holdsText(column),
		})),
	];
	if (label.kind === "class" || label.kind === "number") {
		const holds = label.kind === "class" ? valuesText(label.classes) : "a number";
		known.push({ name: label.column, description: label.description, holds });
	}

	const byName = Map.groupBy(known, ({ name }) => caseless(name));
	return names.map((name) => {
		const alike = byName.get(caseless(name)) ?? [];
		return alike.find((one) => one.name === name) ?? { holds: "a number", ...alike[0], name };
	});
}

function holdsText(column: FeatureColumn): string {
	switch (column.kind) {
		case "number":
			return column.unit === undefined ? "a number" : `a number, in ${column.unit}`;
		case "category":
			if (column.codes && (column.hashed || column.values.length === 0)) return "a code";
			if (column.hashed) return "a category";
			return `${valuesText(column.values)}${column.codes ? ", or another category" : ""}`;
		case "yes-no":
			return "yes or no";
		case "date":
			return "a date";
		case "timestamp":
			return "a date and time";
		case "text":
			return "free text";
		case "image":
			return "an image";
	}
}

function valuesText(values: readonly string[]): string {
	return `one of ${namesText(values, MAX_NAMED_VALUES)}`;
}
