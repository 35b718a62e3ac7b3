/** Registers this organization's file for a joint training: first with the open schema, and then with the measured one. */

import { AlthingError } from "#crypto/error.ts";
import { columnsOf } from "#src/data/features/featureColumns.ts";
import type { SchemaSources } from "#src/data/fieldSources.ts";
import { withFileNames } from "#src/data/mapping/fileFormats.ts";
import { fileNamer, type Mapping } from "#src/data/mapping/keys.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { shortList } from "#src/data/shortList.ts";
import { formatOption } from "#src/shell.ts";
import type { CallContext } from "../../api/call.ts";
import type { DatasetDetail } from "../../api/data/datasets.ts";
import type { FitChoices } from "../../api/jobs/fileFit.ts";
import type { NameFileRequest } from "../../api/jobs/jointTraining.ts";
import type { NewDataset } from "../../data/declarations.ts";
import { explainSharedUnit } from "../../data/describing/personChoice.ts";
import type { NamedFile } from "../../data/describing/undescribed.ts";
import {
	accountOf,
	locationOf,
	mappingOf,
	personColumnOf,
	type RegisteredDataset,
} from "../../data/registered.ts";
import type { JointParts } from "../runs/parts.ts";

export type GivenFile = Omit<NameFileRequest, "job" | "review" | keyof FitChoices>;

export interface CheckedFile {
	readonly registration: NewDataset;
	readonly header: readonly string[];
	/** For a validation, the columns whose values must lie within the range of its model. */
	readonly modelInputs?: readonly string[];
}

/**
 * Checks that a file may be registered under a proposal's name and person column, and registers nothing.
 * @param schema its name is the dataset's
 * @throws AlthingError `budget.unit`, `data.budget_unclaimed`
 */
export async function prepareRegistration(
	{ runs, datasets, ledger }: JointParts,
	given: GivenFile,
	schema: DatasetSchema,
	mapping: Mapping,
	header: readonly string[],
): Promise<CheckedFile> {
	// The file would take that spending from the records that it belongs to, under a name that the proposer chose.
	if (ledger.unattributed.some(({ mark }) => mark === schema.name))
		throw new AlthingError(
			"data.budget_unclaimed",
			`Nothing was registered. This node was restored from a backup, and jobs read a dataset named ${schema.name} after that backup was made. You must first specify which records that dataset contained. Run \`althing budget missed\` to see the jobs and the command to use.`,
			{ dataset: schema.name },
		);

	// Until its measurement has run, a dataset's own person column may be corrected.
	const isSettled = ({ name }: RegisteredDataset) => name !== schema.name || runs.get(name)?.isMeasured;
	const ofFile = (await listRegistered(datasets)).filter((other) => {
		const { path, sheet } = restateGivenFile(other);
		return path === given.path && sheet === given.sheet && isSettled(other);
	});
	const refusal = findPersonConflict(schema.person && fileNamer(mapping)(schema.person), header, ofFile);
	if (refusal !== undefined) throw refusal;

	const mapped = { mapping: Object.keys(mapping).length === 0 ? undefined : mapping };
	return {
		registration: {
			...given,
			...mapped,
			name: schema.name,
			description: schema,
			accept: given.accept || "values",
		},
		header,
	};
}

/**
 * @returns the registration's warnings
 * @throws AlthingError `budget.unit` or `data.unlikely_values`, and the dataset is then removed
 */
export async function registerFile(
	{ datasets }: JointParts,
	{ registration, header, modelInputs = [] }: CheckedFile,
	context: CallContext,
): Promise<string[]> {
	const added = await datasets.put(registration, context).catch((error: unknown) => {
		throw explainSharedUnit(error);
	});

	// Only the registration finds that a file at another path has the same records.
	const dataset = datasets.require(registration.name);
	const sharing = (await listRegistered(datasets)).filter((other) => accountOf(other) === accountOf(dataset));
	const refusal =
		findPersonConflict(personColumnOf(dataset), header, sharing) ??
		(registration.accept === true ? undefined : findOtherRange(added, modelInputs));
	if (refusal === undefined) return added.warnings ?? [];

	await datasets.remove({ name: dataset.name }, context);
	throw refusal;
}

function findOtherRange({ summary }: DatasetDetail, inputs: readonly string[]): AlthingError | undefined {
	const names = summary!.columns
		.filter(
			({ name, kind, outside, missing }) =>
				inputs.includes(name) && kind === "number" && 2 * outside > summary!.rows - missing,
		)
		.map(({ name }) => `"${name}"`);
	if (names.length === 0) return undefined;
	return new AlthingError(
		"data.unlikely_values",
		`Most values of ${shortList(names)} are outside the model's range. Convert other units with --mapping. If the values are correct, pass --accept.`,
	);
}

/** Returns the mapping of the dataset that was last registered with this file and a mapping. */
export async function findEarlierMapping(
	{ datasets }: JointParts,
	given: GivenFile,
): Promise<Mapping | undefined> {
	const ofFile = (await listRegistered(datasets)).filter((other) => {
		const { path, sheet, mapping } = restateGivenFile(other);
		return path === given.path && sheet === given.sheet && mapping !== undefined;
	});
	const newest = ofFile.sort((one, other) => one.addedAt.localeCompare(other.addedAt)).at(-1);
	return newest && mappingOf(newest);
}

async function listRegistered(datasets: JointParts["datasets"]): Promise<RegisteredDataset[]> {
	return (await datasets.list()).flatMap(({ name }) => datasets.get(name) ?? []);
}

/**
 * The proposer names the person column, and must not get charges per visit counted as charges per patient. A schema
 * without a person needs no check here, because an account for persons refuses its charges.
 * @param person its name in the file
 * @param others the datasets that pay from the file's budget
 */
function findPersonConflict(
	person: string | undefined,
	header: readonly string[],
	others: readonly RegisteredDataset[],
): AlthingError | undefined {
	if (person === undefined) return undefined;
	const other = others.find((one) => header.some((name) => name !== person && name === personColumnOf(one)));
	if (other === undefined) return undefined;

	const column = personColumnOf(other)!;
	return new AlthingError(
		"budget.unit",
		`The file shares its budget with dataset ${other.name}, which identifies persons by column "${column}" instead of "${person}". One budget cannot combine charges for two different person identifiers. Map the proposal's person to "${column}" with --mapping, or use a proposal with ${formatOption("--person", column)}. If the registration is wrong, run \`althing data rm ${other.name}\`.`,
		{ dataset: other.name, column },
	);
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
	sources?: SchemaSources,
): Promise<void> {
	await datasets.requireUnchanged(dataset);
	const { name, capacity, safeHarbor, streamed } = dataset;
	const again = {
		name,
		description,
		sources,
		capacity,
		safeHarbor,
		stream: streamed !== undefined,
		accept: true,
	};
	await datasets.put({ ...restateGivenFile(dataset), ...again }, context);
}

/** Returns the count of each distinct cell in a dataset's first records. */
export function countFirstCells({ run }: JointParts, dataset: RegisteredDataset) {
	return run("cells", buildNamedFile(restateGivenFile(dataset), dataset.description, mappingOf(dataset)));
}

function restateGivenFile(dataset: RegisteredDataset): GivenFile {
	const location = locationOf(dataset);
	const sheet = location?.kind === "csv" ? location.format?.sheet?.name : undefined;
	return {
		...dataset.stated,
		path: dataset.path,
		sheet,
		person: dataset.isPerRow && false,
		mapping: mappingOf(dataset) as GivenFile["mapping"],
	};
}

export function buildNamedFile(
	{ path, sheet, missingValues, formats, encoding, layout }: GivenFile,
	schema: DatasetSchema,
	mapping?: Mapping,
): NamedFile {
	const columns = columnsOf(schema.features).map(({ name }) => fileNamer(mapping)(name));
	const stated = withFileNames({ missingValues, formats, encoding, layout }, mapping);
	return { path, sheet, stated, labelsFor: { schema, mapping }, given: { columns } };
}
