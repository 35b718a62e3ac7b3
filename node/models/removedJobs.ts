/**
 * The jobs whose models and round data an operator has removed (node/disk). A job's entry is durable before any of its
 * data is deleted, so every reader refuses it from then on, whatever is still on disk.
 */
import { z } from "zod";
import { AlthingError } from "../../crypto/error.ts";
import { defineCollection } from "../store/collection.ts";
import type { Collection, Store } from "../store/index.ts";

const removalSchema = z.strictObject({
	removedAt: z.iso.datetime(),
	/** The hashes on the cards of the job's models. */
	models: z.array(z.string()),
	/** The members that may learn of the removal. */
	participants: z.array(z.string()),
	/** What the job's run showed last: its rounds, its view as JSON, and the blob with its answer as JSON. */
	run: z.strictObject({ round: z.int(), view: z.string(), answer: z.string().optional() }).optional(),
});
export type Removal = z.infer<typeof removalSchema>;
export const REMOVED_JOBS = defineCollection("removed-jobs", removalSchema, "keep");

/** By job id. */
export function removedJobs(store: Pick<Store, "collection">): Collection<Removal> {
	return store.collection(REMOVED_JOBS);
}

export function removalText(jobId: string, { removedAt }: Pick<Removal, "removedAt">): string {
	return `The models and round data of job ${jobId.slice(0, 12)} were removed from this node on ${removedAt.slice(0, 10)} to free disk space.`;
}

export function modelRemoved(jobId: string, removal: Removal): AlthingError {
	return new AlthingError(
		"model.removed",
		`${removalText(jobId, removal)} Use a file that was exported earlier, or export the model at another participant.`,
		{ job: jobId },
	);
}

export function jobRemoved(jobId: string, removal: Pick<Removal, "removedAt">): AlthingError {
	return new AlthingError(
		"job.removed",
		`${removalText(jobId, removal)} It cannot continue here. Submit a new job instead.`,
		{ job: jobId },
	);
}
