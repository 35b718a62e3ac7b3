/** Finds the files that keep a job from reading its dataset. */
import { setTimeout } from "node:timers/promises";
import type { Datasets } from "../../data/datasets.ts";
import { LostFiles, lostFilesText } from "../../data/sources/registeredFiles.ts";
import { pinnedIfPresent } from "../admission/deliveries.ts";
import type { JobRuntime } from "../runtime/jobRuntime.ts";

/** A view does not wait while a large file that was restored is compared. */
const TIMEOUT_MS = 3000;

/** Returns a text for the operator, or undefined if no file is known to be lost. */
export async function lostFilesOf(
	datasets: Datasets,
	job: Pick<JobRuntime, "jobId" | "spec">,
): Promise<string | undefined> {
	const dataset = pinnedIfPresent(datasets, job);
	if (dataset === undefined) return undefined;

	const failure = datasets.requireUnchanged(dataset).catch((error: unknown) => error);
	const error = await Promise.race([failure, setTimeout(TIMEOUT_MS, undefined, { ref: false })]);
	return error instanceof LostFiles ? lostFilesText(error.files) : undefined;
}
