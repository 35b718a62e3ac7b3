/** How a member's file differs from a job's schema, and the mapping that would read it. Both stay on the member's node. */
import { z } from "zod";
import { statedFormatsSchema } from "#src/data/features/columnFormat.ts";
import { absolutePath, jsonObject, shortName } from "../common.ts";

const range = z.object({ low: z.number(), median: z.number(), high: z.number() });

const mismatch = z.object({
	id: z
		.string()
		.describe(
			"The mismatch's ID. To resolve it, use this ID as a key in `answers`, with one of `choices` as the value",
		),
	code: z.enum([
		"renamed_column",
		"absent_column",
		"missing_column",
		"other_spelling",
		"unknown_values",
		"other_unit",
		"other_range",
		"unreadable_cells",
		"empty_label",
	]),
	status: z
		.enum(["suggested", "question", "warning", "blocking"])
		.describe(
			"`suggested`: the mapping corrects it. `question`: it needs an answer, unless the file is read as it is. `warning`: no correction is known. `blocking`: the file cannot be used until it is answered or corrected",
		),
	column: z.string().describe("The column's name in the job's schema"),
	fileColumn: z.string().optional().describe("The column's name in the file"),
	translations: z
		.array(z.object({ from: z.string(), to: z.string() }))
		.optional()
		.describe("Values in the file, with the corresponding values in the schema"),
	values: z
		.array(z.string())
		.optional()
		.describe("The file's most frequent values that the schema does not list"),
	share: z
		.number()
		.optional()
		.describe("The proportion of the column's non-missing cells that hold unlisted values"),
	countsAsMissing: z
		.literal(true)
		.optional()
		.describe("Set if the mapping treats the unlisted values as missing unless an answer is given"),
	expected: z.array(z.string()).optional().describe("The values that the schema allows"),
	conversion: z
		.object({
			from: z.string().optional(),
			to: z.string().optional(),
			factor: z.number(),
			offset: z.number(),
		})
		.optional()
		.describe(
			"A unit conversion: each value in the file is multiplied by `factor`, and then `offset` is added",
		),
	range: range.optional().describe("The 10th, 50th and 90th percentile in the file"),
	expectedRange: range
		.optional()
		.describe(
			"The approximate 10th, 50th and 90th percentile in the proposer's file or the previous delivery",
		),
	choices: z.array(z.string()).optional().describe("The possible answers. An empty answer declines them all"),
	message: z.string(),
});

export const fileFit = z.object({
	mismatches: z.array(mismatch),
	mapping: jsonObject.describe("The given mapping, with every suggestion and answer"),
	warnings: z
		.array(z.string())
		.optional()
		.describe("With `schema`, warnings that its unit of privacy may not fit the file"),
});

const answers = z
	.record(z.string().max(70_000), z.string().max(70_000))
	.optional()
	.describe(
		"Maps the `id` of each mismatch to one of its `choices`, or to an empty string for none. `column:NAME` takes any column of the file. An empty `unit:NAME` or `values:NAME` declines a conversion or a translation",
	);

/** What to do about a file's mismatches. By default, a file is used as it is if it can be, with warnings. */
export const fitChoiceKeys = {
	acceptMapping: z
		.boolean()
		.optional()
		.describe(
			"Read the file through the mapping that data.match suggests. The file is refused if a mismatch still needs an answer",
		),
	answers,
	strict: z
		.boolean()
		.optional()
		.describe(
			"Without `acceptMapping`, refuse a file for which a correction is suggested or a question is open. This always applies to a new delivery, unless it has its own mapping",
		),
};

export const matchRequest = z
	.strictObject({
		path: absolutePath,
		job: z.string().min(4).max(128).optional().describe("The job to compare the file with"),
		again: shortName.optional().describe("Instead of a job, a training to repeat, as in train.start"),
		model: z
			.string()
			.min(4)
			.max(128)
			.optional()
			.describe("Instead of a job, a model to validate on the file, as in model.proposeValidation"),
		sheet: z.string().min(1).max(256).optional(),
		...statedFormatsSchema.shape,
		mapping: jsonObject
			.optional()
			.describe(
				"The mapping to start from. When a file is added to a dataset, the default is that dataset's mapping",
			),
		answers,
		schema: jsonObject
			.optional()
			.describe("Instead of a job, a schema to register the file with, such as a published one"),
	})
	.refine(
		({ job, again, model, schema }) =>
			[job, again, model, schema].filter((one) => one !== undefined).length === 1,
		"give one of job, again, model and schema",
	);

export type Mismatch = z.output<typeof mismatch>;
export type FileFit = z.output<typeof fileFit>;
export type FitChoices = z.output<z.ZodObject<typeof fitChoiceKeys>>;
export type MatchRequest = z.output<typeof matchRequest>;
