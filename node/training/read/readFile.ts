/** The step "read": finds a registration of the file to reuse, or counts its cells. Nothing is charged or registered. */

import { basename } from "node:path";
import { AlthingError } from "#crypto/error.ts";
import { catalog } from "#src/data/catalog.ts";
import { readableColumns } from "#src/data/derivation/compile.ts";
import { normalText } from "#src/data/features/text.ts";
import { mappingShapeFor } from "#src/data/mapping/check.ts";
import { type DatasetSchema, datasetSchemaShape } from "#src/data/schema.ts";
import { DEFAULT_DELTA } from "#src/techniques/training/job/openTraining.ts";
import { readYaml } from "#src/yaml/read.ts";
import { type JsonObject, personChoice } from "../../api/common.ts";
import type { FileFormat } from "../../api/data/fileFormat.ts";
import { schemaFrom } from "../../data/declarations.ts";
import {
	describeRecognized,
	explainRecognized,
	type PersonChoice,
	recognizeIgnoredPerson,
	recognizePerson,
	withoutRowChoice,
	withPerson,
} from "../../data/describing/personChoice.ts";
import { UNDESCRIBED_READING, type Undescribed, undescribed } from "../../data/describing/undescribed.ts";
import { withUndescribedFile } from "../../data/measuring/fileTallies.ts";
import { choosePredictedFlag, fileLabel, findPredicted, trainedSchema } from "../cohort.ts";
import { listPersonCandidates, sketchDeclaredSchema } from "../declarations.ts";
import type { TrainOptions } from "../options.ts";
import type { Caller, FileRequest, Run } from "../run.ts";
import { confirmRows, rowWarnings } from "../warnings.ts";
import { listSchemaLosses } from "./describedLosses.ts";
import { confirmHeader, hiddenKeysWarning, inheritanceFrom, showFormat } from "./fileFormat.ts";
import { type Planned, planFile, requireFewColumns } from "./filePlan.ts";
import { requireImages } from "./imageCheck.ts";
import { describeOpening } from "./opening.ts";
import { personColumnFor, type Registration, registrationsOf, requireSamePersons } from "./registrations.ts";
import {
	type Described,
	digestOwnOptions,
	isDescribedAlike,
	isEstimatedAlike,
	type Opened,
	openIfAffordable,
} from "./reuse.ts";

/** A file without a schema, with its exact counts. */
export interface CountedFile extends Planned {
	readonly kind: "counted";
	readonly dataset: string;
	readonly fileFormats: readonly FileFormat[];
	/** The digest of the options that the schema will depend on. */
	readonly digest: string;
}

export type ReadFile =
	| CountedFile
	| {
			readonly kind: "registered";
			readonly dataset: string;
			readonly registration: Registration;
			readonly opened: Opened;
	  }
	| ({ readonly kind: "described"; readonly dataset: string } & Described);

/** @throws AlthingError `train.*`, `data.*`, `usage.invalid`, and the refusals of the charter and the policy */
export async function read(request: FileRequest, caller: Caller): Promise<{ run: Run; file: ReadFile }> {
	const { path, schema: stated, name: stem } = request.file;
	const asked = { ...caller, request, path, options: buildOptions(request), warnings: [] };
	const { datasets } = await caller.client.call("data.list", {});
	const registrations = await registrationsOf(asked, datasets);
	const { chosen, recognized, found } = await choosePerson(asked, registrations);
	const person = personColumnFor(asked.options, chosen ?? recognized, registrations);
	const run: Run = { ...asked, options: { ...asked.options, person } };
	const { options } = run;
	if (recognized !== undefined) run.warnings.push(describeRecognized(recognized));
	const { smallestCell } = await run.node.requireAllowed(options);

	const given = stated === undefined ? undefined : withPerson(stated, person ?? chosen);
	const wanted = parseSchema(given);
	if (wanted !== undefined) requireFlagsFit(wanted, options);
	const mapped = parseMapping(request.file.mapping, options, given);
	requireSamePersons(registrations, person, mapped.mapping);

	const described = given === undefined ? undefined : { description: given, ...mapped };
	const digest = digestOwnOptions(run, smallestCell);
	for (const registration of registrations) {
		const { detail } = registration;
		const isAlike = described
			? isDescribedAlike(run, registration, described)
			: await isEstimatedAlike(run, registration, digest);
		const opened = isAlike && (await openIfAffordable(run, detail.name));
		if (!opened) continue;

		run.warnings.push(...rowWarnings(detail), ...(described ? listSchemaLosses(detail) : []));
		await showFormat(run, detail.fileFormats);
		await confirmRows(run, detail);
		return { run, file: { kind: "registered", dataset: detail.name, registration, opened } };
	}

	const taken = [
		...datasets.map((set) => set.name),
		...(stem === undefined ? await listUnattributed(run) : []),
		// The members' dataset gets this name.
		...(options.name === undefined ? [] : [options.name]),
	];
	const dataset = chooseFreeName(stem ?? path, new Set(taken));
	await run.show({ kind: "reading", dataset });
	const latest = registrations[0]?.detail.name;
	if (latest !== undefined)
		run.warnings.push(
			`This run cannot reuse the schema of dataset ${latest}, so it adds the file as dataset ${dataset}. Both datasets share one budget. To use the earlier schema instead, pass --data ${latest} in place of the file.`,
		);
	if (described) return { run, file: { kind: "described", dataset, ...described } };
	const counted = await countCells(run, dataset, smallestCell, registrations, found).catch((error: unknown) =>
		explainRecognized(error, recognized),
	);
	return { run, file: { kind: "counted", dataset, digest, ...counted } };
}

/** Returns the user's choice of the person, or else the column that is named like one, and the file if it was opened. */
async function choosePerson(
	run: Run,
	registrations: readonly Registration[],
): Promise<Partial<Record<"recognized", string | undefined> & { chosen: PersonChoice; found: Undescribed }>> {
	const { schema: stated, person: flag } = run.request.file;
	const written = typeof stated === "object" ? personChoice.safeParse(stated.person).data : undefined;
	const chosen = run.options.person ?? flag ?? written;
	if (chosen !== undefined) return { chosen };
	if (registrations.some(({ schema }) => schema.person !== undefined)) return {};
	if (stated !== undefined) return { recognized: recognizeIgnoredPerson(stated) };

	const found = await openFile(run, registrations);
	const header = found.columns.map(({ name }) => name);
	return { recognized: recognizePerson(listPersonCandidates(header, run.options)), found };
}

async function openFile(run: Run, registrations: readonly Registration[]): Promise<Undescribed> {
	await requireImages(run);
	const checkHeader = (names: readonly string[]) => requireFewColumns(run.options, names);
	return undescribed(
		{ ...nameFile(run, registrations), stated: run.options, checkHeader },
		UNDESCRIBED_READING,
	);
}

function nameFile({ path, options }: Run, [latest]: readonly Registration[]) {
	const { person, sheet, headerLine } = options;
	const columns = [fileLabel(options), person].filter((column) => column !== undefined);
	const labelsFor = { schema: sketchDeclaredSchema(options) };
	const given = { columns, line: headerLine };
	return { path, sheet, person, labelsFor, given, ...inheritanceFrom(latest?.detail) };
}

function buildOptions({
	file,
	delta = DEFAULT_DELTA,
	format = "onnx",
	...wanted
}: FileRequest): TrainOptions {
	const {
		schema,
		schemaName = "that was given",
		mapping,
		mappingName = "mapping",
		person,
		name: _,
		...declared
	} = file;
	return {
		...wanted,
		...declared,
		label: normalText(findPredicted(wanted)!),
		time: wanted.time && normalText(wanted.time),
		delta,
		format,
		person: person ? normalText(person) : undefined,
		description: schema === undefined ? undefined : schemaName,
		mapping: mapping === undefined ? undefined : mappingName,
	};
}

async function countCells(
	run: Run,
	dataset: string,
	smallestCell: number,
	registrations: readonly Registration[],
	found: Undescribed | undefined,
): Promise<Planned & Pick<CountedFile, "fileFormats">> {
	const { options, request } = run;
	const named = nameFile(run, registrations);
	const opened = found ?? (await openFile(run, registrations));
	requireFewColumns(
		options,
		opened.columns.map(({ name }) => name),
	);

	const counted = await withUndescribedFile({ ...named, found: opened }, options, async (file) => {
		if (request.outline === undefined) await confirmHeader(run, file);
		const { fileFormats } = file;
		// The node's own pass over the file runs beside the tally.
		const beforeTally = (planned: Pick<Planned, "plan" | "hidden">) =>
			run.node.readAhead(dataset, describeOpening(run, { ...planned, fileFormats }).file);
		return { ...(await planFile(options, dataset, file, smallestCell, beforeTally)), fileFormats };
	});

	await showFormat(run, counted.fileFormats, counted.plan.header);
	if (counted.hidden.length > 0) run.warnings.push(hiddenKeysWarning(counted.hidden, options.person));
	return counted;
}

/** @throws AlthingError `usage.invalid`, `data.bad_mapping` */
function parseMapping(
	text: string | undefined,
	{ mapping: file = "mapping" }: TrainOptions,
	given: string | JsonObject | undefined,
): { readonly mapping?: JsonObject } {
	if (text === undefined) return {};
	if (given === undefined)
		throw new AlthingError(
			"usage.invalid",
			"--mapping requires --schema, the schema that it maps the file to.",
		);
	return {
		mapping: readYaml(text, mappingShapeFor(schemaFrom(given)), { file, code: "data.bad_mapping" }).data,
	};
}

/** Returns undefined for an invalid schema, which the node explains when it is registered. */
function parseSchema(given: string | JsonObject | undefined): DatasetSchema | undefined {
	return typeof given === "string"
		? catalog.get(given)?.description
		: datasetSchemaShape.safeParse(withoutRowChoice(given)).data;
}

/** @throws AlthingError `train.no_column`, or as {@link trainedSchema} */
function requireFlagsFit(schema: DatasetSchema, options: TrainOptions): void {
	const label = fileLabel(options);
	if (label !== undefined && !readableColumns(schema).some(({ name }) => name === normalText(label)))
		throw new AlthingError(
			"train.no_column",
			`The schema ${options.description} has no label or feature "${label}". Name one with ${choosePredictedFlag(options)}.`,
			{ label },
		);
	trainedSchema(schema, options);
}

/** Only a person may choose one of these names, because a file that is added under it takes the spending of missed jobs. */
async function listUnattributed({ client }: Run): Promise<string[]> {
	const { accounts } = await client.call("budget.tree", {});
	return accounts.flatMap(({ unattributed = [] }) => unattributed);
}

/** Returns an unused dataset name derived from the file name. */
function chooseFreeName(path: string, taken: ReadonlySet<string>): string {
	const plain = basename(path)
		.replace(/(?:\.[a-z]+)+$/i, "")
		.toLowerCase()
		.replace(/[^a-z0-9]+/g, "-")
		.replace(/^-+|-+$/g, "")
		.slice(0, 50);
	const base = plain === "" ? "records" : plain;
	for (let number = 1; ; number++) {
		const name = number === 1 ? base : `${base}-${number}`;
		if (!taken.has(name)) return name;
	}
}
