/** Matches the header of a file or table with the columns of a schema. */

import { AlthingError } from "#crypto/error.ts";
import { shortList } from "../shortList.ts";
import { unlistedClusters } from "./clusterColumns.ts";
import { columnsOf, type FeatureColumn, type Features } from "./featureColumns.ts";
import { idColumnsOf, keyColumnsOf } from "./keyColumns.ts";
import { caseless, normalText } from "./text.ts";

/** The maximum number of columns of each kind that an error lists. */
const MAX_LISTED = 100;

/**
 * If a file has more columns than this outside its schema, they need not be listed under `ignore`. A job holds its
 * schema, and has no room for the names of 20,000 genes.
 */
const MAX_STRICT_EXTRA_COLUMNS = 1000;
/** A generated schema lists no more under `ignore`. The margin is for files that have fewer columns than the first. */
export const MAX_DRAFTED_IGNORED_COLUMNS = 2 * MAX_STRICT_EXTRA_COLUMNS;

/** The parts of a dataset schema that select columns. */
interface SchemaColumns {
	readonly name: string;
	readonly features: Features;
	readonly label:
		| { readonly kind: "none" }
		| { readonly kind: "class" | "number" | "survival"; readonly column: string };
	readonly key?: string | readonly string[] | undefined;
	readonly person?: string | undefined;
	readonly clusters?: readonly string[] | undefined;
	readonly ignore?: readonly string[] | undefined;
}

/** A column's index and name in the file. */
interface IndexedColumn {
	readonly place: number;
	readonly name: string;
}

export interface SourceColumns {
	/** The features in schema order. */
	readonly features: readonly (IndexedColumn & { readonly as: FeatureColumn })[];
	/** The label column, or undefined for unlabeled records. */
	readonly label: IndexedColumn | undefined;
	/** The key columns in schema order; empty if the schema has no key. */
	readonly keys: readonly IndexedColumn[];
	readonly person: IndexedColumn | undefined;
	/** The number of a wide table's columns that are ignored although the schema does not list them. */
	readonly unlistedCount?: number;
}

/**
 * Matches a header with a schema, by name or else by position.
 * @param header the names of all columns, in file order
 * @param source the name used in errors, such as `Data file /srv/patients.csv`
 * @throws AlthingError `data.wrong_columns` listing all missing, extra or renamed columns;
 *   `data.duplicate_column`; and for a positional schema, `data.wrong_feature_count`,
 *   `data.missing_label_column`, `data.missing_key_column`, `data.missing_person_column`
 */
export function sourceColumns(
	description: SchemaColumns,
	header: readonly string[],
	source = "The file",
): SourceColumns {
	const { features, label, person, ignore = [] } = description;
	const keys = keyColumnsOf(description);
	const labels = label.kind === "none" ? [] : [label.column];
	const others = [
		...new Set([...labels, ...idColumnsOf(description), ...unlistedClusters(description)].map(normalText)),
	];
	// The person column may also be listed under `ignore`, and is read all the same.
	const ignored = new Set(ignore.map(normalText).filter((name) => name !== normalText(person ?? "")));
	const names = inTheirCase(header.map(normalText), [
		// A study reads a key column as a feature too, if it names clusters.
		...new Set([...("columns" in features ? features.columns.map(({ name }) => name) : []), ...others]),
		...ignored,
	]);
	requireDistinct(header, ignored, source);
	const places = firstIndices(names);
	const placed = (name: string): IndexedColumn | undefined => {
		const place = places.get(normalText(name));
		return place === undefined ? undefined : { place, name: header[place]! };
	};
	const labelAndIds = () => ({
		label: labels.map(placed)[0],
		keys: keys.map((name) => placed(name)!),
		person: person === undefined ? undefined : placed(person),
	});
	if ("columns" in features) {
		const wanted = new Set([...features.columns.map(({ name }) => name), ...others]);
		const missing = [...wanted].filter((name) => !places.has(name));
		const extra = names.flatMap((name, place) =>
			wanted.has(name) || ignored.has(name) ? [] : [header[place]!],
		);
		if (missing.length === wanted.size) throw noColumns(source, description.name);
		const isWide = extra.length > MAX_STRICT_EXTRA_COLUMNS;
		const refused = isWide ? [] : extra;
		if (missing.length + refused.length > 0)
			throw wrongColumns({ source, description: description.name, missing, extra: refused });
		return {
			...(isWide && { unlistedCount: extra.length }),
			features: features.columns.map((column) => ({
				...placed(column.name)!,
				name: column.name,
				as: column,
			})),
			...labelAndIds(),
		};
	}
	for (const column of labels) requireColumn(names, column, "label", source);
	for (const column of keys) requireColumn(names, column, "key", source);
	if (person !== undefined) requireColumn(names, person, "person", source);
	const taken = header.flatMap((name, place) =>
		others.includes(names[place]!) || ignored.has(names[place]!) ? [] : [{ place, name }],
	);
	requireFeatureCount(taken.length, description);
	const columns = columnsOf(features);
	return {
		features: taken.map((column, i) => ({ ...column, as: { ...columns[i]!, name: column.name } })),
		...labelAndIds(),
	};
}

/** @throws AlthingError `data.wrong_feature_count` */
export function requireFeatureCount(actual: number, { name, features }: SchemaColumns): void {
	const expected = columnsOf(features).length;
	if (actual === expected) return;
	throw new AlthingError(
		"data.wrong_feature_count",
		`The dataset has ${actual} feature columns, but its schema "${name}" specifies ${expected}. Add or remove columns, or correct the schema.`,
		{ expected, actual },
	);
}

/**
 * Respells header names in the schema's case, since some programs write them in capitals. Names that differ
 * only in case are left unchanged.
 */
function inTheirCase(header: readonly string[], wanted: readonly string[]): readonly string[] {
	const [inHeader, inWanted] = [Map.groupBy(header, caseless), Map.groupBy(wanted, caseless)];
	return header.map((name) => {
		const meant = inWanted.get(caseless(name));
		return meant?.length === 1 && inHeader.get(caseless(name))?.length === 1 ? meant[0]! : name;
	});
}

function firstIndices(names: readonly string[]): Map<string, number> {
	return new Map(names.map((name, place) => [name, place] as const).reverse());
}

const MISSING_COLUMN = {
	label: "data.missing_label_column",
	key: "data.missing_key_column",
	person: "data.missing_person_column",
} as const;

/** @throws AlthingError with the code in {@link MISSING_COLUMN} */
function requireColumn(
	header: readonly string[],
	column: string,
	purpose: keyof typeof MISSING_COLUMN,
	source: string,
): void {
	if (header.includes(normalText(column))) return;
	throw new AlthingError(
		MISSING_COLUMN[purpose],
		`${source} has no column "${column}" for the ${purpose}. Its header has: ${header.join(", ")}. Name one of these as the ${purpose} column.`,
		{ column },
	);
}

/** Rejects duplicate column names, unless they are ignored. */
function requireDistinct(header: readonly string[], ignored: ReadonlySet<string>, source: string): void {
	const names = header.map(normalText);
	const places = firstIndices(names);
	const twice = names.findIndex((name, place) => places.get(name) !== place && !ignored.has(name));
	if (twice < 0) return;
	throw new AlthingError(
		"data.duplicate_column",
		`${source} names column "${header[twice]}" twice in its header. Rename one.`,
		{ column: header[twice] },
	);
}

/** The first line may be a record, so this error does not quote it. */
function noColumns(source: string, description: string): AlthingError {
	return new AlthingError(
		"data.wrong_columns",
		`${source} has none of the columns of schema "${description}". Check that its first line is a header, and that this is the right schema.`,
		{ description },
	);
}

/** The facts of a `data.wrong_columns` error that lists columns. */
export type ColumnMismatch = {
	readonly source: string;
	/** The schema's name. */
	readonly description: string;
	readonly missing: readonly string[];
	readonly extra: readonly string[];
};

/** @param isEditable false for a model's schema, which cannot be edited and needs no list of unused columns */
export function wrongColumns(mismatch: ColumnMismatch, isEditable = true): AlthingError {
	const { source, description, missing, extra } = mismatch;
	const renamed = missing.slice(0, MAX_LISTED).flatMap((name) => {
		const other = extra.slice(0, MAX_LISTED).find((candidate) => alike(name, candidate));
		return other === undefined ? [] : [{ name, other }];
	});
	const quoted = (names: readonly string[]) =>
		shortList(
			names.map((name) => `"${name}"`),
			MAX_LISTED,
		);
	const gone = missing.filter((name) => !renamed.some((pair) => pair.name === name));
	const added = extra.filter((name) => !renamed.some((pair) => pair.other === name));
	const problems = [
		...renamed.map(({ name, other }) => `"${name}" is missing, and "${other}" looks like it`),
		...(gone.length === 0 ? [] : [`${quoted(gone)} ${gone.length === 1 ? "is" : "are"} missing`]),
		...(added.length === 0
			? []
			: [`${quoted(added)} ${added.length === 1 ? "is" : "are"} not in the schema`]),
	];
	const ignoreAdvice = isEditable ? ", and list unused columns under `ignore`" : "";
	return new AlthingError(
		"data.wrong_columns",
		`${source} does not match schema "${description}": ${problems.join("; ")}. Rename the columns or map them with --mapping${ignoreAdvice}.`,
		mismatch,
	);
}

/** Whether two names are equal apart from case, marks, whitespace and units. */
function alike(name: string, other: string): boolean {
	const [one, two] = [name, other].map((text) =>
		text
			.normalize("NFKD")
			.replace(/[^\p{L}\p{N}]/gu, "")
			.toLowerCase(),
	) as [string, string];
	if (one === two) return one !== "";
	const [short, long] = one.length < two.length ? [one, two] : [two, one];
	return short.length >= 3 && long.includes(short);
}
