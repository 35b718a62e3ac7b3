/** Opens a file of records that is not registered. */

import type { RecordSource } from "#src/data/columns.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { checkFile, type UnregisteredFile } from "../../data/checkedFile.ts";
import { UNDESCRIBED_READING } from "../../data/describing/undescribed.ts";
import type { StreamSettings } from "../../data/sources/location.ts";
import { openLocation } from "../../data/sources/openLocation.ts";

export interface RowsOptions extends Omit<UnregisteredFile, "path" | "settings"> {
	/** The node's limits, if the node reads the file. */
	readonly limits?: StreamSettings | undefined;
	/** Ends every pass over the file. */
	readonly signal?: AbortSignal | undefined;
	/** Receives warnings for the operator about how the file was read. */
	readonly warn?: ((warning: string) => void) | undefined;
}

/** @param folder the directory for copies of the file */
export function describeFile(path: string, folder: string, options: RowsOptions): UnregisteredFile {
	return { ...options, path, settings: { ...(options.limits ?? UNDESCRIBED_READING), copiesFolder: folder } };
}

/** Checks a file that must have exactly the columns of a schema, and returns a function that opens it for one pass. */
export async function tableOpener(
	path: string,
	folder: string,
	description: DatasetSchema,
	options: RowsOptions,
): Promise<() => Promise<RecordSource>> {
	const file = describeFile(path, folder, options);
	const { location, warnings } = await checkFile(file, description, options.signal);
	for (const warning of warnings) options.warn?.(warning);
	return () => openLocation(location, description, file.settings);
}
