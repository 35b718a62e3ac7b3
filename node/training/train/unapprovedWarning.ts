/** Finds out whether a training without noise would run without a second person's approval. */
import { AlthingError } from "#crypto/error.ts";
import { TRAINING_UNAPPROVED } from "../../jobs/status/unapproved.ts";
import { buildWishes } from "../models.ts";
import type { NodeSteps } from "../run.ts";
import { buildOpenJob, type Training } from "./trainingJob.ts";

/** Returns the warning to show before the job is submitted, if there is one. */
export async function listUnapprovedWarnings(
	planJob: NodeSteps["planJob"],
	training: Training,
): Promise<string[]> {
	if (!training.options.exact) return [];
	try {
		const { unapprovedNote } = await planJob(buildOpenJob(training), buildWishes(training.options));
		return unapprovedNote === undefined ? [] : [TRAINING_UNAPPROVED];
	} catch (error) {
		// The submission reports its own refusals, and a warning must not add any.
		if (error instanceof AlthingError) return [];
		throw error;
	}
}
