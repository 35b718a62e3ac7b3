/** Warns before a training without noise on a registered dataset, whose job the node submits without a pause. */
import { AlthingError } from "#crypto/error.ts";
import type { TrainPlanRequest } from "../../api/jobs/trainings.ts";
import { TRAINING_UNAPPROVED } from "../../jobs/status/unapproved.ts";
import { READING } from "../data/passProgress.ts";
import type { Follower } from "./result/following.ts";

export async function warnIfUnapproved({ client, out }: Follower, request: TrainPlanRequest): Promise<void> {
	if (!request.exact) return;
	try {
		const { job } = await client.call("train.plan", request, READING);
		const { unapprovedNote } = await client.call("job.check", { file: JSON.stringify(job) }, READING);
		if (unapprovedNote !== undefined) out.alwaysNote(`warning: ${TRAINING_UNAPPROVED}`);
	} catch (error) {
		// The start reports its own refusals, and a warning must not add any.
		if (!(error instanceof AlthingError)) throw error;
	}
}
