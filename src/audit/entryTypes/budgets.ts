/** Entries about privacy budgets, one per ledger record. Their `dataset` field is the dataset's account. */

import { z } from "zod";
import { privacyEventSchema } from "../../privacy/accounting/eventSchema.ts";
import { accountUnitSchema, chargeUnitFields, partitionSchema } from "../../privacy/budget/records.ts";
import { count, label, settings } from "./facts.ts";

export const budgetEntries = {
	"budget.charged": z
		.object({
			chargeId: label,
			round: count,
			attempt: count,
			/** An earlier attempt's charge with this ID covers this one too, so nothing more is spent. */
			repeatsCharge: z.boolean().optional(),
			partition: partitionSchema,
			mechanism: label,
			/** The event from which an accountant can recompute the privacy loss. */
			event: privacyEventSchema,
			/** The event as the job's epsilon states it, if that is less. */
			stated: privacyEventSchema.optional(),
			extraDelta: z.number(),
			dealing: label.optional(),
			/** The delivery accounts that were charged, if the dataset has several. */
			deliveries: z.array(count).readonly().optional(),
			...chargeUnitFields,
			/** The account's epsilon, including this charge. With deliveries, the most that any has spent. */
			epsilonAfter: z.number().optional(),
			epsilonLimit: z.number().optional(),
			/** The unit of `epsilonAfter`. Absent means `record`, and `mixed` is not a guarantee per person. */
			accountUnit: accountUnitSchema.exclude(["record"]).optional(),
		})
		.describe("A mechanism ran and was charged, before its output left the node."),
	"budget.refunded": z
		.object({
			chargeId: label,
			round: count.optional(),
			attempt: count,
			/** Another attempt may have released the same output, so nothing is given back. */
			staysCharged: z.boolean().optional(),
		})
		.describe("An attempt released nothing. Its charge is refunded unless another attempt used it."),
	"budget.refused": z
		.object({ code: label, round: count })
		.describe("A charge was refused, and nothing was released."),
	"budget.changed": z
		.object({
			/** The ledger's name for the change: `open`, `limits`, `freeze`, `renew` and so on. */
			change: label,
			/** The rest of the ledger's record (src/privacy/budget/records.ts), without free text. */
			details: settings,
		})
		.describe("An account was opened, limited, moved, frozen, renewed or restricted to persons."),
};
