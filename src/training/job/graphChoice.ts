/** Sums on a sparse graph below the size that requires one (`aggregation.graph`): which other keys go with them. */
import { z } from "zod";
import type { RoundKeys } from "./cohortTreeChoice.ts";

export const graph = z
	.enum(["sparse"])
	.optional()
	.describe(
		"masks each participant against as few neighbours as the charter's assumed corruption allows, with no margin beyond it; without it against everybody, up to 128 participants",
	);

/** The first contradiction between `aggregation.graph` and other keys, with the way out. */
export function graphContradiction({
	aggregation,
	training,
	selection,
	robustness,
}: RoundKeys): string | undefined {
	if (aggregation.graph === undefined) return undefined;
	if (training.schedule !== "synchronous")
		return `aggregation.graph is for training.schedule synchronous, not ${training.schedule}`;
	if (selection !== undefined || aggregation.cohortSize !== undefined)
		return `aggregation.graph is for one sum of all participants: leave it or ${selection === undefined ? "aggregation.cohortSize" : "selection"} out`;
	if (robustness !== undefined && robustness.mode !== "none")
		return `robustness.mode ${robustness.mode} has everybody judge everybody: say robustness: {mode: none}, the plain mean, which one participant can ruin, or leave aggregation.graph out`;
	return undefined;
}
