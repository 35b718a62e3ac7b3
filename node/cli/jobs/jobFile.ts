/**
 * Reads and checks job, release and tuning files before they are sent, so that errors can name the line and
 * column.
 */

import { parseOpenJob } from "../../../src/catalog/protocolChoice.ts";
import { parseAnyJob } from "../../../src/catalog/specification.ts";
import { catalog } from "../../../src/data/catalog.ts";
import { columnOrderWarning, type DatasetSchema } from "../../../src/data/schema.ts";
import { readSpecification } from "../../../src/jobs/specification.ts";
import { queryReleaseSchema } from "../../../src/techniques/queries/release.ts";
import { tuningSchema } from "../../../src/techniques/training/tuning.ts";
import { readInput } from "../common/inputFile.ts";

/**
 * Reads a job for submission. It leaves `protocol: automatic` for the node to resolve.
 * @throws AlthingError as {@link readJobFile}
 */
export async function readOpenJobFile(path: string): Promise<Record<string, unknown>> {
	return { ...parseOpenJob(await readInput(path), path) };
}

/**
 * Reads a job file of any technique.
 * @param onNote receives a notice if a retired option was replaced
 * @throws AlthingError `usage.unreadable_file`, `job.invalid_file`, `job.invalid`
 */
export async function readJobFile(
	path: string,
	onNote?: (note: string) => void,
): Promise<Record<string, unknown>> {
	return { ...parseAnyJob(await readInput(path), path, onNote) };
}

/** Returns a warning if the job's schema identifies columns by position. Built-in datasets get none. */
export function jobFileWarning({ data }: Record<string, unknown>): string | undefined {
	const { description } = data as { readonly description?: DatasetSchema };
	const isBuiltIn = [...catalog.values()].some((known) => known.description.name === description?.name);
	return description === undefined || isBuiltIn ? undefined : columnOrderWarning(description);
}

/**
 * Reads a file of queries for `althing query release`.
 * @throws AlthingError `usage.unreadable_file`, `job.invalid_file`
 */
export async function readReleaseFile(path: string): Promise<Record<string, unknown>> {
	return readSpecification(await readInput(path), path, queryReleaseSchema);
}

/**
 * Reads a tuning file.
 * @throws AlthingError `usage.unreadable_file`, `job.invalid_file`
 */
export async function readTuningFile(path: string): Promise<Record<string, unknown>> {
	return readSpecification(await readInput(path), path, tuningSchema);
}
