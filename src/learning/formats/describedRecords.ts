/**
 * The record schema and output names embedded in an exported model. They let the file accept raw records and
 * predict in the label's own classes and units.
 */
import { z } from "zod";
import { type Bounds, columnsOf, type Features, featuresSchema } from "../../data/features/featureColumns.ts";
import { isRehearsalSchema } from "../../data/rehearsalSchema.ts";
import { type DatasetSchema, labelSchema } from "../../data/schema.ts";
import type { Model } from "../model.ts";
import { DERIVATION_KEY, derivationJson } from "./derivationJson.ts";
import { nameProbability } from "./released/exportedText.ts";

/** The part of a dataset schema that a model depends on. */
export type DescribedRecords = Pick<DatasetSchema, "features" | "label" | "derivation"> & {
	readonly name?: string;
	/** The range to which a network or a tree model clamps its predictions of a number. */
	readonly clampedTo?: Bounds | undefined;
	/** The privacy statement in the model's files. */
	readonly privacy?: string | undefined;
};

/** The form in which exported files store it. */
export const describedRecordsSchema = z.strictObject({ features: featuresSchema, label: labelSchema });

/** Returns the names of a model's outputs, in order. */
export function outputNames(
	{ task }: Pick<Model, "task">,
	{ label }: Pick<DescribedRecords, "label">,
): string[] {
	if (label.kind === "survival") return ["score"];
	if (label.kind !== "class") return [label.kind === "number" ? label.column : "value"];
	const [, second = ""] = label.classes;
	return (task === "binary" ? [second] : label.classes).map(nameProbability);
}

/** The metadata key under which a model file describes its records. */
export const RECORDS_KEY = "althing.records";

/** The metadata key of {@link DescribedRecords.clampedTo}. */
export const BOUNDS_KEY = "althing.bounds";

/** The metadata key of a survival model's horizons and baseline hazard. */
export const SURVIVAL_KEY = "althing.survival";

/** The metadata key that marks a model from a rehearsal, in every format. */
const REHEARSAL_KEY = "althing.rehearsal";

export function rehearsalMark(records: DescribedRecords | undefined): Record<string, string> {
	return isRehearsalSchema(records) ? { [REHEARSAL_KEY]: "true" } : {};
}

/** @param metadata of a model file, unchecked */
export function hasRehearsalMark(metadata: unknown): boolean {
	return typeof metadata === "object" && metadata !== null && REHEARSAL_KEY in metadata;
}

/**
 * Returns a file's metadata on its records and outputs, as JSON strings by key.
 * @param taken the columns that the file takes from a record, or undefined if it takes derived ones
 */
export function recordMetadata(
	model: Pick<Model, "task">,
	records: DescribedRecords,
	taken: Features | undefined,
): Record<string, string> {
	const { label, clampedTo, privacy } = records;
	const derivation = derivationJson(records);
	return {
		...(taken && { [RECORDS_KEY]: JSON.stringify({ features: taken, label }) }),
		"althing.outputs": JSON.stringify(outputNames(model, { label })),
		...(derivation && { [DERIVATION_KEY]: JSON.stringify(derivation) }),
		...(clampedTo && { [BOUNDS_KEY]: JSON.stringify(clampedTo) }),
		...(privacy && { "althing.privacy": privacy }),
		...rehearsalMark(records),
	};
}

/** The maximum float32 rounding error of a value, as a fraction of its column's range. */
const MAX_ROUNDING = 1e-4;

/**
 * Returns the offset to subtract from each column before casting it to float32. It is the lower bound for a
 * column whose range is narrow relative to its magnitude, such as timestamps, and otherwise 0.
 */
export function offsetsOf({ features }: DescribedRecords): number[] {
	return columnsOf(features).map((column) => {
		if (column.kind !== "number" || features.scale === "none") return 0;
		const [least, largest] = column.bounds;
		const rounding = 2 ** -24 * Math.max(Math.abs(least), Math.abs(largest));
		return rounding > MAX_ROUNDING * (largest - least) ? least : 0;
	});
}

/** Returns the affine map from a regression's output to the label's unit, or undefined for classification. */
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

export function findLabelBounds({ label }: DescribedRecords): [number, number] | undefined {
	return label.kind === "number" ? label.bounds : undefined;
}
