/** Examines a file that is not registered, and gives its rows the checks of a registration. */
import { chunksUntil } from "../../src/data/cancellation.ts";
import type { StatedFormats } from "../../src/data/features/columnFormat.ts";
import type { Mapping } from "../../src/data/mapping/keys.ts";
import type { DatasetSchema } from "../../src/data/schema.ts";
import { createRecordSurvey, requireOnlyRecords, settleCodes, warnOfNonRecords } from "./report.ts";
import type { DurationReading } from "./sources/durationUnits.ts";
import type { StreamedLocation, StreamSettings } from "./sources/location.ts";
import { closingAfter, examined, openLocation } from "./sources/openLocation.ts";

export interface UnregisteredFile {
	readonly path: string;
	readonly sheet?: string | undefined;
	readonly stated?: StatedFormats | undefined;
	readonly mapping?: Mapping | undefined;
	/** Set if the file is that of the model's dataset. */
	readonly isRegistered?: boolean | undefined;
	/** How the model's dataset reads durations, as far as that is known. */
	readonly trainedOn?: readonly DurationReading[] | undefined;
	/** Set if the user has confirmed the rows and values that would otherwise stop the command. */
	readonly accept?: boolean | undefined;
	readonly settings: StreamSettings;
}

/**
 * Reads the whole file.
 * @returns `header` lacks the columns of row names
 * @throws AlthingError `data.not_records`, `data.unlikely_values`, and as {@link examined}
 */
export async function checkFile(
	file: UnregisteredFile,
	description: DatasetSchema,
	signal?: AbortSignal,
): Promise<{ location: StreamedLocation; header: string[]; warnings: string[] }> {
	const { path, sheet, stated, mapping, settings, isRegistered, trainedOn } = file;
	const unread = { kind: "file", path, sheet, stated, mapping } as const;
	const { location, warnings } = await examined(unread, description, settings, {
		isRegistered,
		trainedOn,
		signal,
	});

	return closingAfter(
		openLocation(location, description, settings, { raw: true, signal }),
		async (source) => {
			const survey = createRecordSurvey(description);
			for await (const chunk of chunksUntil(source, signal)) survey.add(chunk);
			const summary = await survey.summary(source.columns, source.texts);
			if (!file.accept) requireOnlyRecords(summary);
			const codes = settleCodes(summary, file);

			const header = (source.texts?.columns ?? []).flatMap(({ name, isRowNames }) =>
				isRowNames ? [] : name,
			);
			return {
				location,
				header,
				warnings: [...warnings, ...warnOfNonRecords(summary).map(({ message }) => message), ...codes],
			};
		},
	);
}
