/**
 * Audit log entries about datasets. They contain public sizes and column names, but never a dataset's
 * location.
 */

import type { FactsOf, NewEntry } from "../../src/audit/entry.ts";
import { keyColumnsOf } from "../../src/data/features/keyColumns.ts";
import type { DatasetSchema } from "../../src/data/schema.ts";
import { publicSizes } from "./publicSize.ts";
import type { RegisteredDataset } from "./registered.ts";

/** Of wider data, such as images or genes, the rest is counted. */
const MAX_COLUMNS = 256;

/** @param since when it was added, for one that is older than the log */
export function dataAdded(
	dataset: RegisteredDataset,
	{ actor, since }: { readonly actor?: string | undefined; readonly since?: string },
): NewEntry {
	const { name, account = name, safeHarbor = false } = dataset;
	return {
		type: "data.added",
		actor,
		dataset: name,
		facts: { ...extentOf(dataset), account, safeHarbor, since },
	};
}

/** @param description by which the records are read, where it is not the data set's own */
export function dataUsed(
	dataset: RegisteredDataset,
	use: FactsOf<"data.used">["use"],
	by: Pick<NewEntry, "actor" | "job">,
	description?: DatasetSchema,
): NewEntry {
	return {
		type: "data.used",
		...by,
		dataset: dataset.name,
		facts: { use, ...extentOf(dataset, description) },
	};
}

function extentOf(dataset: RegisteredDataset, { key, label, features } = dataset.description) {
	const { trainingRows, heldOutRows } = publicSizes(dataset);
	// From the description alone: in a file without a header, the first line is a record.
	const named = [
		...keyColumnsOf({ key }),
		...(label.kind === "none" ? [] : [label.column]),
		...("columns" in features ? features.columns.map(({ name }) => name) : []),
	];
	const columns = named.slice(0, MAX_COLUMNS);
	const furtherColumns = named.length - columns.length + ("count" in features ? features.count : 0);
	return {
		columns,
		...(furtherColumns > 0 ? { furtherColumns } : {}),
		recordsAtMost: trainingRows + heldOutRows,
	};
}
