/** A small job of vertical trees. */
import {
	requireConsistent,
	type VerticalTreesJob,
	verticalTreesSchema,
} from "#src/techniques/vertical/trees/specification.ts";

export const WHO = { participants: 3, corruption: 0, minimumSurvivors: 2 };

export function treesJob(
	changes: Partial<Record<"data" | "model" | "training" | "privacy", object>> = {},
): VerticalTreesJob {
	return requireConsistent(
		verticalTreesSchema.parse({
			name: "trees",
			technique: "vertical_learning",
			data: { set: "people", records: 2000, classes: ["no", "yes"], ...changes.data },
			keys: {},
			model: { kind: "boosted_trees", trees: 10, ...changes.model },
			training: changes.training,
			privacy: { mechanism: "site_gaussian", epsilon: 3, delta: 1e-5, ...changes.privacy },
		}),
	);
}
