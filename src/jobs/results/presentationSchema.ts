/** The shape in which `job.show` sends a technique's presentation of a job. */
import { z } from "zod";

export const cell = z
	.union([
		z.string(),
		z.number(),
		z.null(),
		z.object({ interval: z.tuple([z.number(), z.number()]).readonly(), value: z.number().optional() }),
		z.object({ list: z.array(z.unknown()).readonly() }),
	])
	// A number that is not finite must not make the whole job unreadable.
	.catch(null)
	.describe("A value that is rounded for display. The job's `answer` has all digits.");

const list = <Item extends z.ZodType>(item: Item) => z.array(item).readonly();
/** Labels, titles and column names are in lowercase. Each client capitalizes them in its own style. */
export const labeledValue = z.object({ label: z.string(), value: cell });
export const table = z.object({
	title: z.string().optional(),
	columns: list(z.string()),
	rows: list(list(cell)),
});
const warnings = list(z.object({ code: z.string(), message: z.string() }));
const texts = list(z.string());

/** A table as a paper prints it. Clients change neither its text, which holds users' names, nor its order. */
export const printedTable = z.object({
	title: z.string(),
	columns: texts,
	/** The first cell of a row is its header. */
	rows: list(texts),
	/** The indices of the rows that belong to a row above them, such as the levels of a category. */
	indented: list(z.int()).optional(),
});

/** One part of a result that has several, such as an analysis of a study. */
export const section = z.object({
	title: z.string(),
	warnings,
	/** Sentences that go before the tables. */
	summary: texts,
	tables: list(printedTable),
	/** Sentences that explain the tables, and why a value is missing. */
	notes: texts,
	caveats: texts
		.optional()
		.describe("The notes that say how the result differs from the same analysis of pooled records."),
	shown: z
		.record(z.string(), z.unknown())
		.optional()
		.describe(
			"For an exact analysis, the values to display in tables instead of the same fields of its answer. A hidden count is null.",
		),
	design: z
		.record(z.string(), z.unknown())
		.optional()
		.describe(
			"For a fit, its `terms` with the indices of their coefficients, its `factors` and its `columns`.",
		),
});

/** A job's answer, prepared for people. Clients show its warnings first. */
export const resultView = z.object({
	/** A sentence that says what was computed, for pages that do not show the job's settings next to it. */
	caption: z.string().optional(),
	warnings: warnings.optional(),
	values: list(labeledValue).optional(),
	tables: list(table).optional(),
	/** Complete sentences that state or explain the result. */
	summary: texts.optional(),
	/** The rest of the answer. The dashboard shows it, and the CLI leaves it to `--json`. */
	details: list(table).optional(),
	sections: list(section).optional(),
	models: list(z.int())
		.optional()
		.describe("The one-based numbers of a study's analyses that `model.predict` and `model.export` can use."),
	/**
	 * Paragraphs for the methods section of a paper. The last restates the disclosure statement, and the node
	 * replaces it if another statement was approved.
	 */
	methods: texts.optional(),
});

export const presentation = z
	.object({
		/** A kind of model, a program or a kind of query. */
		subject: z.string().optional(),
		/** Qualifies the technique's name, such as the training algorithm. */
		method: z.string().optional(),
		/** The settings that an approver should see first. */
		settings: list(labeledValue).optional(),
		/** The cohort, derived columns, label and features, if the job chooses any. */
		derivation: list(z.object({ label: z.string(), value: z.string() })).optional(),
		/** Present once this organization has an answer. */
		result: resultView.optional(),
	})
	.describe(
		"The job's main settings and its result, prepared for display. Labels and texts may change between versions.",
	);
