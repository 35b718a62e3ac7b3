/** What a new file takes over from the files of the same dataset that were read before it. */
import type { EarlierFormat } from "#src/data/formats/decideFormats.ts";
import type { InheritedFormat } from "../files/textFormat.ts";
import { mayHoldDurations } from "./durationUnits.ts";
import {
	dialectOf,
	type FileLocation,
	type FolderLocation,
	type StreamedLocation,
	textFormatsOf,
} from "./location.ts";

export interface EarlierReading {
	/** The latest delivery's, whose columns the new files must have. Absent if they are registered anew. */
	readonly location?: FileLocation | FolderLocation;
	/** The latest files that may hold durations. */
	readonly typed?: StreamedLocation | undefined;
	/** The format of the latest text file. */
	readonly text?: InheritedFormat | undefined;
	/** The latest format of each column, by its name in the new files. Files of its `dialect` inherit it. */
	readonly formats: readonly (EarlierFormat & { readonly dialect?: string | undefined })[];
}

/** Returns the reading of an earlier registration. */
export function readingAt(location: StreamedLocation): EarlierReading {
	const dialect = dialectOf(location);
	const formats = (location.formats ?? []).map((format) => ({ ...format, dialect }));
	return {
		text: inheritedFormatAt(location),
		formats,
		...(mayHoldDurations(location) && { typed: location }),
	};
}

export function inheritedFormatAt(location: StreamedLocation): InheritedFormat | undefined {
	const format = textFormatsOf(location).at(-1);
	if (format === undefined) return undefined;
	const { separator, encoding, header, trailingSeparator } = format;
	return { separator, encoding, header, trailingSeparator };
}

/** @param hasTypedNumbers whether the new files write numbers with a point, whatever their texts have */
export function earlierFormatsFor(
	found: StreamedLocation,
	{ location, formats }: EarlierReading,
	hasTypedNumbers: boolean,
): EarlierFormat[] {
	const own = dialectOf(found);
	return formats.map(({ dialect, ...format }) => ({
		...format,
		isInherited: dialect === own && !(hasTypedNumbers && format.decimal === "comma"),
		isCompared: location !== undefined,
	}));
}
