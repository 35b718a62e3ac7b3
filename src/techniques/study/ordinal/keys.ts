/** The keys of the analysis `ordinal`. */
import { z } from "zod";
import { categoricalKeys } from "../categorical/keys.ts";
import { MAX_LEVELS } from "../formula/columns.ts";

export const ordinalKeys = z.strictObject({
	kind: z.literal("ordinal").describe("A proportional odds model of an outcome with ordered levels."),
	...categoricalKeys.shape,
	order: z
		.array(z.union([z.string().max(200), z.number()]))
		.min(3)
		.max(MAX_LEVELS)
		.describe(
			"The outcome's levels, from the lowest to the highest. It is required if the outcome is a category. By default, a number's levels are in ascending order. If a complete record has a level that is not listed, the analysis is refused.",
		)
		.optional(),
	proportionalOddsTest: z
		.boolean()
		.describe(
			"Whether to test that each term has the same odds ratio at every threshold. The default is true. The test needs one more aggregation, and is skipped with robust standard errors.",
		)
		.optional(),
});
export type OrdinalSpec = z.infer<typeof ordinalKeys>;
