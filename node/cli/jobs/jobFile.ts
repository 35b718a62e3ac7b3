/** Reads and checks a job spec or a release before it is sent, so that errors name line and column. */

import { parseOpenJob } from "../../../src/catalog/protocolChoice.ts";
import { parseAnyJob } from "../../../src/catalog/specification.ts";
import { catalog } from "../../../src/data/catalog.ts";
import { type DatasetSchema, placeWarning } from "../../../src/data/schema.ts";
import { readSpecification } from "../../../src/jobs/specification.ts";
import { queryReleaseSchema } from "../../../src/techniques/queries/release.ts";
import { tuningSchema } from "../../../src/techniques/training/tuning.ts";
import { readInput } from "../common/inputFile.ts";

/**
 * A job as it is submitted: `protocol: automatic` is the node's to fill in.
 * Throws as {@link readJobFile}.
 */
export async function readOpenJobFile(
	path: string,
	onNote?: (note: string) => void,
): Promise<Record<string, unknown>> {
	return { ...parseOpenJob(await readInput(path), path, onNote) };
}

/**
 * Throws `usage.unreadable_file`, `job.invalid_file`, `job.invalid`.
 * @param onNote is told what a job of an earlier version is proposed as
 */
export async function readJobFile(
	path: string,
	onNote?: (note: string) => void,
): Promise<Record<string, unknown>> {
	return { ...parseAnyJob(await readInput(path), path, onNote) };
}

/** What to tell whoever submits a job whose file describes its records by their places; nothing of built-in sets. */
export function jobFileWarning({ data }: Record<string, unknown>): string | undefined {
	const { description } = data as { readonly description?: DatasetSchema };
	const isBuiltIn = [...catalog.values()].some((known) => known.description.name === description?.name);
	return description === undefined || isBuiltIn ? undefined : placeWarning(description);
}

/** Throws `usage.unreadable_file`, `job.invalid_file`. */
export async function readReleaseFile(path: string): Promise<Record<string, unknown>> {
	return readSpecification(await readInput(path), path, queryReleaseSchema);
}

/** Throws `usage.unreadable_file`, `job.invalid_file`. */
export async function readTuningFile(path: string): Promise<Record<string, unknown>> {
	return readSpecification(await readInput(path), path, tuningSchema);
}
