/** Entries about keys that a job matches exactly against a dataset. */
import { z } from "zod";
import { count } from "./facts.ts";

export const psiEntries = {
	"job.keys_queried": z
		.object({
			/** The job's total so far, including padding. */
			keys: count,
			/** The total for the dataset's account within 365 days, including this job. */
			keysThisYear: count,
		})
		.describe("Other organizations tested this many keys against the dataset."),
};
