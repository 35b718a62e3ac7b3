/** How a job reads an organization's own keys. A report is exact and stays with that organization's operators. */
import { z } from "zod";

const count = z.int().min(0);
const counts = {
	readable: count,
	missing: count.describe("empty, or a word such as NA"),
	shortened: count.describe("numbers that lost digits, such as 1.10101E+17"),
	unreadable: count.describe("not of the field's kind, or with another number of fields"),
};

const shapeSchema = z.object({
	outcome: z.enum(["readable", "missing", "shortened", "unreadable"]),
	records: count,
	written: z
		.string()
		.describe("the shape: 9 stands for a digit, A and a for letters; for an admin, an example"),
	read: z.string().optional().describe("the same after normalization"),
});

export const keyReportSchema = z.object({
	records: count,
	...counts,
	merged: count.describe("differently written keys that are read as a key before them"),
	mergedAmong: count
		.optional()
		.describe("present if `merged` covers only this many normalized keys, the first"),
	mergedExamples: z.array(z.array(z.string())).describe("pairs of such keys; empty except for an admin"),
	fields: z.array(
		z.object({
			name: z.string(),
			...counts,
			shapes: z.array(shapeSchema).describe("the most frequent ones"),
		}),
	),
	warnings: z
		.array(z.object({ code: z.string(), message: z.string() }))
		.describe("why the job may miss common records, and the remedy"),
	isUsable: z.boolean().describe("false if no key is readable, or 90 % of a field's values are not"),
});
export type KeyReport = z.infer<typeof keyReportSchema>;
export type KeyShape = z.infer<typeof shapeSchema>;
export type Outcome = KeyShape["outcome"];
export type OutcomeCounts = Record<Outcome, number>;
