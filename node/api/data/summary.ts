/** Exact counts from the first read of a dataset or a delivery. They are shown only to the operator. */
import { z } from "zod";
import { columnSummary } from "#src/data/survey/columnSummary.ts";
import { count } from "../common.ts";

export const summary = z.object({
	rows: count,
	columns: z.array(columnSummary),
	/** The number of persons, and the median and maximum of rows per person. */
	persons: z.object({ count, medianRows: count, maxRows: count }).optional(),
	unseenClasses: z.array(z.string()),
	/** The warnings about rows that are duplicates or are not data records, each with its kind. */
	rowWarnings: z
		.array(
			z.object({
				kind: z.enum(["totals", "notes", "repeatedKey", "repeatedId", "repeatedRecords"]),
				message: z.string(),
				person: z
					.object({ column: z.string(), problem: z.string() })
					.optional()
					.describe(
						"Present if the message advises naming this column as the person. `problem` is the message without that advice.",
					),
			}),
		)
		.optional(),
	/** The warnings about files of a folder that have many empty, unlisted or out-of-bounds cells. */
	fileWarnings: z.array(z.string()).optional(),
});
export type Summary = z.infer<typeof summary>;
