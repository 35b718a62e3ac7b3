/** Converts regression scores to errors in the label's unit. */

import type { DatasetSchema } from "#src/data/schema.ts";
import { unitOf } from "#src/learning/formats/describedRecords.ts";
import type { Task } from "#src/learning/model.ts";

/**
 * Returns the mean distance between predictions and labels.
 * @param score the mean of exampleScore: 1 minus half the distance, on the scale of the features
 */
export function errorOf(description: Pick<DatasetSchema, "features" | "label">, score: number): number {
	return 2 * (1 - score) * (unitOf(description)?.factor ?? 1);
}

/** The error of a record that scores 0; undefined for a model that is no regression. */
export function maxErrorOf(
	task: Task,
	description: Pick<DatasetSchema, "features" | "label">,
): number | undefined {
	return task === "regression" ? errorOf(description, 0) : undefined;
}
