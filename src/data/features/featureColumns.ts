/**
 * The `features` section of a dataset schema.
 * `{scale, columns: {NAME: {kind, ...}}}` matches each organization's columns by name. `{scale, count,
 * bounds}` takes numeric columns by position.
 * Named columns are stored as a list, because canonical encodings sort the keys of a mapping, and column
 * order determines the order of the model inputs.
 */
import { z } from "zod";
import { AlthingError } from "#crypto/error.ts";
import { isBucketName } from "./buckets.ts";
import { dateFormatSchema, decimalSchema, missingValuesSchema } from "./columnFormat.ts";
import { descriptionKey } from "./descriptions.ts";
import { cannotEmbed, type EmbeddedColumn, imageColumn, isEmbedded, textColumn } from "./embeddedColumns.ts";
import { normalizedText } from "./text.ts";
import { CYCLES } from "./timestamps.ts";

/** In JSON, lower bound first. */
export const boundsSchema = z
	.tuple([z.number(), z.number()])
	.refine(([least, largest]) => least < largest, "the lower bound must be below the upper one");
export type Bounds = readonly [number, number];

const isoDate = z.iso.date("must be a date such as 1980-12-31");

/** Returns the days from 1970-01-01 to an ISO date such as 1980-12-31. */
export function dayOf(date: string): number {
	return Date.parse(`${date}T00:00:00Z`) / 86_400_000;
}

/** First and last day of a date column's bounds, counted from 1970-01-01. */
export function dayBounds({ bounds }: { readonly bounds: readonly [string, string] }): Bounds {
	return [dayOf(bounds[0]), dayOf(bounds[1])];
}

const missingValues = missingValuesSchema.optional();

const MISSING =
	"Public value that replaces a missing one. An extra model input marks it as missing. Without this key, missing values are rejected.";

const unreadable = z
	.literal("missing")
	.optional()
	.describe(
		"Treat values that cannot be parsed as the column's type as missing, instead of rejecting them. The column may then contain up to one value in a different format for every ten in the expected format.",
	);

const codes = z
	.literal(true)
	.optional()
	.describe(
		"The column holds codes, such as diagnoses or postcodes. Each code is hashed into one of 4,096 buckets, which twelve additional model inputs encode in binary. A model can thus learn from codes that the schema does not list.",
	);

const numberColumn = z.strictObject({
	kind: z.literal("number").describe("A numeric column."),
	description: descriptionKey,
	bounds: boundsSchema.describe(
		"Public minimum and maximum, in the column's unit. Values outside them are clamped, except in an exact study.",
	),
	unit: z
		.string()
		.min(1)
		.max(64)
		.optional()
		.describe("Unit, such as kg or years. Durations in a file are converted to it."),
	spacing: z
		.literal("logarithmic")
		.optional()
		.describe(
			"Models use a signed logarithm of the value, which preserves resolution when the bounds are very wide.",
		),
	codes: z
		.literal([true, "nearest"])
		.optional()
		.describe(
			"Models also get the bucket of each whole number, so that they can learn a weight for it. With `true`, for codes such as postcodes, a fraction has no bucket. With `nearest`, for measurements, it has that of the nearest whole number.",
		),
	decimal: decimalSchema.optional(),
	missing: z.number().optional().describe(MISSING),
	missingValues,
	unreadable,
});
const categoryColumn = z.strictObject({
	kind: z.literal("category").describe("A categorical column, one-hot encoded."),
	description: descriptionKey,
	values: z
		.array(normalizedText)
		.describe(
			"Public list of categories, each with its own model input. All other values, including missing ones, share one more input. It may be empty with `codes`.",
		),
	hashed: z
		.literal(true)
		.optional()
		.describe(
			"The entries of `values` are hash buckets, such as #0123. A value in the file matches the bucket that it hashes to.",
		),
	otherwise: normalizedText
		.optional()
		.describe(
			"If a job chooses this column as its label, the entry of `values` that unlisted values count as. Without this key, their rows are left out.",
		),
	codes,
	missingValues,
});
const yesNoColumn = z.strictObject({
	kind: z.literal("yes-no").describe("A Boolean column."),
	description: descriptionKey,
	yes: z
		.array(normalizedText)
		.min(1)
		.optional()
		.describe("Words that mean yes. The default is yes, y, true, t and 1."),
	no: z
		.array(normalizedText)
		.min(1)
		.optional()
		.describe("Words that mean no. The default is no, n, false, f and 0."),
	missing: z
		.union([z.enum(["yes", "no"]), z.boolean()])
		.transform((value) => (typeof value === "boolean" ? (value ? "yes" : "no") : value))
		.pipe(z.enum(["yes", "no"]))
		.optional()
		.describe(MISSING),
	missingValues,
	unreadable,
});
const dateColumn = z.strictObject({
	kind: z.literal("date").describe("A date column."),
	description: descriptionKey,
	bounds: z
		.tuple([isoDate, isoDate])
		.refine(([first, last]) => first < last, "the first date must be before the last one")
		.describe(
			"Public first and last date, such as [1920-01-01, 2030-12-31]. Dates outside them are clamped, except in an exact study.",
		),
	dateFormat: dateFormatSchema.optional(),
	missing: isoDate.optional().describe(MISSING),
	missingValues,
	unreadable,
});
const timestampColumn = dateColumn.extend({
	kind: z
		.literal("timestamp")
		.describe("A date with a time of day. It is read as written, without time zone conversion."),
	parts: z
		.array(z.enum(CYCLES))
		.max(CYCLES.length)
		.optional()
		.describe(
			"The parts of the timestamp that models get as one-hot features, in addition to the date. The default is [hour, weekday, month].",
		),
});

const named = { name: normalizedText.describe("Name of the column in the file.") };
const namedColumn = z.discriminatedUnion("kind", [
	numberColumn.extend(named),
	categoryColumn.extend(named),
	yesNoColumn.extend(named),
	dateColumn.extend(named),
	timestampColumn.extend(named),
	textColumn.extend(named),
	imageColumn.extend(named),
]);
/** A column that a model learns from. */
export type FeatureColumn = z.infer<typeof namedColumn>;
/** A column whose code is its value, unlike that of a text or an image. */
export type PlainColumn = Exclude<FeatureColumn, { kind: "text" | "image" }>;
export type YesNoColumn = Extract<FeatureColumn, { kind: "yes-no" }>;
export type CategoryColumn = Extract<FeatureColumn, { kind: "category" }>;
/** A column whose bounds are dates, and whose code counts days. */
export type DatedColumn = Extract<FeatureColumn, { kind: "date" | "timestamp" }>;

export function isDated(column: FeatureColumn | undefined): column is DatedColumn {
	return column?.kind === "date" || column?.kind === "timestamp";
}

const RICH_KEYS = ["codes", "hashed", "spacing"];

/** Whether a column is a timestamp, or has `codes`, `hashed` or `spacing`. */
export function isRich(column: FeatureColumn): boolean {
	return column.kind === "timestamp" || RICH_KEYS.some((key) => Reflect.get(column, key) !== undefined);
}

const scale = z
	.enum(["symmetric", "unit", "none"])
	.describe(
		"Range to which the bounds are mapped: `symmetric` is [-1, 1], `unit` is [0, 1], and `none` leaves values unscaled, as for embedding tokens.",
	);

const namedFeatures = z.strictObject({
	scale,
	columns: z
		.union([
			z.record(
				z.string(),
				z.discriminatedUnion("kind", [
					numberColumn,
					categoryColumn,
					yesNoColumn,
					dateColumn,
					timestampColumn,
					textColumn,
					imageColumn,
				]),
			),
			z.array(namedColumn),
		])
		.transform((columns): z.input<typeof namedColumn>[] =>
			Array.isArray(columns)
				? columns
				: Object.entries(columns).map(([name, column]) => ({ name, ...column })),
		)
		.pipe(z.array(namedColumn).min(1))
		.superRefine((columns, { addIssue }) => {
			const seen = new Set<string>();
			for (const column of columns) {
				const problem = seen.has(column.name) ? "it is named twice" : contradictionIn(column);
				seen.add(column.name);
				if (problem !== undefined) addIssue({ code: "custom", path: [column.name], message: problem });
			}
		})
		.describe("Feature columns by their names in the file, in the order of the model inputs."),
});

function contradictionIn(column: FeatureColumn): string | undefined {
	if (isLenient(column) && !("missing" in column))
		return "`unreadable: missing` needs a value under `missing`";
	if (column.kind === "timestamp" && new Set(column.parts).size < (column.parts?.length ?? 0))
		return "a part is listed twice";
	switch (column.kind) {
		case "number":
		case "date":
		case "timestamp": {
			const [least, largest] = column.bounds;
			const { missing = least } = column;
			return missing < least || missing > largest ? "`missing` must be within the bounds" : undefined;
		}
		case "category":
			if (column.values.length === 0 && !column.codes) return "list at least one value, or set `codes: true`";
			if (column.hashed && !column.values.every(isBucketName))
				return 'with `hashed`, each value must name a bucket, from "#0000" to "#4095"';
			return new Set(column.values).size < column.values.length ? "a value is listed twice" : undefined;
		case "yes-no": {
			const { yes, no } = wordsOf(column);
			const meansNo = new Set(no);
			return yes.some((text) => meansNo.has(text)) ? "a word is listed under both yes and no" : undefined;
		}
		default:
			return undefined;
	}
}

/** Whether a record may lack a value in this column. */
export function mayBeMissing(column: FeatureColumn): boolean {
	return column.kind === "category" || isEmbedded(column) || column.missing !== undefined;
}

/** Whether cells that do not match the column's kind count as missing. */
export function isLenient(column: FeatureColumn): boolean {
	return "unreadable" in column && column.unreadable === "missing";
}

/** Returns the words that mean yes and no. Cells match them as they match categories. */
export function wordsOf({ yes, no }: Pick<YesNoColumn, "yes" | "no">): {
	readonly yes: readonly string[];
	readonly no: readonly string[];
} {
	return { yes: yes ?? ["yes", "y", "true", "t", "1"], no: no ?? ["no", "n", "false", "f", "0"] };
}

const countedFeatures = z
	.strictObject({
		count: z
			.int()
			.gte(1)
			.describe("Number of numeric feature columns, matched by position instead of by name."),
		bounds: z
			.union([boundsSchema, z.array(boundsSchema)])
			.describe(
				"Public minimum and maximum: one pair for all features, or one pair per feature in column order.",
			),
		scale,
	})
	.refine(
		({ count, bounds }) => isPair(bounds) || bounds.length === count,
		"bounds must be a single pair, or one pair per feature",
	);

/** Features that only the organization's own trainer reads, such as images or text. */
const heldFeatures = z.strictObject({
	heldBy: z
		.literal("trainer")
		.describe("The records are held by the organization's own trainer, and can be of any type."),
	scale: scale.default("none"),
});

export const featuresSchema = z.union([countedFeatures, namedFeatures, heldFeatures]);
export type Features = z.infer<typeof featuresSchema>;

function isPair(bounds: [number, number] | [number, number][]): bounds is [number, number] {
	return typeof bounds[0] === "number";
}

/** Returns the feature columns. Positional features become numeric columns named after their position. */
export function columnsOf(features: Features): readonly FeatureColumn[] {
	if ("columns" in features) return features.columns;
	if ("heldBy" in features) return [];
	const { count, bounds } = features;
	return Array.from({ length: count }, (_, place) => ({
		kind: "number" as const,
		name: `column ${place + 1}`,
		bounds: isPair(bounds) ? bounds : bounds[place]!,
	}));
}

/** Whether any column {@link isRich}. */
export function hasRichColumns(features: Features): boolean {
	return "columns" in features && features.columns.some(isRich);
}

/** Returns the first category that lists no value. It never expands positional features, which a peer can make a billion. */
export function columnWithoutValues(features: Features): FeatureColumn | undefined {
	const columns = "columns" in features ? features.columns : [];
	return columns.find((one) => one.kind === "category" && one.values.length === 0);
}

/** Returns the text and image columns. */
export function embeddedColumnsOf(features: Features): EmbeddedColumn[] {
	return "columns" in features ? features.columns.filter(isEmbedded) : [];
}

/**
 * @param user what cannot use text or images, such as `Secure MPC`
 * @throws AlthingError `job.model_mismatch`
 */
export function requirePlainColumns(user: string, features: Features): void {
	const [column] = embeddedColumnsOf(features);
	if (column !== undefined) throw cannotEmbed(user, column);
}

/**
 * @param user what reads only the listed values of a category, such as `Trees`
 * @throws AlthingError `job.model_mismatch` for a category that has nothing but `codes`
 */
export function requireListedValues(user: string, features: Features): void {
	const column = columnWithoutValues(features);
	if (column === undefined) return;
	throw new AlthingError(
		"job.model_mismatch",
		`${user} cannot use column "${column.name}", which holds codes and lists no value. Choose other columns with --features or data.features, or train an additive model.`,
		{ column: column.name },
	);
}

/**
 * Names positional features after a file's header, for display.
 * @param header the names of the feature columns, in order
 */
export function withNames(features: Features, header: readonly string[]): Features {
	if (!("count" in features) || header.length !== features.count) return features;
	const columns = columnsOf(features).map((column, place) => ({ ...column, name: header[place]! }));
	return { scale: features.scale, columns };
}
