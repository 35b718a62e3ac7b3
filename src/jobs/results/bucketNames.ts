/**
 * Explains the buckets of hashed categories in a result, and adds an organization's own names to them. The names come
 * from its records without noise, so clients add them only on a screen. The dashboard imports this file.
 */
import type { DatasetSchema } from "../../data/schema.ts";
import type { ResultView } from "./presentation.ts";

export interface BucketName {
	readonly bucket: string;
	readonly text: string;
}

const MEANING =
	"A # followed by four digits is the hash of a category's text. Categories that are too rare for the schema's list count as missing or other.";
export const BUCKETS_NOTE = `${MEANING} An admin or privacy officer sees their organization's names with \`althing data show DATASET\`.`;
const NAMED_NOTE = `${MEANING} The names are from this organization's file, and are not in reports or exports.`;
const BUCKET = /#\d{4}(?!\d)/g;

function categoriesOf(schema: DatasetSchema | undefined) {
	const columns = schema !== undefined && "columns" in schema.features ? schema.features.columns : [];
	return columns.filter((column) => column.kind === "category");
}

export function hasHashedCategory(schema: DatasetSchema | undefined): boolean {
	return categoriesOf(schema).some(({ hashed }) => hashed);
}

/** Says what a bucket is, if the result shows one. */
export function withBucketsNote(view: ResultView, schema: DatasetSchema | undefined): ResultView {
	if (!hasHashedCategory(schema) || JSON.stringify(view).search(BUCKET) < 0) return view;
	return { ...view, summary: [...(view.summary ?? []), BUCKETS_NOTE] };
}

/** Returns one name for each bucket. It includes the column, unless all columns that list the bucket agree. */
export function bucketNamesOf(
	labels: readonly (BucketName & { readonly column: string })[],
	schema: DatasetSchema | undefined,
): BucketName[] {
	const columns = categoriesOf(schema);
	const unhashed = new Set(columns.flatMap(({ name, hashed }) => (hashed ? [] : name)));
	const shown = labels.filter(({ column }) => !unhashed.has(column));
	return [...new Set(shown.map(({ bucket }) => bucket))].map((bucket) => {
		const own = shown.filter((label) => label.bucket === bucket);
		const [text, ...others] = new Set(
			columns
				.filter(({ values }) => values.includes(bucket))
				.map(({ name }) => own.find(({ column }) => column === name)?.text),
		);
		if (text !== undefined && others.length === 0) return { bucket, text };
		return { bucket, text: own.map((label) => `${label.text} in ${label.column}`).join(", ") };
	});
}

/** Writes `#2175 (female)` for `#2175` in a result that has the note. The methods are for a paper, and stay as they are. */
export function withBucketNames(view: ResultView, names: readonly BucketName[] = []): ResultView {
	if (names.length === 0 || !view.summary?.includes(BUCKETS_NOTE)) return view;

	// A right-to-left override would reverse the numbers after a name.
	const texts = new Map(
		names.map(({ bucket, text }) => [bucket, text.replace(/\p{Bidi_Control}/gu, "\uFFFD")]),
	);
	const named: ResultView = JSON.parse(JSON.stringify(view), (_, value) => {
		if (typeof value !== "string") return value;
		if (value === BUCKETS_NOTE) return NAMED_NOTE;
		return value.replace(BUCKET, (bucket) =>
			texts.has(bucket) ? `${bucket} (${texts.get(bucket)})` : bucket,
		);
	});
	return { ...named, methods: view.methods };
}
