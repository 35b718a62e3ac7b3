/**
 * The schemas of queries: their kinds, public domains (bounds, edges, categories) and privacy parameters. All
 * of these are public and fixed before any record is read.
 */

import { z } from "zod";
import { AlthingError } from "#crypto/error.ts";
import { contributionContradiction, contributionKeys } from "../../jobs/keys/contributionBounds.ts";
import { statedRecordCap } from "../../jobs/keys/recordCap.ts";
import { explainIssues, issueText } from "../../yaml/issues.ts";

export const columnName = z
	.string()
	.min(1)
	.max(200)
	.describe("The name of a column that every participant's dataset has.");
/** The range of a 32-bit float, which keeps sums and squares of values finite. */
const MAX_VALUE = 3.5e38;
export const boundsSchema = z
	.tuple([z.number(), z.number()])
	.refine(([least, largest]) => least < largest, "the lower bound must be below the upper one")
	.refine((bounds) => bounds.every((bound) => Math.abs(bound) <= MAX_VALUE), "the bounds are too large")
	.refine(([least, largest]) => (largest - least) / 2 > 0, "the bounds are too close together")
	.describe(
		"Public bounds, `[min, max]`, to which values are clamped. The result repeats them in `clampedTo`, but does not reveal how many values were clamped. Bounds narrower than the schema's add the warning `query.clamped`.",
	);
/** A category is a class name, or a number for a numeric column. */
const categorySchema = z.union([z.string().min(1).max(200), z.number()]);

/** Whether all categories select different records. */
function differ(categories: readonly (string | number)[]): boolean {
	return new Set(categories.map(String)).size === categories.length;
}

export const categoricalSchema = z.strictObject({
	column: columnName,
	categories: z
		.array(categorySchema)
		.min(2)
		.max(65_536)
		.refine(differ, "categories must differ")
		.describe("The public list of values. Records with any other value are not counted."),
});

const binnedSchema = z.strictObject({
	column: columnName,
	edges: z
		.array(z.number())
		.min(2)
		.max(65_537)
		.refine((edges) => edges.every((edge, i) => i === 0 || edges[i - 1]! < edge), "edges must increase")
		.describe(
			"Public bin edges. Cell i holds values from edges[i] up to but excluding edges[i + 1]. The last cell includes its upper edge.",
		),
});

export const dimensionSchema = z
	.union([categoricalSchema, binnedSchema])
	.describe("A column with its public categories or bin edges.");

const griddedColumnSchema = z.strictObject({
	column: columnName,
	grid: z
		.enum(["magnitudes", "years", "buckets"])
		.describe(
			"The histogram's bins: intervals between powers of two on both sides of zero for a numeric column, the years 1900 to 2099 for a date, or 4,096 hash buckets for a categorical column.",
		),
});

const conditionSchema = z.union([
	z.strictObject({
		column: columnName,
		equals: categorySchema.describe("The value that the column must have."),
	}),
	z.strictObject({
		column: columnName,
		between: z
			.tuple([z.number(), z.number()])
			.refine(([least, largest]) => least <= largest, "the lower end must not exceed the upper one")
			.describe("A range that includes both ends."),
	}),
]);

const epsilonSchema = z
	.number()
	.min(1e-3)
	.max(100)
	.describe(
		"The privacy budget that the answer spends. At delta 1e-6, values above a limit of roughly 35 to 50 are refused with `query.delta_too_small`.",
	);
const deltaSchema = z.number().positive().max(1e-2);

/** The privacy parameters of a local query. */
const privacySchema = z.union([
	z.strictObject({
		epsilon: epsilonSchema,
		delta: deltaSchema
			.optional()
			.describe("Without a delta, the answer has Laplace noise and satisfies pure differential privacy."),
		...contributionKeys,
	}),
	z.strictObject({
		noiseMultiplier: z
			.number()
			// With less noise, epsilon is so large that the distance to the exact distribution is not negligible
			// (plan.ts).
			.min(0.2)
			.max(1e6)
			.describe("The standard deviation of the Gaussian noise, divided by the query's L2 sensitivity."),
		...contributionKeys,
	}),
]);

/**
 * The privacy parameters of a federated query. Charters and policies state their limits in epsilon and delta.
 */
export const federatedPrivacySchema = z.strictObject({
	epsilon: epsilonSchema,
	delta: z
		.number({
			error: ({ input }) =>
				input === undefined
					? "a delta is needed, because federated queries use distributed Gaussian noise"
					: undefined,
		})
		.positive()
		.max(1e-2)
		.describe(
			"The delta of the guarantee, such as 1e-6. It is required because the distributed noise is Gaussian.",
		),
});

export const whereSchema = z
	.array(conditionSchema, {
		error: ({ input }) =>
			typeof input === "string"
				? "must be a list of conditions. Put an SQL condition in a job's `data.where`, or in an RPC call's `where` parameter"
				: undefined,
	})
	.max(16)
	.default([])
	.describe(
		"Filter conditions, all of which a record must satisfy. The privacy budget is charged for all records, including those that do not match.",
	);

/** The maximum number of cells in a query. */
const MAX_DOMAIN = 65_536;

/** The maximum number of columns that are measured at once. */
const MAX_GRIDDED_COLUMNS = 500;

const fractionsSchema = z.array(z.number().gt(0).lt(1)).min(1).max(100);

/** Builds the schema of all query kinds with the given privacy parameters. */
function queriesUnder<Privacy extends z.ZodType>(privacy: Privacy) {
	const common = {
		where: whereSchema,
		privacy,
		maximumRecordsPerSite: statedRecordCap(),
	};
	return z.discriminatedUnion("kind", [
		z.strictObject({ kind: z.literal("count").describe("The number of matching records."), ...common }),
		z.strictObject({
			kind: z
				.literal("sum")
				.describe(
					"The sum of a column. Its interval also covers the rounding of values to 2^-22 of the bounds.",
				),
			column: columnName,
			bounds: boundsSchema,
			...common,
		}),
		z.strictObject({
			kind: z
				.literal("mean")
				.describe(
					"The mean of a column, with Fieller's interval. It is `null` if the noisy count is below 5 standard errors.",
				),
			column: columnName,
			bounds: boundsSchema,
			...common,
		}),
		z.strictObject({
			kind: z
				.literal("variance")
				.describe(
					"The population variance of a column, with an approximate interval. It is `null` if the noisy count is below 10 standard errors.",
				),
			column: columnName,
			bounds: boundsSchema,
			...common,
		}),
		z.strictObject({
			kind: z.literal("histogram").describe("The number of records in each cell."),
			by: dimensionSchema,
			...common,
		}),
		z.strictObject({
			kind: z
				.literal("quantiles")
				.describe("Quantiles of a column. They are `null` if the noisy count is below 5 standard errors."),
			column: columnName,
			bounds: boundsSchema,
			fractions: fractionsSchema
				.default([0.25, 0.5, 0.75])
				.describe("The quantiles to estimate, as fractions."),
			levels: z
				.int()
				.min(1)
				.max(7)
				.default(5)
				.describe("The answer's resolution: the bounds are divided into 4^levels cells of equal width."),
			...common,
		}),
		z.strictObject({
			kind: z.literal("topK").describe("The most frequent categories."),
			by: categoricalSchema,
			k: z.int().min(1).max(1000).describe("The number of most frequent categories to return."),
			...common,
		}),
		z
			.strictObject({
				kind: z.literal("contingencyTable").describe("The number of records in each combination of cells."),
				by: z.array(dimensionSchema).min(2).max(6),
				...common,
			})
			.refine(
				({ by }) => by.reduce((cells, one) => cells * cellCount(one), 1) <= MAX_DOMAIN,
				`a table has at most ${MAX_DOMAIN} cells`,
			),
		z.strictObject({
			kind: z
				.literal("columns")
				.describe(
					"A histogram of each column on a fixed grid, with its number of missing values. Hash buckets are listed only if their noisy count exceeds 4.2 standard errors.",
				),
			columns: z.array(griddedColumnSchema).min(1).max(MAX_GRIDDED_COLUMNS),
			...common,
		}),
		z.strictObject({
			kind: z.literal("persons").describe("The number of distinct persons with a matching row."),
			...common,
		}),
		z.strictObject({
			kind: z
				.literal("rowsPerPerson")
				.describe(
					"Quantiles of the number of matching rows per person, among the persons who have any. Counts above 16 are rounded up by less than an eighth, and capped at 1,024.",
				),
			fractions: fractionsSchema.default([0.5]).describe("The quantiles to estimate, as fractions."),
			...common,
		}),
	]);
}

/** The schema of one query. It rejects unknown keys. */
const querySpecSchema = queriesUnder(privacySchema);
/** One query of a federation, which states epsilon and delta. */
export const federatedQuerySchema = queriesUnder(federatedPrivacySchema.extend(contributionKeys));

export type QuerySpec = z.infer<typeof querySpecSchema>;
export type FederatedQuery = z.infer<typeof federatedQuerySchema>;
export type Dimension = z.infer<typeof dimensionSchema>;
export type GriddedColumn = z.infer<typeof griddedColumnSchema>;
export type Condition = z.infer<typeof conditionSchema>;
export type Category = z.infer<typeof categorySchema>;
export type QueryOf<Kind extends QuerySpec["kind"]> = Extract<QuerySpec, { kind: Kind }>;

/** Returns the number of cells in a dimension. */
export function cellCount(dimension: Dimension): number {
	return "edges" in dimension ? dimension.edges.length - 1 : dimension.categories.length;
}

/**
 * Parses a query from an untrusted object and fills in defaults.
 * @throws AlthingError `query.invalid` naming each invalid key
 */
export function parseQuerySpec(value: unknown): QuerySpec {
	return parsedQuery(value, querySpecSchema, queryContradiction);
}

/** Returns the conflict between a query's kind and its unit of privacy, if there is one. */
export function queryContradiction({ kind, privacy }: QuerySpec): string | undefined {
	if (kind === "persons" || kind === "rowsPerPerson") {
		if (privacy.unit !== "person") return `The kind ${kind} requires privacy.unit person.`;
		if ((privacy.rowsPerPerson ?? privacy.cellsPerPerson ?? privacy.rowsPerCell) !== undefined)
			return `The kind ${kind} counts each person once, so it takes no bound on a person's rows or cells.`;
	}
	return contributionContradiction(privacy, ["histogram", "topK", "contingencyTable"].includes(kind));
}

/**
 * Validates a query against its schema, and then against the rules that involve several keys.
 * @throws AlthingError `query.invalid` naming each invalid key
 */
export function parsedQuery<T>(
	value: unknown,
	schema: z.ZodType<T>,
	contradiction: (query: T) => string | undefined,
): T {
	const parsed = schema.safeParse(value);
	if (parsed.success) {
		const problem = contradiction(parsed.data);
		if (problem === undefined) return parsed.data;
		throw new AlthingError("query.invalid", `The query is not valid. ${problem}`, { problems: [problem] });
	}
	const problems = explainIssues(schema, value, parsed.error).map((issue) => issueText(issue, "query"));
	throw new AlthingError("query.invalid", `The query is not valid. ${problems.join("; ")}.`, { problems });
}
