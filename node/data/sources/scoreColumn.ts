/** Lets a pass read a column of scores, which the schema may well ignore. */
import { AlthingError } from "#crypto/error.ts";
import type { RecordSource } from "#src/data/columns.ts";
import { ANY_NUMBER } from "#src/data/features/cellCodes.ts";
import type { DecidedFormats } from "#src/data/features/columnFormat.ts";
import { columnsOf } from "#src/data/features/featureColumns.ts";
import { idColumnsOf } from "#src/data/features/keyColumns.ts";
import { caseless, normalText } from "#src/data/features/text.ts";
import { decideFormats } from "#src/data/formats/decideFormats.ts";
import { fileSchema } from "#src/data/mapping/fileSchema.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import type { StreamedLocation, StreamSettings, UnreadFile } from "./location.ts";
import { closingAfter, examined, openLocation } from "./openLocation.ts";
import { pointConventionOf, textsUntil } from "./sourceFormats.ts";

export interface ScoredSet {
	readonly location: StreamedLocation | UnreadFile;
	/** A registered schema. */
	readonly description: DatasetSchema;
	/** The index of the scores among its columns. A missing score is NaN, and an unreadable one infinite. */
	readonly scoreAt?: number;
}

/**
 * Finds a column among the schema's, or else adds it to them. It then takes a pass to detect the column's decimal mark.
 * @throws AlthingError `evaluation.bad_column`, `data.*`
 */
export async function withScoreColumn(
	set: ScoredSet & { readonly settings: StreamSettings },
	name: string,
	signal: AbortSignal,
): Promise<ScoredSet> {
	const { description, settings } = set;
	const location =
		set.location.kind === "file"
			? (await examined(set.location, description, settings, { signal })).location
			: set.location;

	return closingAfter(
		openLocation(location, description, settings, { raw: false, signal }),
		async (source) => {
			// A schema that only counts its columns has no names for them.
			const columns = columnsOf(description.features).map((one, at) => ({
				...one,
				name: source.columns[at]!,
			}));
			const scoreAt = placeOf(columns, name);
			if (scoreAt >= 0) {
				if (["number", "yes-no"].includes(columns[scoreAt]!.kind)) return { location, description, scoreAt };
				throw badColumn(name, "does not hold numbers");
			}

			const added = unusedColumn(source, fileSchema(description, location.mapping), name);
			const { formats } = await decideFormats({
				source: source.name,
				texts: textsUntil(source, signal),
				columns: [added],
				stated: {},
				pointConvention: pointConventionOf(location),
			});
			const features = { scale: description.features.scale, columns: [...columns, added.as] };
			const ignore = description.ignore?.filter((one) => caseless(one) !== caseless(added.as.name));
			return {
				location: withFormats(location, formats),
				description: { ...description, features, ...(ignore && { ignore }) },
				scoreAt: columns.length,
			};
		},
	);
}

/** Prefers the exact name to one in another case. */
function placeOf(columns: readonly { readonly name: string }[], name: string): number {
	const exact = columns.findIndex((one) => normalText(one.name) === normalText(name));
	return exact >= 0 ? exact : columns.findIndex((one) => caseless(one.name) === caseless(name));
}

/** @param local the schema under the source's own names */
function unusedColumn({ texts }: RecordSource, local: DatasetSchema, name: string) {
	const place = placeOf(texts?.columns ?? [], name);
	// The names are not listed, because the first line of a file without a header is a record.
	if (place < 0) throw badColumn(name, "is not in the dataset");
	const found = texts!.columns[place]!.name;
	const used = [...idColumnsOf(local), ...(local.label.kind === "none" ? [] : [local.label.column])];
	if (used.some((one) => caseless(one) === caseless(found))) throw badColumn(name, "is the label or an id");
	if (columnsOf(local.features).some((one) => one.name === normalText(found)))
		throw badColumn(name, "has another name in the schema, which you must use");
	return { place, name: found, as: { ...ANY_NUMBER, name: normalText(found) } };
}

/** Without `texts`, the engine parses no column by itself. It would fail on a score such as NA. */
function withFormats(location: StreamedLocation, added: DecidedFormats): StreamedLocation {
	const reading = <Part extends { readonly formats?: DecidedFormats | undefined }>(part: Part) => ({
		...part,
		texts: undefined,
		formats: part.formats && [...part.formats, ...added],
	});
	if (location.kind !== "folder") return reading(location);
	const files = location.files.map((file) =>
		file.delivery ? { ...file, delivery: reading(file.delivery) } : file,
	);
	return { ...reading(location), files };
}

function badColumn(column: string, why: string): AlthingError {
	return new AlthingError(
		"evaluation.bad_column",
		`Column "${column}" ${why}. Name a column that holds your current model's scores.`,
		{ column },
	);
}
