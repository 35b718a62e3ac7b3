/** Finds the earlier registrations of a file, and decides whether a training can reuse one. */

import { isDeepStrictEqual } from "node:util";
import { AlthingError } from "#crypto/error.ts";
import { labelName } from "#src/data/derivation/effectiveSchema.ts";
import { isCodePage } from "#src/data/encodingNames.ts";
import type { ColumnFormat, StatedFormats } from "#src/data/features/columnFormat.ts";
import { DEFAULT_TIME_UNIT } from "#src/data/features/durations.ts";
import { isEmbedded } from "#src/data/features/embeddedColumns.ts";
import { columnsOf, type FeatureColumn, isLenient } from "#src/data/features/featureColumns.ts";
import { keyColumnsOf } from "#src/data/features/keyColumns.ts";
import { caseless, normalText } from "#src/data/features/text.ts";
import { overriding } from "#src/data/formats/statedFormats.ts";
import { isIdentifierName } from "#src/data/identifierNames.ts";
import { fileNamer, mappingShape } from "#src/data/mapping/keys.ts";
import { type DatasetSchema, datasetSchemaShape } from "#src/data/schema.ts";
import type { JsonObject } from "../../api/common.ts";
import type { Dataset, DatasetDetail } from "../../api/data/datasets.ts";
import type { PersonChoice } from "../../data/describing/personChoice.ts";
import { featureOf, labelFeatureOf, labelOf, looksMeasured } from "../../data/measuring/measuredSchema.ts";
import type { Declaration } from "../../data/measuring/measuringPlan.ts";
import { fileLabel, hasCohortFlags, isCohortError, trainedSchema } from "../cohort.ts";
import { declarationsOf } from "../declarations.ts";
import type { TrainOptions } from "../options.ts";
import type { Run } from "../run.ts";
import { isForAdditive } from "./filePlan.ts";

export interface Registration {
	readonly detail: DatasetDetail;
	readonly schema: DatasetSchema;
}

/** Returns the datasets that are registered from the command's file, the newest first. */
export async function registrationsOf(
	{ client, path, options }: Run,
	datasets: readonly Dataset[],
): Promise<Registration[]> {
	// Another sheet of the same workbook holds other records.
	const isWorkbook = datasets.some((set) => set.path === path && set.sheet !== undefined);
	const workbooks = isWorkbook ? await import("../../data/files/workbook/sheetText.ts") : undefined;
	const sheet = (await workbooks?.findSheet(path, options.sheet))?.name;
	const ofFile = datasets
		.filter((set) => set.path === path && set.sheet === sheet)
		.sort((a, b) => (a.addedAt < b.addedAt ? 1 : -1));

	const registrations: Registration[] = [];
	for (const { name } of ofFile) {
		const detail = await client.call("data.show", { name });
		registrations.push({ detail, schema: datasetSchemaShape.parse(detail.records) });
	}
	return registrations;
}

/**
 * Returns the person column of the flag, the schema, or any registration of the file. Leaving out the flag on a later
 * run must not weaken the guarantee.
 * @param chosen by the flags, the schema or the name of a column
 * @throws AlthingError `usage.invalid`
 */
export function personColumnFor(
	options: TrainOptions,
	chosen: PersonChoice | undefined,
	registrations: readonly Registration[],
): string | undefined {
	const person = (chosen ?? registrations.find(({ schema }) => schema.person)?.schema.person) || undefined;
	if (person === undefined && options.rowsPerPerson !== undefined)
		throw new AlthingError(
			"usage.invalid",
			"--rows-per-person requires --person, or a schema with `person`.",
		);
	const other = registrations.find(({ schema }) => (schema.person ?? person) !== person);
	if (other !== undefined)
		throw new AlthingError(
			"usage.invalid",
			`The file is registered as dataset ${other.detail.name}, which identifies persons by "${other.schema.person}"${person ? ` instead of "${person}". Its budget cannot combine charges for two different person identifiers. If the registration is wrong, run \`althing data rm ${other.detail.name}\`` : ". Its budget protects persons from now on, so omit --no-person"}.`,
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
export function requireSamePersons(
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
		`The file is registered as dataset ${other.name}, which identifies persons by column "${columnUnder(other.mapping)}" instead of "${columnUnder(mapping)}". Use the column names from that dataset's schema in the flags, or pass --schema with a --mapping that keeps that column.`,
	);
}

function headerOf(schema: DatasetSchema): string[] {
	return [
		schema.label.kind === "none" ? undefined : schema.label.column,
		schema.person,
		...columnsOf(schema.features).map(({ name }) => name),
		...(schema.ignore ?? []),
		...keyColumnsOf(schema),
	].filter((name) => name !== undefined);
}

/**
 * Whether a registered schema has the person, the label, and everything that the flags declare or name.
 * @param measuredLabel the column that was measured as a label, which the schema may list as a feature
 */
export function fitsFlags(schema: DatasetSchema, options: TrainOptions, measuredLabel?: string): boolean {
	if (schema.person !== options.person || !offersLabel(schema, options, measuredLabel)) return false;
	const label = schema.label.kind === "none" ? undefined : schema.label.column;
	const columns = columnsOf(schema.features);
	const isDeclared = ([name, declaration]: [string, Declaration]) => {
		const asLabel = labelOf(name, declaration);
		if (name === label) return isDeepStrictEqual(schema.label, asLabel);
		const feature = withoutDays(columns.find((column) => column.name === name));
		if (isDeepStrictEqual(feature, featureOf(name, declaration))) return true;
		return (
			asLabel !== undefined && asLabel.kind !== "none" && isDeepStrictEqual(feature, labelFeatureOf(asLabel))
		);
	};
	if (![...declarationsOf(options, headerOf(schema))].every(isDeclared)) return false;
	// Other models cannot use a column of codes without listed values.
	const hasOnlyCodes = columns.some((column) => column.kind === "category" && column.values.length === 0);
	if (hasOnlyCodes && !isForAdditive(options) && looksMeasured(schema)) return false;
	try {
		trainedSchema(schema, options);
		return true;
	} catch (error) {
		// A schema that the operator wrote is never replaced by a measured one because of a typing error.
		const isReplaceable =
			looksMeasured(schema) ||
			columns.every((column) => column.kind === "category" || isEmbedded(column) || isLenient(column));
		if (isCohortError(error) && isReplaceable) return false;
		throw error;
	}
}

/** A flag's bounds of durations are in days, which the schema states. */
function withoutDays(column: FeatureColumn | undefined): FeatureColumn | undefined {
	if (column?.kind !== "number" || column.unit !== DEFAULT_TIME_UNIT) return column;
	const { unit: _, ...rest } = column;
	return rest;
}

/**
 * Whether the command can take its label from a registered schema. A feature can serve, unless it is a number that
 * was measured as a feature, which may really hold classes. A plain command gets a schema of its own, in which the
 * other label is a feature.
 */
function offersLabel(schema: DatasetSchema, options: TrainOptions, measuredLabel?: string): boolean {
	const label = fileLabel(options);
	if (label === undefined || labelName(schema) === normalText(label)) return true;
	const hasOtherLabel = schema.label.kind !== "none" || (measuredLabel ?? label) !== label;
	if (!hasCohortFlags(options) && schema.person === undefined && hasOtherLabel) return false;
	const feature = columnsOf(schema.features).find(({ name }) => name === label);
	if (feature === undefined) return false;
	return label === measuredLabel || !(feature.kind === "number" && isLenient(feature));
}

/** Whether a registration reads the file as the command's format flags say. If not, the file is registered again. */
export function hasFormats(
	{ formats = [], fileFormats = [], stated }: DatasetDetail,
	{ ignore = [] }: DatasetSchema,
	options: TrainOptions,
): boolean {
	const { formats: named = {}, encoding, layout = [], ...common } = formatOptionsOf(options);
	const ignored = new Set(ignore.map(caseless));
	const byColumn = Object.entries(named).filter(([name]) => !ignored.has(caseless(name)));
	const agrees = ({ decimal, dateFormat, missingValues = [] }: ColumnFormat, read: readonly ColumnFormat[]) =>
		read.every((one) => areCompatible(decimal, one.decimal) && areCompatible(dateFormat, one.dateFormat)) &&
		missingValues.every((code) => read.some((one) => one.missingValues?.includes(code)));
	const isOwn = (name: string) => (one: { column: string }) => caseless(one.column) === caseless(name);
	const others = formats.filter((one) => !byColumn.some(([name]) => isOwn(name)(one)));
	const codes = formats.map(({ missingValues }) => ({ missingValues }));
	return (
		agrees(common, [...others, ...codes, { missingValues: stated?.missingValues }]) &&
		byColumn.every(([name, format]) => agrees(format, formats.filter(isOwn(name)))) &&
		fileFormats.every(
			(file) =>
				(!isCodePage(file.encoding) || areCompatible(encoding, file.encoding)) &&
				layout.every((trait) => file.layout.includes(trait) || stated?.layout?.includes(trait)),
		)
	);
}

function areCompatible<T>(one: T | undefined, other: T | undefined): boolean {
	return one === undefined || other === undefined || one === other;
}

/** Returns warnings for settings of an earlier registration that override this command's flags. */
export function reuseWarnings(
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
		...(options.headerLine === undefined ? [] : ["its header is the line with the registered names"]),
		...(mapped && options.mapping === undefined ? ["it is read through its mapping"] : []),
		...(options.stream && !streamed ? ["it is not streamed"] : []),
	];
	if (effects.length === 0) return [];
	return [
		`The file is registered as dataset ${dataset}: ${effects.join(", and ")}. To start over, run \`althing data rm ${dataset}\`. This does not restore the privacy budget that was spent.`,
	];
}

/** Warns if the label's categories were measured as a feature's, because nothing has checked for a missed class. */
export function measuredClassWarnings(
	schema: DatasetSchema,
	options: TrainOptions,
	measuredLabel?: string,
): string[] {
	const label = fileLabel(options);
	const feature = columnsOf(schema.features).find(({ name }) => name === label);
	if (feature?.kind !== "category" || options.description !== undefined || !looksMeasured(schema)) return [];
	if (label === measuredLabel || declarationsOf(options, headerOf(schema)).has(feature.name)) return [];

	return [
		`Label "${label}" uses the ${feature.values.length} classes listed in the file's earlier schema. Records with another class or no label are left out. If the label has more classes, list all of them with --categories.`,
	];
}

/** Returns only the format options. */
export function formatOptionsOf(options: TrainOptions): StatedFormats {
	return overriding({}, options);
}
