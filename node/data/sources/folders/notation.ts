/** The one notation of a CSV folder's raw codes (files/notation.ts), which each file infers from its first cells. */
import type { DecidedFormats } from "../../../../src/data/features/columnFormat.ts";
import type { FolderLocation } from "../location.ts";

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
	const notation = {
		decimal: isConfirmed || rows[","] > rows["."] ? "," : ".",
		...(slashDates && { slashDates }),
	} as const;
	const files = folder.files.map((file) =>
		file.format ? { ...file, format: { ...file.format, ...notation } } : file,
	);
	return { ...folder, files };
}
