/** Exact counts from the first read of a dataset or a delivery. They are shown only to the operator. */
import { z } from "zod";
import { count } from "../common.ts";

export const summary = z.object({
	rows: count,
	columns: z.array(
		z.object({
			name: z.string(),
			kind: z.string(),
			missing: count,
			/** The number of cells that cannot be parsed, and the first record that has one. */
			unreadable: count,
			firstUnreadable: count.optional(),
			/** The number of cells outside the public bounds or list of values. */
			outside: count,
			/** The number of out-of-bounds cells that are below the lower bound. The rest are above the upper bound. */
			below: count.optional(),
			/**
			 * How many of the missing cells hold a code, a word or an invalid value. This field,
			 * `merged` and `converted` are omitted when they are 0.
			 */
			madeMissing: count.optional(),
			/** The number of cells that are mapped to the same value as a different spelling or code. */
			merged: count.optional(),
			/** The number of cells that are read in another unit or as another value, or whose time of day is truncated. */
			converted: count.optional(),
			/** Whether clamping to the bounds collapses different values into one. */
			flattened: z.boolean(),
			/** The first such cells: `lines 4, 9`, or `records 3, 8` for a source without lines. */
			where: z
				.object({ missing: z.string(), unreadable: z.string(), outside: z.string() })
				.extend({ madeMissing: z.string(), merged: z.string(), converted: z.string() })
				.partial()
				.optional(),
		}),
	),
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
