/** Differentially private queries on this organization's own datasets. */

import { z } from "zod";
import type { CallContext } from "../call.ts";
import type { JsonObject } from "../common.ts";
import { chargedForAnswer, jsonObject } from "../common.ts";

export const localAnswer = z.object({
	/** Under which the charge stands in the budget. */
	id: z.string(),
	answer: jsonObject,
	/** What the answer costs by itself. */
	charged: chargedForAnswer,
});

export const localRelease = z.object({
	id: z.string(),
	/** In the order asked. */
	answers: z.array(
		z.object({
			kind: z.string(),
			answer: z.union([z.number(), z.string()]),
			/** With 95 % probability the answer is no farther from the true one; ranks for a quantile, records for a mode. */
			error95: z.number(),
		}),
	),
	/** Why an answer may be further from the true value than its `error95`. */
	warnings: z.array(z.object({ code: z.string(), message: z.string() })).optional(),
	charged: chargedForAnswer,
});

export type LocalAnswer = z.infer<typeof localAnswer>;
export type LocalRelease = z.infer<typeof localRelease>;

export interface QueryService {
	/** Charges the data set's budget, then answers. Throws `query.invalid`, `data.not_found`, `budget.exceeded`. */
	ask(params: { dataset: string; query: JsonObject }, context: CallContext): Promise<LocalAnswer>;
	/** Several queries by the exponential mechanism, one epsilon divided over them. Throws as `ask` does. */
	release(params: { dataset: string; release: JsonObject }, context: CallContext): Promise<LocalRelease>;
}
