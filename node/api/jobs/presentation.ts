/** The RPC schema of a technique's presentation of a job (src/jobs/results/presentation.ts). */
import { z } from "zod";

const cell = z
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
const labeledValue = z.object({ label: z.string(), value: cell });
const table = z.object({ title: z.string().optional(), columns: list(z.string()), rows: list(list(cell)) });
const warnings = list(z.object({ code: z.string(), message: z.string() }));
const texts = list(z.string());
const section = z.object({
	title: z.string(),
	warnings,
	summary: texts,
	tables: list(
		z.object({ title: z.string(), columns: texts, rows: list(texts), indented: list(z.int()).optional() }),
	),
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

export const presentation = z
	.object({
		subject: z.string().optional(),
		method: z.string().optional(),
		settings: list(labeledValue).optional(),
		derivation: list(z.object({ label: z.string(), value: z.string() })).optional(),
		result: z
			.object({
				caption: z.string().optional(),
				warnings: warnings.optional(),
				values: list(labeledValue).optional(),
				tables: list(table).optional(),
				summary: list(z.string()).optional(),
				details: list(table).optional(),
				sections: list(section).optional(),
				models: list(z.int())
					.optional()
					.describe(
						"The one-based numbers of a study's analyses that `model.predict` and `model.export` can use.",
					),
				methods: texts.optional(),
			})
			.optional(),
	})
	.describe(
		"The job's main settings and its result, prepared for display. Labels and texts may change between versions.",
	);
