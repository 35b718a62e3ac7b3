/** Registers this organization's file for a joint training: first with the open schema, and then with the measured one. */

import { columnsOf } from "../../../src/data/features/featureColumns.ts";
import { fileNamer, type Mapping } from "../../../src/data/mapping/keys.ts";
import type { DatasetSchema } from "../../../src/data/schema.ts";
import type { CallContext } from "../../api/call.ts";
import type { NameFileRequest } from "../../api/jobs/jointTraining.ts";
import { mappingFrom, type NewDataset } from "../../data/declarations.ts";
import type { NamedFile } from "../../data/describing/undescribed.ts";
import { locationOf, mappingOf, type RegisteredDataset } from "../../data/registered.ts";
import { completedMapping, fitWarnings } from "./fileFit.ts";
import type { JointParts } from "./parts.ts";

type GivenFile = Omit<NameFileRequest, "job" | "review">;

export interface CheckedFile {
	readonly registration: NewDataset;
	readonly warnings: readonly string[];
}

/**
 * Compares a file with a schema, and registers nothing.
 * @param schema its name is the dataset's
 * @throws AlthingError `data.wrong_columns`, `data.unknown_label`, `data.bad_mapping`, or a read error
 */
export async function checkFile(
	{ run }: JointParts,
	given: GivenFile,
	schema: DatasetSchema,
	label: string,
): Promise<CheckedFile> {
	const stated = mappingFrom(given.mapping, schema);
	const file = namedFile(given, schema, stated);
	const header = await run("header", file);
	const mapping = completedMapping(schema, header, stated);

	const cells = await run("cells", { file, label: fileNamer(mapping)(label) });
	const warnings = fitWarnings(schema, label, mapping, { cells }, given);
	const mapped = { mapping: Object.keys(mapping).length === 0 ? undefined : mapping };
	return {
		registration: { ...given, ...mapped, name: schema.name, description: schema, accept: true },
		warnings,
	};
}

/** @returns the warnings of the check and of the registration */
export async function registerFile(
	{ datasets }: JointParts,
	{ registration, warnings }: CheckedFile,
	context: CallContext,
): Promise<string[]> {
	const added = await datasets.put(registration, context);
	return [...warnings, ...(added.warnings ?? [])];
}

/**
 * Registers a dataset's file again with another schema. The name keeps its budget and its split key.
 * @throws AlthingError `data.changed`
 */
export async function changeSchema(
	{ datasets }: JointParts,
	dataset: RegisteredDataset,
	description: DatasetSchema,
	context: CallContext,
): Promise<void> {
	await datasets.requireUnchanged(dataset);
	const { name, capacity, safeHarbor, streamed } = dataset;
	const again = { name, description, capacity, safeHarbor, stream: streamed !== undefined, accept: true };
	await datasets.put({ ...givenFileOf(dataset), ...again }, context);
}

/** Returns the count of each distinct cell in a dataset's first records. */
export function firstCellsOf({ run }: JointParts, dataset: RegisteredDataset) {
	return run("cells", { file: namedFile(givenFileOf(dataset), dataset.description, mappingOf(dataset)) });
}

function givenFileOf(dataset: RegisteredDataset): GivenFile {
	const location = locationOf(dataset);
	const sheet = location?.kind === "csv" ? location.format?.sheet?.name : undefined;
	return {
		...dataset.stated,
		path: dataset.path,
		sheet,
		mapping: mappingOf(dataset) as GivenFile["mapping"],
	};
}

function namedFile(
	{ path, sheet, encoding, layout }: GivenFile,
	schema: DatasetSchema,
	mapping?: Mapping,
): NamedFile {
	const columns = columnsOf(schema.features).map(({ name }) => fileNamer(mapping)(name));
	return { path, sheet, stated: { encoding, layout }, given: { columns } };
}
