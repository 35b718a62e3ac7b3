/** Finds out how to read an unregistered file for a model, which evaluates or predicts its rows. */
import { AlthingError, hasCode } from "../../crypto/error.ts";
import type { Scoring } from "../../src/analysis/validation/scoreRecords.ts";
import { unlabelled } from "../../src/data/columnOrder.ts";
import type { RecordSource } from "../../src/data/columns.ts";
import { readableColumns } from "../../src/data/derivation/compile.ts";
import { formatsFor, readingSchema, strictSchema } from "../../src/data/derivation/inputSchemas.ts";
import { caseless } from "../../src/data/features/text.ts";
import { fileSchema } from "../../src/data/mapping/fileSchema.ts";
import { fileNamer } from "../../src/data/mapping/keys.ts";
import { explainForModel } from "../../src/data/mapping/mappedSource.ts";
import type { DatasetSchema } from "../../src/data/schema.ts";
import { shortList } from "../../src/data/shortList.ts";
import { checkFile, type UnregisteredFile } from "./checkedFile.ts";
import type { StreamedLocation, StreamSettings, UnreadFile } from "./sources/location.ts";
import { openLocation } from "./sources/openLocation.ts";

/** Records that are ready to be read. */
export interface Prepared extends Pick<Scoring, "columns" | "cohort"> {
	readonly location: StreamedLocation | UnreadFile;
	readonly description: DatasetSchema;
	readonly settings: StreamSettings;
	readonly warnings: readonly string[];
	/** The file's columns that the model's schema does not know. */
	readonly unused: readonly string[];
}

export interface PreparedFile extends Prepared {
	readonly location: StreamedLocation;
	readonly header: readonly string[];
}

interface Wanted extends Pick<Scoring, "needed"> {
	/** Whether the rows are only predicted, which needs neither their outcomes nor their persons. */
	readonly isPrediction?: boolean;
	readonly subgroups?: Scoring["subgroups"];
	readonly scoreColumn?: string | undefined;
}

/** How a file departs from the model's schema. */
interface Departures {
	readonly lacksPerson: boolean;
	readonly lacksCohort: boolean;
	/** Whether it has no header, and only the columns that the model reads. */
	readonly isBare?: boolean;
	readonly unused: readonly string[];
}

/**
 * A file may lack the person and the columns that only the cohort needs, and it may have further columns.
 * @throws AlthingError `data.*`
 */
export async function prepareFile(
	file: UnregisteredFile,
	wanted: Wanted,
	signal: AbortSignal | undefined,
): Promise<PreparedFile> {
	let departures: Departures = { lacksPerson: wanted.isPrediction === true, lacksCohort: false, unused: [] };
	// Each attempt accepts more than the last. The files of a folder may depart from the schema in different ways.
	for (;;) {
		try {
			return await examineFile(file, wanted, departures, signal);
		} catch (error) {
			const further = acceptDepartures(error, departures, file, wanted);
			if (JSON.stringify(further) === JSON.stringify(departures)) throw explainFailure(error, file, wanted);
			departures = further;
		}
	}
}

/** Opens the records so that their codes tell unreadable cells from missing ones. */
export function openPrepared(
	{ location, settings, description }: Prepared,
	schema: DatasetSchema = description,
	options: { readonly raw: boolean; readonly signal?: AbortSignal } = { raw: false },
): Promise<RecordSource> {
	return openLocation(location, strictSchema(schema), settings, options);
}

/** Returns a warning about the columns that nothing reads, if there are any. */
export function warnOfUnused(names: readonly string[]): string[] {
	if (names.length === 0) return [];
	const quoted = names.map((name) => `"${name}"`);
	return [`These columns are not in the model's schema, and were ignored: ${shortList(quoted)}.`];
}

/** Rewords an error about columns, whose usual remedy is to edit the schema. */
function explainFailure(error: unknown, { mapping }: UnregisteredFile, { subgroups }: Wanted): unknown {
	if (!hasCode(error, "data.wrong_columns")) return error;

	const missing = listNames(error.facts.missing);
	const lacksOnlyGroups =
		subgroups?.isExtra &&
		missing.length === 1 &&
		caseless(missing[0]!) === caseless(fileNamer(mapping)(subgroups.column.name));
	if (!lacksOnlyGroups) return explainForModel(error, mapping);
	return new AlthingError(
		error.code,
		`The file has no column "${missing[0]}" to form subgroups from. Pass one of its columns to --by.`,
		error.facts,
	);
}

function listNames(names: unknown): string[] {
	return Array.isArray(names) ? names.map(String) : [];
}

async function examineFile(
	file: UnregisteredFile,
	{ needed, subgroups, isPrediction }: Wanted,
	{ lacksPerson, lacksCohort, isBare, unused }: Departures,
	signal: AbortSignal | undefined,
): Promise<PreparedFile> {
	const { derivation, condition } = needed;
	const { from } = derivation;
	const cohort = lacksCohort ? undefined : needed.cohort;
	const required = [...(condition?.columns ?? []), ...(subgroups ? [subgroups.column.name] : [])];
	const named = [
		...needed.listSources([...required, ...(cohort?.columns ?? [])]),
		...(subgroups?.isExtra ? [subgroups.column] : []),
	];

	// A file's own names mean nothing to a positional schema, so the file needs all its columns.
	const isPositional = !("columns" in from.features);
	const whole = isPrediction ? unlabelled(from) : from;
	const schema = isPositional ? whole : readingSchema(derivation, named);
	const description = {
		...schema,
		...(isBare && !isPositional && { columnOrder: named.map(({ name }) => name) }),
		person: lacksPerson ? undefined : from.person,
		ignore: [...(schema.ignore ?? []), ...unused],
	};
	const stated = formatsFor(fileSchema(description, file.mapping), file.stated);
	const checked = await checkFile({ ...file, stated }, description, signal);
	const columns = isPositional ? readableColumns(whole) : named;
	return { ...checked, description, settings: file.settings, columns, cohort, unused };
}

/** Adds the departures that an error reveals, as far as they are acceptable. */
function acceptDepartures(
	error: unknown,
	known: Departures,
	{ mapping }: UnregisteredFile,
	{ needed, scoreColumn, isPrediction }: Wanted,
): Departures {
	if (hasCode(error, "data.wrong_feature_count") && scoreColumn !== undefined)
		return { ...known, unused: [scoreColumn] };
	if (isPrediction && mapping === undefined && hasCode(error, "data.no_header"))
		return { ...known, lacksCohort: true, isBare: true };
	// A prediction does not depend on the cohort. If the fault is not in its columns, the next attempt reports it.
	const mayBeOfCohort = isPrediction && needed.cohort !== undefined && !hasCode(error, "data.not_records");
	if (!hasCode(error, "data.wrong_columns")) return mayBeOfCohort ? { ...known, lacksCohort: true } : known;

	const absent = new Set(listNames(error.facts.missing).map(caseless));
	const isAbsent = (name: string) => absent.has(caseless(fileNamer(mapping)(name)));
	const { cohort, derivation, all } = needed;
	const { person } = derivation.from;
	const required = needed.listSources();
	// The error then shows which further column may be the missing one under another name.
	if (required.some(({ name }) => isAbsent(name))) return known;

	// A column of the schema is unexpected only if the mapping says that the file lacks it or has it under another name.
	const ofSchema = new Set(all.map(({ name }) => caseless(name)));
	const further = listNames(error.facts.extra).filter((name) => !ofSchema.has(caseless(name)));
	const cohortColumns = cohort === undefined ? [] : needed.listSources(cohort.columns);
	return {
		...known,
		lacksPerson: known.lacksPerson || (person !== undefined && isAbsent(person)),
		lacksCohort: known.lacksCohort || cohortColumns.some(({ name }) => isAbsent(name)),
		unused: [...new Set([...known.unused, ...further])],
	};
}
