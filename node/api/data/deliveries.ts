/** The deliveries of a dataset that grows. */
import { z } from "zod";
import { statedFormatsSchema } from "#src/data/features/columnFormat.ts";
import { absolutePath, count, jsonObject, shortName, time } from "../common.ts";
import { summary } from "./summary.ts";

const numbers = { first: z.int().min(1), last: z.int().min(1) };

/** Consecutive deliveries, counted from 1. */
export const deliveryRange = z.object(numbers);

/** It holds only public figures. `first` and `last` differ if it replaced several deliveries. */
export const deliveryView = deliveryRange.extend({
	addedAt: time,
	/** The public upper bound on its records, or on its persons if the schema names them. */
	capacity: count,
	/** The budget accounts that are charged when a job reads this delivery. */
	accounts: z.array(count),
	/** Whether it shares no person with earlier deliveries. */
	disjoint: z.boolean(),
	/**
	 * The highest epsilon spent from any of the delivery's accounts in the current period. Absent if no finite
	 * bound is proven.
	 */
	epsilonSpent: z.number().nonnegative().optional(),
	epsilonRemaining: z.number().nonnegative(),
	/** The delta at which the epsilons are stated. */
	delta: z.number().optional(),
});

export const extension = z.strictObject({
	name: shortName,
	/** An absolute path, or a folder on S3. Defaults to the dataset's folder. Files that were already added are skipped. */
	path: z
		.string()
		.max(4096)
		.regex(/^(?:\/|[a-z][a-z0-9]*:\/\/)/, "must be an absolute path or an address")
		.optional(),
	/** A public upper bound on its records or persons. Defaults to the last one declared, or the size rounded up. */
	capacity: z.int().min(1).optional(),
	/** Declares that none of its persons is in an earlier delivery. A replacement keeps the earlier declaration. */
	disjoint: z.boolean().optional(),
	/** The deliveries that the new files replace, for compaction or correction. They keep their budget accounts. */
	replace: z.strictObject(numbers).optional(),
	/**
	 * A justification for overriding the node's estimate that the files overlap with registered records. It is
	 * recorded in the audit log.
	 */
	reason: z.string().trim().min(1).max(256).optional(),
	/** As for `data.add`. Defaults to that of the latest delivery, or of those replaced if they agree. `{}` means none. */
	mapping: jsonObject.optional(),
	/** Streams the files regardless of their size. This and the following fields are the same as in `data.add`. */
	stream: z.boolean().optional(),
	accept: z.boolean().optional(),
	credentials: absolutePath.optional(),
	sheet: z.string().min(1).max(256).optional(),
	...statedFormatsSchema.shape,
});

export const extended = z.object({
	change: z.enum(["added", "compacted", "corrected"]),
	delivery: deliveryView,
	/** False if the delivery is charged to accounts that existed before. */
	newAccount: z.boolean(),
	/** The exact numbers of its files and rows. */
	files: count,
	rows: count,
	summary,
	warnings: z.array(z.string()),
});

export type DeliveryView = z.infer<typeof deliveryView>;
export type Extension = z.infer<typeof extension>;
export type Extended = z.infer<typeof extended>;
