/** What an acceptance states about the member's budget and file, besides the acceptance itself. */
import { z } from "zod";

export const budgetLimitsSchema = z.strictObject({
	epsilonLimit: z.number().positive().max(1e6),
	deltaLimit: z.number().min(1e-30).lt(1),
	weights: z.enum(["broad", "peaked"]),
});
/** The limits by which a dataset's account composes its charges. */
export type BudgetLimits = z.infer<typeof budgetLimitsSchema>;

/** A job's schema has room for fewer columns than this. */
const MAX_COLUMNS = 4096;

export const acceptanceFactsSchema = z.strictObject({
	/**
	 * Stated for a measurement that a training follows. Ledgers with other limits count the same training differently, and
	 * the proposer fits it to all of them.
	 */
	budgetLimits: budgetLimitsSchema.optional(),
	/** Whether the member leaves out its oldest deliveries, because their budget is spent. */
	omitsDeliveries: z.literal(true).optional(),
	/** Stated for a job that takes the members' files: the features that this member's file lacks, as indices from 0. */
	absentColumns: z.array(z.int().min(0).lt(MAX_COLUMNS)).min(1).max(MAX_COLUMNS).optional(),
});
export type AcceptanceFacts = z.infer<typeof acceptanceFactsSchema>;

/** Returns only the facts that are present, because canonical CBOR cannot encode `undefined`. */
export function pickFacts({
	budgetLimits,
	omitsDeliveries,
	absentColumns,
}: AcceptanceFacts): AcceptanceFacts {
	return {
		...(budgetLimits && { budgetLimits }),
		...(omitsDeliveries && { omitsDeliveries }),
		...(absentColumns && { absentColumns }),
	};
}
