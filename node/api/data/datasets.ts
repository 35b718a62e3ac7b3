/** Registered datasets. */

import { z } from "zod";
import type { CallContext } from "../call.ts";
import type { JsonObject } from "../common.ts";
import { count, jsonObject, shortName, time } from "../common.ts";

export const dataset = z.object({
	name: shortName,
	path: z.string(),
	/** Name of the catalog description, or `inline`. */
	description: z.string(),
	rows: count,
	heldOutRows: count,
	features: count,
	/** Number of classes; absent for regression. */
	classes: count.optional(),
	/** The sheet that is read, if the file is an Excel workbook. */
	sheet: z.string().optional(),
	/** Whether its records are read in passes and never held in memory. */
	streamed: z.boolean().optional(),
	/** Whether it was declared as de-identified by HIPAA's safe harbor. */
	safeHarbor: z.boolean().optional(),
	addedAt: time,
});

const columnFormat = z.object({
	decimal: z.enum(["point", "comma"]).optional(),
	dateFormat: z.enum(["dmy", "mdy", "ymd"]).optional(),
	missingValues: z.array(z.string()).optional(),
});

export const datasetDetail = dataset.extend({
	/** It is being read for the first time: not registered yet, and counts are missing. */
	reading: z.boolean().optional(),
	columns: z.array(z.object({ name: z.string(), kind: z.string() })),
	/** Public description of its records: bounds, classes, categories. */
	records: jsonObject.optional(),
	jobs: z.array(z.string()),
	/** What the operator stated about its formats: for all columns, and under `formats` for single ones. */
	stated: columnFormat.extend({ formats: z.record(z.string(), columnFormat).optional() }).optional(),
	/** The formats that its columns are read with: for the operator, and nobody else. */
	formats: z.array(columnFormat.extend({ column: z.string() })).optional(),
	/** What may go wrong with it, and what to do. */
	warnings: z.array(z.string()).optional(),
	/** What reading it found, in exact counts: for the operator who registers it, and nobody else. */
	summary: z
		.object({
			rows: count,
			columns: z.array(
				z.object({
					name: z.string(),
					kind: z.string(),
					missing: count,
					/** Cells whose text means nothing in such a column, and the first record with one. */
					unreadable: count,
					firstUnreadable: count.optional(),
					/** Cells beyond the public bounds, or outside the public list. */
					outside: count,
					/** Whether the bounds make one value of several. */
					flattened: z.boolean(),
					/** Where the first such cells are: `lines 4, 9`, or `records 3, 8` in a source without lines. */
					where: z
						.object({ missing: z.string(), unreadable: z.string(), outside: z.string() })
						.partial()
						.optional(),
				}),
			),
			unseenClasses: z.array(z.string()),
		})
		.optional(),
});

export type Dataset = z.infer<typeof dataset>;
export type DatasetDetail = z.infer<typeof datasetDetail>;

export interface DataService {
	/** `description` is a catalog name or the description itself. Reads the file once to check it. */
	add(
		params: { name: string; path: string; description: string | JsonObject },
		context: CallContext,
	): Promise<DatasetDetail>;
	list(context: CallContext): Promise<Dataset[]>;
	/** Throws `data.not_found`, as `remove` does. */
	show(params: { name: string }, context: CallContext): Promise<DatasetDetail>;
	/** Forgets the data set, never the file; what was spent of its budget stays on record. */
	remove(params: { name: string }, context: CallContext): Promise<void>;
}
