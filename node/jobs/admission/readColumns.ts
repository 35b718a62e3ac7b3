/** The columns of this organization's dataset that a job reads. */
import type { PeerId } from "#crypto/primitives/identity.ts";
import { shownSchema } from "#src/catalog/ownSchema.ts";
import type { ResolvedSpecification } from "#src/catalog/specification.ts";
import { traitsOf } from "#src/catalog/techniques.ts";
import { sourceColumnsOf } from "#src/data/derivation/derivationText.ts";
import { unlistedClusters } from "#src/data/features/clusterColumns.ts";
import { keyColumnsOf } from "#src/data/features/keyColumns.ts";
import { caseless } from "#src/data/features/text.ts";
import type { OwnRecords } from "#src/jobs/ownRecords.ts";
import { type RegisteredDataset, trainerOf } from "../../data/registered.ts";

type Dataset = Pick<RegisteredDataset, "description" | "path">;

/**
 * Columns of this organization's file on which the job's result depends.
 * @param schema the one with which this organization reads the file
 */
export function columnsRead(
	spec: ResolvedSpecification,
	{ description, columns = [] }: Pick<OwnRecords, "description" | "columns">,
	schema = spec.data.description,
): string[] {
	const { label, key } = description;
	const traits = traitsOf(spec);
	const all = [
		...(label.kind === "none" ? [] : [label.column]),
		...columns,
		...(traits.readsClusters ? unlistedClusters(description) : []),
	];
	const used = traits.columns?.();
	const named = (schema && sourceColumnsOf(schema, used)) ?? used;
	const asked = new Set((named ?? all).map(caseless));
	const usesKey = traits.comparesKeys === true || traits.alignment !== undefined;
	// A job that joins columns across organizations also names the other organizations' columns.
	return [...(usesKey ? keyColumnsOf({ key }) : []), ...all.filter((column) => asked.has(caseless(column)))];
}

export function featureNamesOf(dataset: Dataset): string[] | undefined {
	const { features } = dataset.description;
	if (!("columns" in features) || trainerOf(dataset) !== undefined) return undefined;
	return features.columns.map(({ name }) => name);
}

/** Returns the registered columns that a job reads here, including those behind its cohort and derived columns. */
export function columnsNeeded(
	{ spec, submitter }: { readonly spec: ResolvedSpecification; readonly submitter: PeerId },
	dataset: Dataset,
	self: PeerId,
): string[] | "all" {
	const { bringsRecords, code } = traitsOf(spec);
	if (bringsRecords?.(self) === false) return [];

	const { description } = dataset;
	const columns = featureNamesOf(dataset);
	if (columns === undefined || code !== undefined) return "all";
	const schema = shownSchema(spec, { description, peer: self, submitted: submitter === self });
	return columnsRead(spec, { description, columns }, schema);
}
