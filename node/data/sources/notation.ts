/** The notation of a location's raw codes (files/notation.ts), which each text file infers from its first cells. */
import type { DecidedFormats } from "#src/data/features/columnFormat.ts";
import type { LegacyNotation } from "../files/legacyRawCode.ts";
import type { TextFormat } from "../files/textFormat.ts";
import { type FileLocation, type FolderLocation, type StreamedLocation, textFormatsOf } from "./location.ts";

/**
 * Returns the location to sketch, if its first cells vote for another decimal mark than its schema's columns have. One
 * cell can tip that vote, but not the columns' mark. Stored digests and splits keep the vote.
 */
export function inColumnsNotation(location: StreamedLocation): StreamedLocation | undefined {
	const [format] = textFormatsOf(location);
	const marks = new Set(location.formats?.flatMap(({ decimal }) => decimal ?? []));
	if (format === undefined || format.sheet !== undefined || marks.size !== 1) return undefined;
	const decimal = marks.has("comma") ? "," : ".";
	return decimal === format.decimal ? undefined : asTextsIn(location, { ...format, decimal });
}

/** Returns a location that is read in another notation. The engine would parse plain numbers with its mark. */
export function asTextsIn(location: StreamedLocation, notation: LegacyNotation): StreamedLocation {
	return "path" in location ? { ...inNotation(location, notation), texts: undefined } : location;
}

/**
 * Gives a cell the same raw code in every file, also in one whose own cells do not reveal the notation. A few cells such
 * as `3,4` in a small file must not turn all other fractions into texts, which would hide them from overlap detection.
 * @param formats of the schema's columns, decided over all files
 */
export function inOneNotation(folder: FolderLocation, formats: DecidedFormats): FolderLocation {
	const rows = { ".": 0, ",": 0 };
	for (const { format, records } of folder.files) rows[format?.decimal ?? "."] += records;
	const isConfirmed = rows[","] > 0 && formats.some(({ decimal }) => decimal === "comma");
	const slashDates = folder.files.find(({ format }) => format?.slashDates)?.format?.slashDates;
	return inNotation(folder, { decimal: isConfirmed || rows[","] > rows["."] ? "," : ".", slashDates });
}

/** Returns a location whose text files have a notation. */
export function inNotation<Location extends StreamedLocation>(
	location: Location,
	{ decimal, slashDates }: LegacyNotation,
): Location {
	const noted = <File extends { readonly format?: TextFormat | undefined }>(file: File): File => {
		if (file.format === undefined) return file;
		const { slashDates: _, ...format } = file.format;
		return { ...file, format: { ...format, decimal, ...(slashDates && { slashDates }) } };
	};
	if (location.kind === "folder") return { ...location, files: location.files.map(noted) };
	return location.kind === "csv" ? { ...location, ...noted<FileLocation>(location) } : location;
}

/** Returns the distinct notations of other sources that new text files do not have. Typed sources have a point. */
export function otherNotations(
	added: StreamedLocation,
	others: readonly StreamedLocation[],
): LegacyNotation[] {
	const [own] = textFormatsOf(added);
	if (own === undefined) return [];

	const notations = others
		.map(textFormatsOf)
		.flatMap((texts): LegacyNotation[] => (texts.length > 0 ? texts : [{ ...own, decimal: "." }]));
	const nameOf = ({ decimal, slashDates }: LegacyNotation) => `${decimal}${slashDates}`;
	const byName = new Map(
		notations.map((one) => [nameOf(one), { decimal: one.decimal, slashDates: one.slashDates }]),
	);
	byName.delete(nameOf(own));
	return [...byName.values()];
}
