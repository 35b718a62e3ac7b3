/** Names the codes that a model has learned, for its figures and tables. The schema does not have their texts. */
import { bucketName } from "./bucketName.ts";
import { bucketOfText, NUMBER_MODULUS } from "./buckets.ts";
import { categoryKey } from "./categories.ts";
import { type CategoryColumn, columnsOf, type FeatureColumn, type Features } from "./featureColumns.ts";

const UNNAMED = "(unnamed category ";
/** Follows a name that only this organization knows. */
export const OWN_MARK = "(local)";

/** The text of a category that a model knows by its bucket. */
export interface CategoryName {
	readonly column: string;
	readonly bucket: number;
	readonly text: string;
	/** Whether it was read from this organization's file without noise, and no other member has it. */
	readonly isOwn?: boolean;
}

/** Returns the categories in which a model can learn values that the schema does not list. */
export function listOpenCategories({ features }: { readonly features: Features }): CategoryColumn[] {
	return columnsOf(features).flatMap((column) =>
		column.kind === "category" && column.codes && !column.hashed ? column : [],
	);
}

/**
 * Returns what to call each of a column's buckets. Categories that share a bucket also share its score, so it gets all
 * their names. The result does not depend on the order of the names.
 */
export function nameBuckets(column: string, names: readonly CategoryName[]): Map<number, string> {
	const ofColumn = names.filter((name) => name.column === column);
	return new Map(
		[...Map.groupBy(ofColumn, ({ bucket }) => bucket)].map(([bucket, all]) => {
			const shared = all.filter(({ isOwn }) => !isOwn);
			const texts = (shared.length > 0 ? shared : all).map(({ text }) => text).sort();
			const spellings = [...Map.groupBy(texts, categoryKey).values()].map(([first]) => first);
			return [bucket, `${spellings.join(" or ")}${shared.length > 0 ? "" : ` ${OWN_MARK}`}`];
		}),
	);
}

/** Returns the columns of an explanation with these names in place of their buckets. */
export function withCategoryNames(
	columns: readonly FeatureColumn[],
	names: readonly CategoryName[],
): readonly FeatureColumn[] {
	const byColumn = new Map<string, Map<string, string>>();
	for (const [column, own] of Map.groupBy(names, (name) => name.column)) {
		const texts = new Map<string, string>();
		for (const [bucket, text] of nameBuckets(column, own))
			texts.set(nameUnnamedCategory(bucket), text).set(bucketName(bucket), text);
		byColumn.set(column, texts);
	}
	return columns.map((column) => {
		const texts = byColumn.get(column.name);
		if (texts === undefined || column.kind !== "category") return column;
		return { ...column, values: column.values.map((value) => texts.get(value) ?? value) };
	});
}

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

/** Returns the name of the part in which figures show a number's codes. */
export function nameCodesPart(column: string): string {
	return `${column}: codes`;
}

/** The name is the same in every model, so that an organization that holds the category can look it up. */
export function nameUnnamedCategory(bucket: number): string {
	return `${UNNAMED}${bucket})`;
}

/** Shortens the name of an unnamed category to fit beside an axis, and leaves other names alone. */
export function shortenUnnamed(name: string): string {
	return name.startsWith(UNNAMED) ? `(unnamed ${name.slice(UNNAMED.length)}` : name;
}

/** Returns the number in a bucket, if only one of those in the range falls in it, and otherwise the bucket's name. */
export function nameNumberBucket(bucket: number, range: readonly [number, number] | undefined): string {
	if (range === undefined) return bucketName(bucket);
	const first = bucket + NUMBER_MODULUS * Math.ceil((range[0] - bucket) / NUMBER_MODULUS);
	return first <= range[1] && first + NUMBER_MODULUS > range[1] ? String(first) : bucketName(bucket);
}
