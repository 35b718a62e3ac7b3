/**
 * Reads and checks job, release and tuning files before they are sent, so that errors can name the line and
 * column.
 */

import { withLink } from "#src/audit/memberNames.ts";
import { parseOpenJob } from "#src/catalog/protocolChoice.ts";
import { parseAnyJob } from "#src/catalog/specification.ts";
import { omitUnwrittenDefaults } from "#src/catalog/unsetValues.ts";
import { catalog } from "#src/data/catalog.ts";
import { columnOrderWarning, type DatasetSchema } from "#src/data/schema.ts";
import { readSpecification } from "#src/jobs/specification.ts";
import { queryReleaseSchema } from "#src/techniques/queries/release.ts";
import { tuningSchema } from "#src/techniques/training/tuning.ts";
import { textWithPeerIds } from "../../federation/namesInJobFiles.ts";
import { addStepToError, readWrittenJob } from "../../jobs/status/nextSteps.ts";
import { readInput } from "../common/inputFile.ts";
import type { Session } from "../common/session.ts";

/**
 * Reads a job for submission. It leaves `protocol: automatic` for the node to resolve.
 * @param client asked for the members if the file has their names or short ids
 * @throws AlthingError `federation.ambiguous_member`, or as {@link readJobFile}
 */
export async function readOpenJobFile(
	path: string,
	client: Session["client"],
): Promise<Record<string, unknown>> {
	const roster = async () => (await (await client()).call("federation.show", {})).members.map(withLink);
	// Without a federation no name resolves, and the file's own error is the useful one.
	const text = await textWithPeerIds(await readInput(path), () => roster().catch(() => []));
	try {
		return omitUnwrittenDefaults({ ...parseOpenJob(text, path) }, text);
	} catch (error) {
		// The file has not reached the node, so its next step is checked without the dataset's schema.
		throw await addStepToError(error, readWrittenJob(text), async () => ({ problems: [] }));
	}
}

/**
 * Reads a job file of any technique.
 * @throws AlthingError `usage.unreadable_file`, `job.invalid_file`, `job.invalid`
 */
export async function readJobFile(path: string): Promise<Record<string, unknown>> {
	return { ...parseAnyJob(await readInput(path), path) };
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
