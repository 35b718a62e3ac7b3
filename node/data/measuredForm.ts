/** Recognizes a measured schema by its form, for when the node has no record of where it comes from. */
import { type FeatureColumn, isLenient } from "../../src/data/features/featureColumns.ts";
import { middleOf } from "../../src/data/features/middles.ts";
import type { DatasetSchema } from "../../src/data/schema.ts";
import { hasHashedCategory } from "../../src/jobs/results/bucketNames.ts";
import { looksMeasured } from "./measuring/measuredSchema.ts";
import { looksEstimated } from "./measuring/ranges.ts";

export function listNamedColumns({ features }: DatasetSchema): readonly FeatureColumn[] {
	return "columns" in features ? features.columns : [];
}

/** Whether any number has bounds and a replacement for missing values that are typical of a measurement, and not of a person. */
export function hasEstimatedBounds(schema: DatasetSchema): boolean {
	return listNamedColumns(schema).some(
		(one) =>
			one.kind === "number" &&
			isLenient(one) &&
			one.missing !== 0 &&
			one.missing !== middleOf(one.bounds) &&
			looksEstimated(one),
	);
}

/** Whether a schema has estimated bounds, and all of it could come from a measurement. Only a joint one hashes categories. */
export function looksCopiedFromMeasurement(schema: DatasetSchema): boolean {
	const isJoint = listNamedColumns(schema).every((one) => one.kind === "category" || isLenient(one));
	return hasEstimatedBounds(schema) && (looksMeasured(schema) || (isJoint && hasHashedCategory(schema)));
}
