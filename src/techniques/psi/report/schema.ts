/**
 * The schema of the key report, which shows how a job reads an organization's own keys. The report is exact,
 * and only that organization's operators see it.
 */
import { z } from "zod";

const count = z.int().min(0);
const counts = {
	readable: count,
	missing: count.describe("The number of values that are empty or a placeholder such as NA."),
	shortened: count.describe(
		"The number of values that may have lost digits as floating-point numbers, such as 1.10101E+17.",
	),
	unreadable: count.describe(
		"The number of values that do not fit the field's kind, or of keys with the wrong number of fields.",
	),
};

const shapeSchema = z.object({
	outcome: z.enum(["readable", "missing", "shortened", "unreadable"]),
	records: count,
	written: z
		.string()
		.describe(
			"The pattern as written, with 9 for a digit and A or a for letters. Admins see an example instead.",
		),
	read: z.string().optional().describe("The pattern or example after normalization."),
});

export const keyReportSchema = z.object({
	records: count,
	...counts,
	merged: count.describe("The number of spellings that normalize to the same key as an earlier spelling."),
	mergedAmong: count
		.optional()
		.describe("The number of normalized keys that were checked for `merged`, if only the first ones were."),
	mergedExamples: z.array(z.array(z.string())).describe("Pairs of merged spellings. Only admins see them."),
	fields: z.array(
		z.object({
			name: z.string(),
			...counts,
			shapes: z.array(shapeSchema).describe("The most frequent formats of the field's values."),
		}),
	),
	warnings: z
		.array(z.object({ code: z.string(), message: z.string() }))
		.describe("Reasons why the job may miss matches, with remedies."),
	isUsable: z
		.boolean()
		.describe("False if no key is readable, or if 90% of a field's values are unreadable."),
});
export type KeyReport = z.infer<typeof keyReportSchema>;
export type KeyShape = z.infer<typeof shapeSchema>;
export type Outcome = KeyShape["outcome"];
export type OutcomeCounts = Record<Outcome, number>;
