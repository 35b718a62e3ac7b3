/** Exact counts of one column's cells. They are shown only to the operator. */
import { z } from "zod";
import type { FeatureColumn } from "../features/featureColumns.ts";

const count = z.int().min(0);

export const columnSummary = z.object({
	name: z.string(),
	kind: z.string() as z.ZodType<FeatureColumn["kind"] | "label">,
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
});
export type ColumnSummary = z.infer<typeof columnSummary>;
