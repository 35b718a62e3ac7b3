/** The plan of a training whose job the node chose. */
import { z } from "zod";
import { jsonObject } from "../common.ts";

export const trainingPlan = z.object({
	/**
	 * A hash of the job, excluding its name, purpose and waiting options. The same request gives the same hash
	 * in every client.
	 */
	hash: z.string(),
	/** The job, for `job.submit`. */
	job: jsonObject,
	/** The chosen kind of model. `reason` explains the choice, as a clause that can follow "because". */
	model: z.object({ kind: z.string(), reason: z.string() }),
	/** Sentences that explain the choice of model, the settings and the privacy parameters. */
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
		/**
		 * The epsilon that the ledger would report for the job and the releases before it, if the dataset
		 * had no other charges.
		 */
		ledgerEpsilon: z.number(),
	}),
});

export type TrainingPlanView = z.infer<typeof trainingPlan>;
