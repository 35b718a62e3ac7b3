/** The key that names a submitter without records, such as a coordinating centre, as a recipient of the job's result. */
import { z } from "zod";
import { isPeerId } from "#crypto/primitives/identity.ts";

/** In a job file, it keeps the submitting node from naming itself. No signed job has this value. */
export const NO_RECIPIENT = "none";

// A default in the schema would change the hash of stored jobs.
export const recipientKey = {
	recipient: z
		.union([z.literal(NO_RECIPIENT), z.string().max(64).refine(isPeerId, "must be none, or left out")])
		.optional()
		.describe(
			"The member that receives the result without contributing records. The submitting node fills in its own peer ID if it does not have the dataset in `data.set`. With `none`, such a submitter does not receive the result, and the job runs for the other members only. Any other value in a job file is replaced.",
		),
};
