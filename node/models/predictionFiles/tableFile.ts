/** Opens a file of records that is not registered. */

import type { RecordSource } from "#src/data/columns.ts";
import type { StatedFormats } from "#src/data/features/columnFormat.ts";
import type { Mapping } from "#src/data/mapping/keys.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { UNDESCRIBED_READING } from "../../data/describing/undescribed.ts";
import type { DurationReading } from "../../data/sources/durationUnits.ts";
import type { StreamSettings } from "../../data/sources/location.ts";
import { examined, openLocation } from "../../data/sources/openLocation.ts";

export interface RowsOptions {
	/** The sheet to read, if the file is a workbook. */
	readonly sheet?: string | undefined;
	readonly stated?: StatedFormats | undefined;
	readonly mapping?: Mapping | undefined;
	/** Set if the file is that of the model's dataset. */
	readonly isRegistered?: boolean | undefined;
	/** Set for a prediction: how the model's dataset reads durations, as far as that is known. */
	readonly trainedOn?: readonly DurationReading[] | undefined;
	/** The node's limits, if the node reads the file. */
	readonly limits?: StreamSettings | undefined;
	/** Ends every pass over the file. */
	readonly signal?: AbortSignal | undefined;
	/** Receives warnings for the operator about how the file was read. */
	readonly warn?: ((warning: string) => void) | undefined;
}

/**
 * Inspects a file the way the node inspects a new dataset.
 * @param folder the directory for copies of the file
 * @param readAs the schema that decodes the cells, once `description` has decided their formats
 * @returns a function that opens the file for one pass
 */
export async function tableOpener(
	path: string,
	folder: string,
	description: DatasetSchema,
	{
		sheet,
		stated,
		mapping,
		isRegistered,
		trainedOn,
		signal,
		warn,
		limits = UNDESCRIBED_READING,
	}: RowsOptions,
	readAs = description,
): Promise<() => Promise<RecordSource>> {
	const settings = { ...limits, copiesFolder: folder };
	const { location, warnings } = await examined(
		{ kind: "file", path, sheet, stated, mapping },
		description,
		settings,
		{ isRegistered, trainedOn, signal },
	);
	for (const warning of warnings) warn?.(warning);
	return () => openLocation(location, readAs, settings);
}
