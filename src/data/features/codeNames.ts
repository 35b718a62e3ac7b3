/** Names the codes that a model has learned, for its figures and tables. Their texts were never published. */
import { bucketName } from "./bucketName.ts";
import { bucketOfText, NUMBER_MODULUS } from "./buckets.ts";
import type { FeatureColumn } from "./featureColumns.ts";

const UNNAMED = "(unnamed category ";

/** Returns what a figure calls the buckets of a column's codes. Only a hashed category is known by its buckets. */
export function nameCodes(column: FeatureColumn | undefined, buckets: readonly number[]): string[] {
	if (column?.kind === "number") return buckets.map((bucket) => nameNumberBucket(bucket, column.bounds));
	if (column?.kind !== "category" || column.hashed) return buckets.map(bucketName);

	const listed = new Map(column.values.map((value) => [bucketOfText(value), value]));
	return buckets.map((bucket) => listed.get(bucket) ?? nameUnnamedCategory(bucket));
}

/** Whether any of the names that {@link nameCodes} returned stands for a category without one. */
export function hasUnnamedCategory(names: readonly string[]): boolean {
	return names.some((name) => name.startsWith(UNNAMED));
}

/** Returns the name of the part in which figures show a column's codes. */
export function nameCodesPart(column: string): string {
	return `${column}: codes`;
}

/** The name is the same in every model, so that an organization that holds the category can look it up. */
export function nameUnnamedCategory(bucket: number): string {
	return `${UNNAMED}${bucket})`;
}

/** Returns the number in a bucket, if only one of those in the range falls in it, and otherwise the bucket's name. */
export function nameNumberBucket(bucket: number, range: readonly [number, number] | undefined): string {
	if (range === undefined) return bucketName(bucket);
	const first = bucket + NUMBER_MODULUS * Math.ceil((range[0] - bucket) / NUMBER_MODULUS);
	return first <= range[1] && first + NUMBER_MODULUS > range[1] ? String(first) : bucketName(bucket);
}
