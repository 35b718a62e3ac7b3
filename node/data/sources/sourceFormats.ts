/**
 * Detects the number and date formats of a source's columns. They are stored with the location and used by
 * every later pass.
 */

import { AlthingError } from "#crypto/error.ts";
import { chunksUntil } from "#src/data/cancellation.ts";
import type { RecordSource, SourceTexts } from "#src/data/columns.ts";
import { withClusterColumns } from "#src/data/features/clusterColumns.ts";
import type { DecidedFormats } from "#src/data/features/columnFormat.ts";
import { decideFormats, type FormatRequest } from "#src/data/formats/decideFormats.ts";
import type { Convention } from "#src/data/formats/formatChoice.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { needsCopy } from "../files/textBytes.ts";
import { CellCounts } from "./columns/cellCounts.ts";
import { type DurationRequest, withDurationUnits } from "./durationUnits.ts";
import { type EarlierReading, earlierFormatsFor } from "./earlierReading.ts";
import { describedColumns, rowNamesWarning } from "./engine/rowNames.ts";
import { labelColumn } from "./engine/table.ts";
import { type StreamedLocation, textFormatsOf } from "./location.ts";
import { inOneNotation } from "./notation.ts";

/** Returns how strongly this kind of source implies that the point in 1.234 is a decimal mark. */
export function pointConventionOf(location: StreamedLocation): Convention {
	const { kind } = location.kind === "folder" ? location.files[0]! : location;
	const [format] = textFormatsOf(location);
	if (kind === "json" || format?.sheet !== undefined) return "firm";
	return format === undefined || format.separator === "," || format.blankSeparated ? "weak" : "none";
}

/** Reads all records once, under guessed formats. */
export type EarlyPass = (guessed: StreamedLocation, counts: CellCounts) => Promise<void>;

interface Deciding
	extends Pick<FormatRequest, "stated" | "gather">,
		Pick<DurationRequest, "isRegistered" | "kept" | "doubt"> {
	readonly earlier?: EarlierReading | undefined;
	readonly signal: AbortSignal | undefined;
	/** A pass that the caller needs anyway. If the first records show the right formats, they need no pass of their own. */
	readonly earlyPass?: EarlyPass | undefined;
}

/**
 * @param source the location's source, with all columns of a text file opened as text
 * @returns the location with its formats, and warnings for the operator
 * @throws AlthingError `data.pass_ended`, and the errors of {@link decideFormats} and {@link withDurationUnits}
 */
export async function withFormats(
	given: StreamedLocation,
	source: RecordSource,
	description: DatasetSchema,
	{ stated, signal, earlyPass, isRegistered, kept, doubt, gather, earlier }: Deciding,
): Promise<{ readonly location: StreamedLocation; readonly warnings: readonly string[] }> {
	const { name, texts } = source;
	if (texts === undefined) return { location: given, warnings: [] };
	const header = texts.columns.map((column) => column.name);
	const { features, label, ignoredRowNames, unlistedCount } = describedColumns(
		withClusterColumns(description),
		texts.columns,
		name,
	);
	const described = [
		...features,
		...(label === undefined ? [] : [{ ...label, as: labelColumn(description) }]),
	];
	const pointConvention = pointConventionOf(given);
	const request = {
		source: name,
		texts: textsUntil(source, signal),
		gather,
		earlier: earlier && earlierFormatsFor(given, earlier, pointConvention === "firm"),
		columns: described.map(({ place, as }) => ({ place, as, name: header[place]! })),
		stated,
		pointConvention,
	};
	const withDurations = (formats: DecidedFormats) =>
		withDurationUnits(formats, {
			...{ source: name, columns: texts.columns, features, mapping: given.mapping },
			...{ isRegistered, kept, doubt },
			label: label && { place: label.place, as: description.label },
			earlier: earlier?.location && [...earlier.formats],
		});
	const { warnings: ofDurations } = withDurations([]);

	const { groups } = request.texts;
	async function* countedEarly(places: readonly number[]) {
		const counts = new CellCounts(places, source.records!);
		try {
			const guess = await decideFormats({ ...request, texts: firstChunkOf(request.texts) });
			await earlyPass!({ ...given, formats: withDurations(guess.formats).formats }, counts);
			yield counts.groups();
		} catch (error) {
			// The guess may be the cause. Any other fault shows again, in its turn.
			if (!(error instanceof AlthingError) || error.code === "data.pass_ended") throw error;
			yield* groups!(places);
		}
	}
	// A second reader would take the disk space of a second copy, or of a second download.
	const isEarly = groups && earlyPass && "path" in given && !textFormatsOf(given).some(needsCopy);
	const { plain, ...decided } = await decideFormats(
		isEarly ? { ...request, texts: { ...request.texts, groups: countedEarly } } : request,
	);
	const { formats } = withDurations(decided.formats);
	const absent = (("columns" in given && given.columns) || []).filter(({ isAbsent }) => isAbsent);
	const warnings = [
		...(texts.warnings ?? []),
		...(unlistedCount ? [`Columns that the schema does not name are ignored: ${unlistedCount}.`] : []),
		...ignoredRowNames.filter((one) => !absent.some(({ name }) => name === one)).map(rowNamesWarning),
		...described.flatMap(({ place }) => texts.columns[place]!.warning ?? []),
		...decided.warnings,
		...ofDurations,
	];
	const location = given.kind === "folder" ? inOneNotation(given, formats) : given;
	const dialects = textFormatsOf(location);
	const [format] = dialects;
	// Blank rows are left out after their cells are parsed, so the evidence has not seen them.
	if (!("path" in location) || format === undefined || dialects.some(({ blankRows }) => blankRows !== "none"))
		return { location: { ...location, formats }, warnings };
	// The engine parses plain numbers faster than reading them as text, but supports only one decimal mark per
	// file.
	const parsed = new Set(plain[format.decimal === "," ? "comma" : "point"]);
	const unparsed = described.filter(({ as, place }) => as.kind === "number" && !parsed.has(place));
	return { location: { ...location, formats, texts: unparsed.map(({ place }) => place) }, warnings };
}

function firstChunkOf(texts: SourceTexts): SourceTexts {
	return {
		columns: texts.columns,
		async *chunks(...asked) {
			for await (const chunk of texts.chunks(...asked)) return yield chunk;
		},
	};
}

/** Returns a table's texts, whose passes end when the signal aborts. */
export function textsUntil(source: RecordSource, signal: AbortSignal | undefined): SourceTexts {
	const { name } = source;
	const texts = source.texts!;
	const { groups } = texts;
	const interrupt = () => source.interrupt();
	return {
		...texts,
		chunks: (...asked) => chunksUntil({ name, interrupt, chunks: () => texts.chunks(...asked) }, signal),
		groups: groups && ((places) => chunksUntil({ name, interrupt, chunks: () => groups(places) }, signal)),
	};
}
