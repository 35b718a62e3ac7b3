/** What an acceptance states about the member's budget, besides the acceptance itself. */
import { z } from "zod";

export const budgetLimitsSchema = z.strictObject({
	epsilonLimit: z.number().positive().max(1e6),
	deltaLimit: z.number().min(1e-30).lt(1),
	weights: z.enum(["broad", "peaked"]),
});
/** The limits by which a dataset's account composes its charges. */
export type BudgetLimits = z.infer<typeof budgetLimitsSchema>;

export const acceptanceFactsSchema = z.strictObject({
	/**
	 * Stated for a measurement that a training follows. Ledgers with other limits count the same training differently, and
	 * the proposer fits it to all of them.
	 */
	budgetLimits: budgetLimitsSchema.optional(),
	/** Whether the member leaves out its oldest deliveries, because their budget is spent. */
	omitsDeliveries: z.literal(true).optional(),
});
export type AcceptanceFacts = z.infer<typeof acceptanceFactsSchema>;

/** Returns only the facts that are present, because canonical CBOR cannot encode `undefined`. */
export function pickFacts({ budgetLimits, omitsDeliveries }: AcceptanceFacts): AcceptanceFacts {
	return { ...(budgetLimits && { budgetLimits }), ...(omitsDeliveries && { omitsDeliveries }) };
}
