/** Differentially private queries on this organization's own datasets. */

import { z } from "zod";
import type { CallContext } from "../call.ts";
import type { JsonObject } from "../common.ts";
import { chargedForAnswer, jsonObject } from "../common.ts";
import { deliveryRange } from "./deliveries.ts";

/** The parameters that select a cohort and derive columns, as `data.where` and `data.derive` do in a job. */
export const cohortParams = {
	/** An SQL condition, such as `age > 50`. */
	where: z.string().optional(),
	/**
	 * The derived columns in order, each with `expression` and, for a number or a date, `bounds`: keyed by name as
	 * in a job file, or as a list whose entries have a `name`.
	 */
	derive: z.union([jsonObject, z.array(jsonObject)]).optional(),
};

/** The errors of a cohort or a derived column that does not fit the schema. */
export const COHORT_ERRORS = ["data.bad_derivation", "expression.invalid", "expression.too_large"] as const;

/** A dataset, or a cohort of it. */
export type QueriedSet = { readonly dataset: string } & z.infer<z.ZodObject<typeof cohortParams>>;

export const localAnswer = z.object({
	/** The ID of the charge in the budget. */
	id: z.string(),
	answer: jsonObject,
	/** The cost of this answer in isolation. */
	charged: chargedForAnswer,
	/** The deliveries that are read, if data was added after registration. */
	deliveries: deliveryRange.optional(),
});

export const localRelease = z.object({
	id: z.string(),
	/** The answers, in the order of the queries. */
	answers: z.array(
		z.object({
			kind: z.string(),
			answer: z.union([z.number(), z.string()]),
			/** A 95% bound on the error, measured in ranks for a quantile and in records for a mode. */
			error95: z.number(),
		}),
	),
	/** Present if the unit of privacy is the person: the bounds on each person's contribution. */
	person: z.object({ rowsPerPerson: z.int(), sitesPerPerson: z.int() }).optional(),
	/** Reasons why an answer's error may exceed `error95`. */
	warnings: z.array(z.object({ code: z.string(), message: z.string() })).optional(),
	charged: chargedForAnswer,
	/** The deliveries that are read, if data was added after registration. */
	deliveries: deliveryRange.optional(),
});

/** The noised answer of `query.ask`, with its cost. */
export type LocalAnswer = z.infer<typeof localAnswer>;
/** The answers of `query.release`, which share one charge. */
export type LocalRelease = z.infer<typeof localRelease>;

/** Answers differentially private queries on this organization's own datasets. */
export interface QueryService {
	/**
	 * Charges the dataset's budget, then answers. Throws `query.invalid`, `data.not_found`, `budget.exceeded`.
	 */
	ask(params: QueriedSet & { query: JsonObject }, context: CallContext): Promise<LocalAnswer>;
	/**
	 * Answers several queries with the exponential mechanism, dividing one epsilon among them. Throws as `ask`
	 * does.
	 */
	release(params: QueriedSet & { release: JsonObject }, context: CallContext): Promise<LocalRelease>;
}
