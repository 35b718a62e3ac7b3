/** The keys that select a cohort and derive columns, as jobs and queries state them. */
import { z } from "zod";
import { normalizedText } from "../features/text.ts";

export const MAX_DERIVED_COLUMNS = 64;
/** The limit on the characters of all expressions of one job. It bounds the work per row. */
export const MAX_DERIVATION_LENGTH = 16_384;
/** Models compute in float32, which ends at 3.4e38. */
export const MAX_DERIVED_MAGNITUDE = 1e38;
const MAX_NAME_LENGTH = 64;

export const expressionKey = z.string().min(1).max(MAX_DERIVATION_LENGTH);

const number = z.number().min(-MAX_DERIVED_MAGNITUDE).max(MAX_DERIVED_MAGNITUDE);
const date = z.iso.date("must be a date such as 1980-12-31");

const derivedColumn = z.strictObject(
	{
		expression: expressionKey.describe(
			"SQL expression over the schema's columns and earlier derived columns. A Boolean expression produces a yes-no column, and strings or bins produce a categorical one.",
		),
		bounds: z
			.union([z.tuple([number, number]), z.tuple([date, date])])
			.refine(([least, largest]) => least < largest, "the lower bound must be below the upper one")
			.optional()
			.describe(
				"Public minimum and maximum, required for a number or a date. Values outside them are clamped, except in an exact study.",
			),
		missing: z
			.union([number, z.boolean(), z.enum(["yes", "no"]), date])
			.optional()
			.describe(
				"The public value that models use in place of null. They also get a missing-value indicator. The default is the midpoint of the bounds, or `no` for a yes-no column.",
			),
	},
	{
		error: ({ input }) =>
			typeof input === "string" ? "must be a mapping such as { expression: age > 50 }" : undefined,
	},
);

const namedColumn = derivedColumn.extend({
	name: normalizedText
		.pipe(
			z
				.string()
				.max(MAX_NAME_LENGTH)
				// Approvers read the name in their terminals.
				.refine((name) => !/[\p{C}\p{Zl}\p{Zp}]/u.test(name), "must be one line of printable text"),
		)
		.describe("Name of the derived column."),
});
export type DerivedColumn = z.infer<typeof namedColumn>;

/** Derived columns are stored as a list, because canonical encodings sort the keys of a mapping. */
export const derivedColumns = z.array(namedColumn).max(MAX_DERIVED_COLUMNS);

const MAX_HORIZONS = 32;

/** Times at which a survival model predicts risks, in the unit of its time column. */
export const horizonsKey = z
	.array(z.number("must be numbers").positive("must be above 0"))
	.min(1, "must not be empty")
	.max(MAX_HORIZONS, `must be at most ${MAX_HORIZONS} times`)
	.refine((times) => times.every((time, i) => i === 0 || time > times[i - 1]!), "must be in ascending order");

export const derivationKeys = z.strictObject({
	where: expressionKey
		.optional()
		.describe(
			"SQL condition that selects the cohort, such as `age > 50`. It may use derived columns. Rows for which it is false or null are left out.",
		),
	derive: z
		.union([z.record(z.string(), derivedColumn), z.array(namedColumn)])
		.transform((columns): z.input<typeof namedColumn>[] =>
			Array.isArray(columns)
				? columns
				: Object.entries(columns).map(([name, column]) => ({ name, ...column })),
		)
		.pipe(derivedColumns.min(1))
		.optional()
		.describe(`Up to ${MAX_DERIVED_COLUMNS} columns that are computed from each row, by name and in order.`),
	label: normalizedText
		.optional()
		.describe(
			"The schema column or derived column to predict. Rows in which it is null or an unlisted category are left out. The default is the schema's label.",
		),
	time: normalizedText
		.optional()
		.describe(
			"For a survival model, instead of `label`: the numeric column with the time to the event or to censoring. Rows without a time, or with a negative one, are left out. A time above the column's upper bound is censored at that bound.",
		),
	event: normalizedText
		.optional()
		.describe(
			"With `time`: the column that says whether the event happened, as yes or no, or as 1 or 0. For any other coding, write `COLUMN=VALUE`, such as `status=2`; all other values then count as censored. Rows without a value are left out. Without `time`: the class of the label whose risk the model predicts, against all others. The default is the second of two classes.",
		),
	horizons: horizonsKey
		.optional()
		.describe(
			"With `time`: the ascending times at which the model predicts risks, unless a prediction or an export asks for others. The default is three round-numbered times within the follow-up period.",
		),
	features: z
		.array(normalizedText)
		.min(1)
		.optional()
		.describe(
			"The columns to use, in order. By default, a model uses the schema's features and the derived columns, except the label, the columns that it is computed from, and columns computed from any of these. Statistics can use every column.",
		),
});
export type DerivationKeys = z.infer<typeof derivationKeys>;

/** Returns the keys that are set among those of `data`, or undefined if none is. */
export function derivationKeysIn(data: DerivationKeys): DerivationKeys | undefined {
	const keys = Object.keys(derivationKeys.shape) as (keyof DerivationKeys)[];
	const given = keys.flatMap((key) => (data[key] === undefined ? [] : [[key, data[key]] as const]));
	return given.length === 0 ? undefined : Object.fromEntries(given);
}
