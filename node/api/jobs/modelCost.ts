/** The privacy cost of all that a model contains. */
import { z } from "zod";
import { COST_GAPS, COST_PART_KINDS, COST_STATUSES } from "#src/learning/formats/modelCost.ts";

const nonnegative = z.number().nonnegative();

const costPart = z.object({
	kind: z.enum(COST_PART_KINDS),
	id: z
		.string()
		.optional()
		.describe("The ID of its job or charge, or the hash of a starting model that this node did not train."),
	epsilon: nonnegative.optional(),
	delta: nonnegative.optional(),
	gap: z.enum(COST_GAPS).optional().describe("Why the part cannot be composed with the others."),
});

export const modelCost = z
	.object({
		status: z
			.enum(COST_STATUSES)
			.describe(
				"`unknown` if a part cannot be counted, `unbounded` if a starting model has no noise, and `not_private` if the model's own training has none.",
			),
		epsilon: nonnegative.optional().describe("The total. Present only if the status is `known`."),
		delta: nonnegative.optional(),
		counted: z
			.object({ epsilon: nonnegative, delta: nonnegative, method: z.string() })
			.optional()
			.describe(
				"The composed cost of only those parts that have no `gap`. It is not a guarantee for the whole model.",
			),
		parts: z
			.array(costPart)
			.describe("The releases that the model depends on. Its own training comes first."),
		notProtected: z.array(z.string()).describe("What the model reveals without noise, or treats as public."),
	})
	.describe(
		"The composed privacy cost of all releases that the model depends on, according to this node's records.",
	);
