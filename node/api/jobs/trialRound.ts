/** The outcome of `trainer.trial`. It depends on the records and has no noise, so only admins get it. */
import { z } from "zod";

export const trialRound = z.object({
	/** How long the app took to train. */
	seconds: z.number(),
	/** The number of examples, batches or steps by which a job would weight the update. */
	weight: z.number(),
	/** The metrics of the training that a job would report by default. */
	metrics: z.array(z.string()),
	/** How long a round waits, if the project sets that. */
	timeoutSeconds: z.number().optional(),
	/** Whether the process starts again. Otherwise, whoever started it must restart it. */
	restarts: z.boolean(),
});

export type TrialRound = z.infer<typeof trialRound>;
