/** Finds or registers the dataset that `althing train` uses, and has the node check the run before any charge. */
import { basename } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { AlthingError, hasCode } from "../../../crypto/error.ts";
import { catalog } from "../../../src/data/catalog.ts";
import { readableColumns } from "../../../src/data/derivation/compile.ts";
import { labelName } from "../../../src/data/derivation/effectiveSchema.ts";
import type { StatedFormats } from "../../../src/data/features/columnFormat.ts";
import { columnsOf, isLenient } from "../../../src/data/features/featureColumns.ts";
import { keyColumnsOf } from "../../../src/data/features/keyColumns.ts";
import { normalText } from "../../../src/data/features/text.ts";
import { overriding, sharedSchema } from "../../../src/data/formats/statedFormats.ts";
import { fileNamer, mappingShape } from "../../../src/data/mapping/keys.ts";
import { type DatasetSchema, datasetSchemaShape } from "../../../src/data/schema.ts";
import type { JsonObject } from "../../api/common.ts";
import type { Dataset, DatasetDetail } from "../../api/data/datasets.ts";
import { isIdentifierName } from "../../data/describing/identifiers.ts";
import { findSheet } from "../../data/files/workbook/sheetText.ts";
import { featureOf, labelOf } from "../../data/measuring/measuredSchema.ts";
import type { Declaration } from "../../data/measuring/measuringPlan.ts";
import type { ParamsOf } from "../../rpc/methods/index.ts";
import { addDataset, namedSchema } from "../data/addDataset.ts";
import { mappingParam } from "../data/mappingFile.ts";
import { fileLabel, hasCohortFlags, isCohortError, trainedSchema } from "./cohort.ts";
import { countQuery } from "./countQuery.ts";
import { allowanceOf } from "./ledgerFit.ts";
import { addMeasured } from "./measuredDataset.ts";
import { declarationsOf, type TrainOptions } from "./options.ts";
import { check, checkRequest, isBySize, type Prepared, type Run, repeatedIdWarnings } from "./run.ts";
import { sharesOf } from "./trainingJob.ts";

/** Returns the dataset to train on, reusing the file's registration if one matches. */
export async function prepare(asked: Run): Promise<Prepared> {
	const { datasets } = await asked.client.call("data.list", {});
	const registrations = await registrationsOf(asked, datasets);
	const options = { ...asked.options, person: await personOf(asked.options, registrations) };
	const run = { ...asked, options };
	const given =
		options.description === undefined ? undefined : await namedSchema(options.description, options.person);
	const wanted = parsed(given);
	if (wanted !== undefined) requireFlagsFit(wanted, options);
	const mapped = await mappingFor(options, given);
	for (const { detail, schema } of registrations) {
		if (mapped.mapping !== undefined && !isDeepStrictEqual(detail.mapping, mapped.mapping)) continue;
		const fits =
			given === undefined
				? fitsFlags(schema, options)
				: isDeepStrictEqual(schema, wanted && sharedSchema(wanted));
		if (!fits) continue;
		run.warnings.push(...reuseWarnings(detail, schema, options), ...repeatedIdWarnings(detail));
		return opened(run, detail, schema);
	}
	requireSamePersons(registrations, options.person, mapped.mapping);
	const name = freeName(run.path, new Set(datasets.map((set) => set.name)));
	return given === undefined
		? addMeasured(run, name)
		: addDescribed(run, name, { description: given, ...mapped });
}

/** @throws AlthingError `usage.invalid`, `data.bad_mapping` */
async function mappingFor(
	{ mapping }: TrainOptions,
	given: string | JsonObject | undefined,
): ReturnType<typeof mappingParam> {
	if (given === undefined && mapping !== undefined)
		throw new AlthingError(
			"usage.invalid",
			"--mapping requires --schema, the schema that it maps the file to.",
		);
	return given === undefined ? {} : mappingParam(mapping, given);
}

interface Registration {
	readonly detail: DatasetDetail;
	readonly schema: DatasetSchema;
}

/** Returns the datasets that are registered from the command's file, the newest first. */
async function registrationsOf(
	{ client, path, options }: Run,
	datasets: readonly Dataset[],
): Promise<Registration[]> {
	// Another sheet of the same workbook holds other records.
	const isWorkbook = datasets.some((set) => set.path === path && set.sheet !== undefined);
	const sheet = isWorkbook ? (await findSheet(path, options.sheet)).name : undefined;
	return Promise.all(
		datasets
			.filter((set) => set.path === path && set.sheet === sheet)
			.sort((a, b) => (a.addedAt < b.addedAt ? 1 : -1))
			.map(async ({ name }) => {
				const detail = await client.call("data.show", { name });
				return { detail, schema: datasetSchemaShape.parse(detail.records) };
			}),
	);
}

/** Returns undefined for an invalid schema, which the node explains when it is registered. */
function parsed(given: string | JsonObject | undefined): DatasetSchema | undefined {
	return typeof given === "string"
		? catalog.get(given)?.description
		: datasetSchemaShape.safeParse(given).data;
}

/**
 * Returns the person column of the flag, the schema, or any registration of the file. Leaving out the flag on a later
 * run must not weaken the guarantee.
 * @throws AlthingError `usage.invalid`
 */
async function personOf(
	options: TrainOptions,
	registrations: readonly Registration[],
): Promise<string | undefined> {
	const stated =
		options.description === undefined ? undefined : parsed(await namedSchema(options.description));
	const person =
		options.person ??
		stated?.person ??
		registrations.find(({ schema }) => schema.person !== undefined)?.schema.person;
	if (person === undefined && options.rowsPerPerson !== undefined)
		throw new AlthingError(
			"usage.invalid",
			"--rows-per-person requires --person, or a schema with `person`.",
		);
	const other = registrations.find(({ schema }) => (schema.person ?? person) !== person);
	if (other !== undefined)
		throw new AlthingError(
			"usage.invalid",
			`The file is registered as dataset ${other.detail.name}, whose person is "${other.schema.person}" and not "${person}". Its budget cannot add up charges for two kinds of person. If the registration is wrong, run \`althing data rm ${other.detail.name}\`.`,
		);
	if (person === options.label)
		throw new AlthingError(
			"usage.invalid",
			`Column "${person}" identifies persons, so it cannot be the label.`,
		);
	return person;
}

/**
 * Refuses a new registration that takes the persons from another column of the file. Under a mapping, the schema's name
 * for the person can be that of any other column.
 * @throws AlthingError `usage.invalid`
 */
function requireSamePersons(
	registrations: readonly Registration[],
	person: string | undefined,
	mapping: JsonObject | undefined,
): void {
	if (person === undefined) return;
	const columnUnder = (given: JsonObject = {}) => fileNamer(mappingShape.parse(given))(person);
	const other = registrations.find(
		({ detail, schema }) =>
			schema.person !== undefined && columnUnder(detail.mapping) !== columnUnder(mapping),
	)?.detail;
	if (other === undefined) return;
	throw new AlthingError(
		"usage.invalid",
		`The file is registered as dataset ${other.name}, which takes the persons from column "${columnUnder(other.mapping)}" and not "${columnUnder(mapping)}". Use the names of its schema in the flags, or pass --schema with a --mapping that keeps that column.`,
	);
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
		run.warnings.push(...(added.warnings ?? []));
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
	const { publicTrainingRows, filter } = await client.call("train.open", { dataset });
	const schema = trainedSchema(registered, options);
	const shares = sharesOf(options, false, schema.person === undefined ? 0 : publicTrainingRows);
	countQuery(schema, shares.sizeEpsilon);
	const allowance = allowanceOf(options.epsilon, filter, shares);
	const prepared = { dataset, schema, publicTrainingRows, shares, allowance, stream: streamed };
	await check(run, prepared, checkRequest(run, prepared));
	return prepared;
}

/** Returns warnings for settings of an earlier registration that override this command's flags. */
function reuseWarnings(
	{ name: dataset, streamed, mapped }: DatasetDetail,
	{ ignore = [] }: DatasetSchema,
	options: TrainOptions,
): string[] {
	const isAsked = (name: string): boolean =>
		(options.description ?? options.features) !== undefined ||
		options.ignore?.map(normalText).includes(name) === true;
	const left = ignore.filter((name) => !isAsked(name) && !isIdentifierName(name));
	const effects = [
		...(left.length === 0 ? [] : [`its schema leaves out ${left.join(", ")}`]),
		...(Object.keys(formatOptionsOf(options)).length === 0
			? []
			: ["it keeps the formats that it was registered with"]),
		...(mapped && options.mapping === undefined ? ["it is read through its mapping"] : []),
		...(options.stream && !streamed ? ["it is not streamed"] : []),
	];
	if (effects.length === 0) return [];
	return [
		`The file is registered as dataset ${dataset}: ${effects.join(", and ")}. To start over, run \`althing data rm ${dataset}\`. Its budget stays spent.`,
	];
}

/** Returns only the format options. */
function formatOptionsOf(options: TrainOptions): StatedFormats {
	return overriding({}, options);
}

/** Whether a registered schema has the person, the label, and everything that the flags declare or name. */
function fitsFlags(schema: DatasetSchema, options: TrainOptions): boolean {
	if (schema.person !== options.person || !offersLabel(schema, options)) return false;
	const label = schema.label.kind === "none" ? undefined : schema.label.column;
	const columns = columnsOf(schema.features);
	const header = [
		label,
		schema.person,
		...columns.map(({ name }) => name),
		...(schema.ignore ?? []),
		...keyColumnsOf(schema),
	].filter((name) => name !== undefined);
	const isDeclared = ([name, declaration]: [string, Declaration]) =>
		name === label
			? isDeepStrictEqual(schema.label, labelOf(name, declaration))
			: isDeepStrictEqual(
					columns.find((column) => column.name === name),
					featureOf(name, declaration),
				);
	if (![...declarationsOf(options, header)].every(isDeclared)) return false;
	try {
		trainedSchema(schema, options);
		return true;
	} catch (error) {
		// A schema that the operator wrote is never replaced by a measured one because of a typing error.
		if (isCohortError(error) && columns.every((column) => column.kind === "category" || isLenient(column)))
			return false;
		throw error;
	}
}

/**
 * Whether the command can take its label from a registered schema. A feature can serve, unless it is a measured
 * number, which may really hold classes. A plain command gets a schema of its own, in which the other label is a feature.
 */
function offersLabel(schema: DatasetSchema, options: TrainOptions): boolean {
	const label = fileLabel(options);
	if (label === undefined || labelName(schema) === normalText(label)) return true;
	if (!hasCohortFlags(options) && schema.person === undefined && schema.label.kind !== "none") return false;
	const feature = columnsOf(schema.features).find(({ name }) => name === label);
	return feature !== undefined && !(feature.kind === "number" && isLenient(feature));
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
