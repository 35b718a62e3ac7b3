/** The keys with which a regression adds the other columns of a paper's tables. */
import { z } from "zod";
import type { AnalysisSpec } from "../contract/kind.ts";
import type { DesignOptions } from "../formula/types.ts";

const MAX_SUBGROUPINGS = 12;
const term = z.string().min(1).max(400);

export const comparisonKeys = {
	crude: z
		.boolean()
		.describe(
			"Also fits each term without the others, on the same records and with the same strata, clusters, offset and weights. A table shows the crude effects beside the adjusted ones. Only for exact studies.",
		)
		.optional(),
	levelCounts: z
		.boolean()
		.describe(
			"Also counts the records and events at each level of the model's factors and yes-no terms. Small counts are hidden. Only for exact studies.",
		)
		.optional(),
	subgroups: z
		.strictObject({
			effect: term.describe("The term whose effect is estimated in each subgroup, such as `arm`."),
			by: z
				.array(term)
				.min(1)
				.max(MAX_SUBGROUPINGS)
				.describe(
					"The variables that define the subgroups: categories, yes-no columns, or factors such as `I(age >= 65)`.",
				),
		})
		.describe(
			"Estimates one term's effect in subgroups, with a Wald test of each interaction and a forest plot. For each variable in `by`, an additional model is fitted that includes the variable and its interaction with `effect`. Only for exact studies.",
		)
		.optional(),
};

export type Comparing = z.infer<z.ZodObject<typeof comparisonKeys>>;

/** The keys of a regression that the comparisons read. */
export interface ComparedSpec extends AnalysisSpec, Comparing, Pick<DesignOptions, "reference" | "horizon"> {
	readonly formula: string;
}

/** Returns the first of these keys that asks for anything. */
export function findComparisonKey({ crude, levelCounts, subgroups }: Comparing): string | undefined {
	return Object.entries({ crude, levelCounts, subgroups }).find(([, value]) => value)?.[0];
}
