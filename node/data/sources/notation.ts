/** The notation of a location's raw codes (files/notation.ts), which each text file infers from its first cells. */
import type { DecidedFormats } from "../../../src/data/features/columnFormat.ts";
import type { LegacyNotation } from "../files/legacyRawCode.ts";
import type { TextFormat } from "../files/textFormat.ts";
import { type FileLocation, type FolderLocation, type StreamedLocation, textFormatsOf } from "./location.ts";

/**
 * Returns a location whose notation has the decimal mark of the schema's columns, if they have one. Unlike the vote of
 * the first cells, no single record decides that mark.
 * @param isFrozen whether a legacy split hashes the raw codes, so that the vote must stand
 */
export function withNotation(
	location: StreamedLocation,
	formats: DecidedFormats,
	isFrozen = false,
): StreamedLocation {
	const voted = location.kind === "folder" ? inOneNotation(location, formats) : location;
	const [format] = textFormatsOf(voted);
	const marks = new Set(formats.flatMap(({ decimal }) => decimal ?? []));
	if (isFrozen || format === undefined || format.sheet !== undefined || marks.size !== 1) return voted;
	return inNotation(voted, { ...format, decimal: marks.has("comma") ? "," : "." });
}

/**
 * Gives a cell the same raw code in every file, also in one whose own cells do not reveal the notation. A few cells such
 * as `3,4` in a small file must not turn all other fractions into texts, which would hide them from overlap detection.
 * @param formats of the schema's columns, decided over all files
 */
function inOneNotation(folder: FolderLocation, formats: DecidedFormats): FolderLocation {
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

/** Returns the distinct notations of earlier files that new text files do not have. Typed sources have a point. */
export function otherNotations(
	added: StreamedLocation,
	earlier: StreamedLocation | undefined,
): LegacyNotation[] {
	const [own] = textFormatsOf(added);
	if (own === undefined || earlier === undefined) return [];

	const texts = textFormatsOf(earlier);
	const notations: LegacyNotation[] = texts.length > 0 ? texts : [{ ...own, decimal: "." }];
	const nameOf = ({ decimal, slashDates }: LegacyNotation) => `${decimal}${slashDates}`;
	const byName = new Map(
		notations.map((one) => [nameOf(one), { decimal: one.decimal, slashDates: one.slashDates }]),
	);
	byName.delete(nameOf(own));
	return [...byName.values()];
}
