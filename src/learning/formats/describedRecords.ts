/**
 * The record schema and output names embedded in an exported model. They let the file accept raw records and
 * predict in the label's own classes and units.
 */
import { z } from "zod";
import { columnsOf, featuresSchema } from "../../data/features/featureColumns.ts";
import { type DatasetSchema, labelSchema } from "../../data/schema.ts";
import type { Model } from "../model.ts";

/** The part of a dataset schema that a model depends on. */
export type DescribedRecords = Pick<DatasetSchema, "features" | "label">;

/** As files carry it. */
export const describedRecordsSchema = z.strictObject({ features: featuresSchema, label: labelSchema });

/** What each output of a model is, in their order. */
export function outputNames(
	{ task }: Pick<Model, "task">,
	{ label }: Pick<DescribedRecords, "label">,
): string[] {
	if (label.kind !== "class") return [label.kind === "number" ? label.column : "value"];
	const [, second = ""] = label.classes;
	return (task === "binary" ? [second] : label.classes).map((name) => `probability of ${name}`);
}

/** Under which a file's metadata have its records. */
export const RECORDS_KEY = "althing.records";

/** What a file says of its records and outputs: JSON texts by key. */
export function recordMetadata(
	model: Pick<Model, "task">,
	{ features, label }: DescribedRecords,
): Record<string, string> {
	return {
		[RECORDS_KEY]: JSON.stringify({ features, label }),
		"althing.outputs": JSON.stringify(outputNames(model, { label })),
	};
}

/** Share of a column's range by which rounding to float32 may move a value. */
const MAX_ROUNDING = 1e-4;

/**
 * What a network must subtract from each column before float32 can hold it: the lower bound of a column whose bounds are
 * narrow for the size of their values, as with timestamps; 0 for all others.
 */
export function offsetsOf({ features }: DescribedRecords): number[] {
	return columnsOf(features).map((column) => {
		if (column.kind !== "number" || features.scale === "none") return 0;
		const [least, largest] = column.bounds;
		const rounding = 2 ** -24 * Math.max(Math.abs(least), Math.abs(largest));
		return rounding > MAX_ROUNDING * (largest - least) ? least : 0;
	});
}

/** How the outputs of a regression become values in the label's unit; undefined for classes. */
export function unitOf({
	features,
	label,
}: DescribedRecords): { readonly factor: number; readonly offset: number } | undefined {
	if (label.kind !== "number") return undefined;
	const [least, largest] = label.bounds;
	const range = largest - least;
	return features.scale === "unit"
		? { factor: range, offset: least }
		: { factor: range / 2, offset: least + range / 2 };
}
