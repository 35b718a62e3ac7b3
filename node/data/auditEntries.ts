/**
 * Audit log entries about datasets. They contain public sizes and column names, but never a dataset's
 * location or mapping.
 */

import type { FactsOf, NewEntry } from "../../src/audit/entry.ts";
import { derivationFacts, sourceColumnsOf } from "../../src/data/derivation/derivationText.ts";
import { unlistedClusters } from "../../src/data/features/clusterColumns.ts";
import { idColumnsOf } from "../../src/data/features/keyColumns.ts";
import type { DatasetSchema } from "../../src/data/schema.ts";
import { publicSizeOf } from "../../src/jobs/keys/recordCap.ts";
import { type Delivery, rangeField } from "./delivery.ts";
import { publicSizes } from "./publicSize.ts";
import { mappingOf, type RegisteredDataset } from "./registered.ts";

/** Further columns, as in image or gene data, are only counted. */
const MAX_COLUMNS = 256;

/** @param since the registration time of a dataset that predates the log */
export function dataAdded(
	dataset: RegisteredDataset,
	{ actor, since }: { readonly actor?: string | undefined; readonly since?: string },
): NewEntry {
	const { name, account = name, safeHarbor = false } = dataset;
	return {
		type: "data.added",
		actor,
		dataset: name,
		facts: { ...extentOf(dataset), account, safeHarbor, since, ...(mappingOf(dataset) && { mapped: true }) },
	};
}

/** @param grown the dataset with the delivery */
export function dataExtended(
	grown: RegisteredDataset,
	{ first, last, publicSizes: sizes, accounts, isDisjoint: disjoint }: Delivery,
	{ actor, ...how }: Pick<NewEntry, "actor"> & Pick<FactsOf<"data.extended">, "change" | "reason">,
): NewEntry {
	const delivery = {
		deliveries: { first, last },
		capacity: publicSizeOf(sizes),
		accounts: [...accounts],
		disjoint,
	};
	const { recordsAtMost } = extentOf(grown);
	return { type: "data.extended", actor, dataset: grown.name, facts: { ...how, ...delivery, recordsAtMost } };
}

/** @param description the schema used for reading, if it differs from the dataset's own */
export function dataUsed(
	dataset: RegisteredDataset,
	use: FactsOf<"data.used">["use"],
	by: Pick<NewEntry, "actor" | "job">,
	description?: DatasetSchema,
	ignoredColumns: readonly string[] = [],
): NewEntry<"data.used"> {
	return {
		type: "data.used",
		...by,
		dataset: dataset.name,
		facts: {
			use,
			...extentOf(dataset, description, ignoredColumns),
			...derivationEntry(description),
			...rangeField(dataset),
		},
	};
}

/** The fact `derivation`, if the schema has one. */
function derivationEntry(description: DatasetSchema | undefined): Pick<FactsOf<"data.used">, "derivation"> {
	const derivation = derivationFacts(description);
	return derivation.length === 0 ? {} : { derivation };
}

/** @param ignoredColumns are read too, although the schema may not use them */
function extentOf(
	dataset: RegisteredDataset,
	description = dataset.description,
	ignoredColumns: readonly string[] = [],
) {
	const { key, person, label, features } = description;
	const { trainingRows, heldOutRows } = publicSizes(dataset);
	// Names come only from the schema, because the first line of a headerless file is a record.
	const named = [
		...new Set([...idColumnsOf({ key, person }), ...unlistedClusters(dataset.description)]),
		...(sourceColumnsOf(description) ?? [
			...(label.kind === "none" ? [] : [label.column]),
			...("columns" in features ? features.columns.map(({ name }) => name) : []),
		]),
	];
	named.unshift(...ignoredColumns.filter((name) => !named.includes(name)));
	const columns = named.slice(0, MAX_COLUMNS);
	const furtherColumns = named.length - columns.length + ("count" in features ? features.count : 0);
	return {
		columns,
		...(furtherColumns > 0 ? { furtherColumns } : {}),
		recordsAtMost: trainingRows + heldOutRows,
		...(dataset.description.person === undefined ? {} : { unit: "person" as const }),
	};
}
