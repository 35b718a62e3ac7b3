/** The plan of a training whose job the node chose. */
import { z } from "zod";
import { jsonObject } from "../common.ts";

export const trainingPlan = z.object({
	/** Identifies the job apart from its name, purpose and waiting. Every client gets the same for the same request. */
	hash: z.string(),
	/** The job, for `job.submit`. */
	job: jsonObject,
	/** `reason` is a clause that follows "because". */
	model: z.object({ kind: z.string(), reason: z.string() }),
	/** A sentence each on the model, the settings and the privacy. */
	reasons: z.array(z.string()),
	exact: z
		.literal(true)
		.optional()
		.describe(
			"The training has no noise and no privacy guarantee. Its `cost` is zero, because it spends no budget.",
		),
	cost: z.object({
		/** The guarantee of the job together with the releases before it. */
		epsilon: z.number(),
		delta: z.number(),
		/** The job's own guarantee. */
		jobEpsilon: z.number(),
		jobDelta: z.number(),
		/** What the ledger would count for all of it, if it were the dataset's only charge. */
		ledgerEpsilon: z.number(),
	}),
});

export type TrainingPlanView = z.infer<typeof trainingPlan>;
