/** The privacy cost of all that a model contains. */
import { z } from "zod";

const nonnegative = z.number().nonnegative();

/** One release that a model contains. */
const costPart = z.object({
	kind: z.enum(["training", "starting_model", "schema", "count", "tuning"]),
	id: z
		.string()
		.optional()
		.describe("The ID of its job or charge, or the hash of a starting model that this node did not train."),
	epsilon: nonnegative.optional(),
	delta: nonnegative.optional(),
	gap: z
		.enum(["unknown", "no_noise", "other_unit"])
		.optional()
		.describe("Why the part cannot be composed with the others."),
});
export type CostPart = z.infer<typeof costPart>;

export const modelCost = z
	.object({
		status: z
			.enum(["known", "unknown", "unbounded", "not_private"])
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
export type ModelCost = z.infer<typeof modelCost>;
