/** Finds or registers the dataset of a training on a file, and has the node check the run before any charge. */

import { basename } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { AlthingError, hasCode } from "../../../crypto/error.ts";
import { catalog } from "../../../src/data/catalog.ts";
import { readableColumns } from "../../../src/data/derivation/compile.ts";
import { normalText } from "../../../src/data/features/text.ts";
import { sharedSchema } from "../../../src/data/formats/statedFormats.ts";
import { mappingShapeFor } from "../../../src/data/mapping/check.ts";
import { ignoredBy, mappingShape } from "../../../src/data/mapping/keys.ts";
import { type DatasetSchema, datasetSchemaShape } from "../../../src/data/schema.ts";
import { readYaml } from "../../../src/yaml/read.ts";
import type { JsonObject } from "../../api/common.ts";
import type { Dataset } from "../../api/data/datasets.ts";
import type { TrainStartRequest } from "../../api/jobs/trainings.ts";
import { schemaFrom } from "../../data/declarations.ts";
import { addDataset } from "../../rpc/addDataset.ts";
import type { ParamsOf } from "../../rpc/methods/index.ts";
import { fileLabel, omittedLabelWarnings, reusedSchema, trainedSchema } from "../cohort.ts";
import type { TrainOptions } from "../options.ts";
import { sharesOf } from "../shares.ts";
import { checkRequest } from "../train/trainingJob.ts";
import { withPerson } from "./schemaPerson.ts";

/** What a caller states about a file, beyond the options that shape its training. */
export type Stated = Pick<
	NonNullable<TrainStartRequest["file"]>,
	"name" | "schema" | "mapping" | "statement"
>;

import { countQuery } from "../measure/countQuery.ts";
import { describedLosses } from "../propose/losses.ts";
import { addMeasured } from "../propose/measuredDataset.ts";
import { check, confirmRows, isBySize, type Prepared, type Run, rowWarnings } from "../run.ts";
import { showFormat } from "./fileFormat.ts";
import { requireImages } from "./imageCheck.ts";
import {
	fitsFlags,
	formatOptionsOf,
	hasFormats,
	measuredClassWarnings,
	personColumnFor,
	registrationsOf,
	requireSamePersons,
	reuseWarnings,
} from "./reuse.ts";

/**
 * Returns the dataset to train on, reusing the file's registration if one matches. The purpose and legal basis are
 * logged before the first use of its records.
 */
export async function prepare(asked: Run, stated: Stated): Promise<Prepared> {
	const { client, show } = asked;
	const { statement } = stated;
	const { datasets } = await client.call("data.list", {});
	const stateGrounds = async (dataset: string) => {
		if (statement !== undefined) await client.call("processing.state", { dataset, statement });
		if (!datasets.some(({ name }) => name === dataset)) await show({ kind: "grounds", dataset });
	};
	const registrations = await registrationsOf(asked, datasets);
	const options = {
		...asked.options,
		person: personColumnFor(asked.options, parsed(stated.schema), registrations),
	};
	const run = { ...asked, options };
	const given = stated.schema === undefined ? undefined : withPerson(stated.schema, options.person);
	const wanted = parsed(given);
	if (wanted !== undefined) requireFlagsFit(wanted, options);
	const mapped = mappingFor(stated.mapping, options, given);
	for (const { detail, schema } of registrations) {
		if (mapped.mapping !== undefined && !isDeepStrictEqual(detail.mapping, mapped.mapping)) continue;
		// The flags may name columns that only the mapping lists.
		const omitted = ignoredBy(mappingShape.parse(detail.mapping ?? {}));
		const ofFile =
			omitted.length === 0 ? schema : { ...schema, ignore: [...(schema.ignore ?? []), ...omitted] };
		const fits =
			given === undefined
				? fitsFlags(ofFile, options)
				: isDeepStrictEqual(schema, wanted && sharedSchema(wanted));
		if (!fits || !hasFormats(detail, ofFile, options)) continue;
		run.warnings.push(
			...reuseWarnings(detail, schema, options),
			...measuredClassWarnings(ofFile, options),
			...rowWarnings(detail),
			...(given === undefined ? [] : describedLosses(detail)),
		);
		await showFormat(run, detail.fileFormats);
		await confirmRows(run, detail);
		const reused = await opened(run, detail, schema);
		await stateGrounds(reused.dataset);
		return reused;
	}
	requireSamePersons(registrations, options.person, mapped.mapping);
	const taken = [
		...datasets.map((set) => set.name),
		...(stated.name === undefined ? await listUnattributed(run) : []),
	];
	const name = freeName(stated.name ?? run.path, new Set(taken));
	await show({ kind: "reading", dataset: name });
	if (given === undefined) {
		await requireImages(run);
		return addMeasured(run, name, () => stateGrounds(name), registrations[0]?.detail);
	}
	const added = await addDescribed(run, name, { description: given, ...mapped });
	await stateGrounds(name);
	return added;
}

/** @throws AlthingError `usage.invalid`, `data.bad_mapping` */
function mappingFor(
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
function parsed(given: string | JsonObject | undefined): DatasetSchema | undefined {
	return typeof given === "string"
		? catalog.get(given)?.description
		: datasetSchemaShape.safeParse(given).data;
}

/** @throws AlthingError `train.no_column`, or as {@link trainedSchema} */
function requireFlagsFit(schema: DatasetSchema, options: TrainOptions): void {
	const label = fileLabel(options);
	if (label !== undefined && !readableColumns(schema).some(({ name }) => name === normalText(label)))
		throw new AlthingError(
			"train.no_column",
			`The schema ${options.description} has no label or feature "${label}". Name one with --label.`,
			{ label },
		);
	trainedSchema(schema, options);
}

/** Registers the file with a given schema, and streams it if the job does not fit in memory otherwise. */
async function addDescribed(
	run: Run,
	name: string,
	described: Pick<ParamsOf<"data.add">, "description" | "mapping">,
): Promise<Prepared> {
	const { client, path, options } = run;
	const add = async (stream: boolean): Promise<Prepared> => {
		const added = await addDataset(client, {
			name,
			path,
			...described,
			stream,
			accept: true,
			...formatOptionsOf(options),
			...(options.sheet === undefined ? {} : { sheet: options.sheet }),
		});
		run.warnings.push(...(added.warnings ?? []), ...describedLosses(added));
		await showFormat(run, added.fileFormats);
		await confirmRows(run, added);
		return opened(run, added, datasetSchemaShape.parse(added.records));
	};
	if (options.stream) return add(true);
	return add(false).catch(async (refusal: unknown) => {
		if (!hasCode(refusal, "policy.memory")) throw refusal;
		await client.call("data.remove", { name });
		return add(true).catch((error: unknown) => {
			throw isBySize(error) ? refusal : error;
		});
	});
}

/** Opens a registered dataset and has the node check the queries and the job. */
async function opened(
	run: Run,
	{ name: dataset, streamed = false }: Dataset,
	registered: DatasetSchema,
): Promise<Prepared> {
	const { client, options } = run;
	const { filter, ...size } = await client.call("train.open", { dataset });
	const schema = reusedSchema(registered, options);
	run.warnings.push(...omittedLabelWarnings(schema, options));
	const shares = sharesOf(options, schema, size);
	if (shares.sizeEpsilon !== undefined) countQuery(schema, shares.sizeEpsilon);
	const prepared = {
		dataset,
		schema,
		publicTrainingRows: size.publicTrainingRows,
		shares,
		filter,
		stream: streamed,
	};
	await check(run, prepared, checkRequest(options, prepared));
	return prepared;
}

/** Only a person may choose one of these names, because a file that is added under it takes the spending of missed jobs. */
async function listUnattributed({ client }: Run): Promise<string[]> {
	const { accounts } = await client.call("budget.tree", {});
	return accounts.flatMap(({ unattributed = [] }) => unattributed);
}

/** Returns an unused dataset name derived from the file name. */
function freeName(path: string, taken: ReadonlySet<string>): string {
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
