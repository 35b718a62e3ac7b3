/**
 * What an exported model says of the records that it takes, and of its outputs. With it a file holds the whole
 * way from a record as people have it to an answer in their words and units.
 */
import { z } from "zod";
import { type DataDescription, labelSchema } from "../../data/description.ts";
import { featuresSchema } from "../../data/features/featureColumns.ts";
import type { Model } from "../model.ts";

/** The part of a public data description that a model depends on. */
export type DescribedRecords = Pick<DataDescription, "features" | "label">;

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
