/** Finds out how to read an unregistered file for a validation. */
import { AlthingError, hasCode } from "#crypto/error.ts";
import type { Scoring } from "#src/analysis/validation/scoreRecords.ts";
import { readableColumns } from "#src/data/derivation/compile.ts";
import { formatsFor, readingSchema } from "#src/data/derivation/inputSchemas.ts";
import { caseless } from "#src/data/features/text.ts";
import { fileSchema } from "#src/data/mapping/fileSchema.ts";
import { fileNamer } from "#src/data/mapping/keys.ts";
import { explainForModel } from "#src/data/mapping/mappedSource.ts";
import { examined } from "../sources/openLocation.ts";
import type { OpenedRecords } from "./trainingOverlap.ts";
import type { UnregisteredFile } from "./validationTask.ts";

const NO_PERSON =
	"The file lacks the schema's person column, so its rows are treated as independent. If a person has several rows, the intervals are too narrow.";

/** Records that are ready to be read. */
export interface Prepared extends OpenedRecords, Pick<Scoring, "columns" | "cohort" | "refusesOutcomes"> {
	readonly warnings: readonly string[];
	/** The file's columns that the model's schema does not know. */
	readonly unused: readonly string[];
}

type Wanted = Pick<Scoring, "scorer" | "needed" | "subgroups"> & { readonly scoreColumn: string | undefined };

/** How a file departs from the model's schema. */
interface Departures {
	readonly lacksPerson: boolean;
	readonly lacksCohort: boolean;
	readonly unused: readonly string[];
}

/**
 * A file may lack the person and the columns that only the cohort needs, and it may have further columns.
 * @throws AlthingError `data.*`
 */
export async function prepareFile(
	file: UnregisteredFile,
	wanted: Wanted,
	signal: AbortSignal,
): Promise<Prepared> {
	let departures: Departures = { lacksPerson: false, lacksCohort: false, unused: [] };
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
	{ scorer, needed, subgroups }: Wanted,
	{ lacksPerson, lacksCohort, unused }: Departures,
	signal: AbortSignal,
): Promise<Prepared> {
	const { derivation, condition } = needed;
	const { from } = derivation;
	const { path, sheet, mapping, settings, isRegistered, trainedOn } = file;
	const cohort = lacksCohort ? undefined : needed.cohort;
	const required = [...(condition?.columns ?? []), ...(subgroups ? [subgroups.column.name] : [])];
	const named = [
		...needed.listSources([...required, ...(cohort?.columns ?? [])]),
		...(subgroups?.isExtra ? [subgroups.column] : []),
	];

	// A file's own names mean nothing to a positional schema, so the file needs all its columns.
	const isPositional = !("columns" in from.features);
	const schema = isPositional ? from : readingSchema(derivation, named);
	const description = {
		...schema,
		person: lacksPerson ? undefined : from.person,
		ignore: [...(schema.ignore ?? []), ...unused],
	};
	const stated = formatsFor(fileSchema(description, mapping), file.stated);
	const unread = { kind: "file", path, sheet, stated, mapping } as const;
	const { location, warnings } = await examined(unread, description, settings, {
		isRegistered,
		trainedOn,
		signal,
	});

	const uncheckedCohort = `The model was trained on rows where ${needed.cohort?.text}. The file lacks the columns needed to check this condition, so its rows are not filtered.`;
	return {
		location,
		description,
		settings,
		columns: isPositional ? readableColumns(from) : named,
		cohort,
		refusesOutcomes: !scorer.hasIntervals,
		warnings: [...warnings, ...(lacksPerson ? [NO_PERSON] : []), ...(lacksCohort ? [uncheckedCohort] : [])],
		unused,
	};
}

/** Adds the departures that an error reveals, as far as they are acceptable. */
function acceptDepartures(
	error: unknown,
	known: Departures,
	{ mapping }: UnregisteredFile,
	{ needed, scoreColumn }: Wanted,
): Departures {
	if (hasCode(error, "data.wrong_feature_count") && scoreColumn !== undefined)
		return { ...known, unused: [scoreColumn] };
	if (!hasCode(error, "data.wrong_columns")) return known;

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
		lacksPerson: known.lacksPerson || (person !== undefined && isAbsent(person)),
		lacksCohort: known.lacksCohort || cohortColumns.some(({ name }) => isAbsent(name)),
		unused: [...new Set([...known.unused, ...further])],
	};
}
