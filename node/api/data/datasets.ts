/** Registered datasets. */

import { z } from "zod";
import { AlthingError } from "#crypto/error.ts";
import { statedFormatsSchema } from "#src/data/features/columnFormat.ts";
import { TIME_UNITS } from "#src/data/features/durations.ts";
import { schemaSourcesSchema } from "#src/data/fieldSources.ts";
import type { CallContext } from "../call.ts";
import type { JsonObject } from "../common.ts";
import { count, jsonObject, shortName, time } from "../common.ts";
import { deliveryView, type Extended, type Extension } from "./deliveries.ts";
import { fileFormat } from "./fileFormat.ts";
import { summary } from "./summary.ts";

export const dataset = z.object({
	name: shortName,
	path: z.string(),
	/** The name of the catalog schema, or `inline`. */
	description: z.string(),
	/**
	 * The number of rows. If the schema names a person, `rows` and `heldOutRows` count persons instead for a
	 * trainer's dataset, and for data scientists and auditors, who must not learn the number of rows.
	 */
	rows: count,
	heldOutRows: count,
	rowsUnit: z
		.enum(["record", "person"])
		.optional()
		.describe("What `rows` and `heldOutRows` count, if the schema names a person."),
	/** The total number of persons, if the schema names a person. `heldOutPersons` counts those in the test set. */
	persons: count.optional(),
	heldOutPersons: count.optional(),
	features: count,
	/** Number of classes; absent for regression. */
	classes: count.optional(),
	/** The sheet that is read, if the file is an Excel workbook. */
	sheet: z.string().optional(),
	/** The operator's count of the training records of a Flower app or a FLARE script. */
	statedRecords: z.int().optional(),
	/** Whether the records are streamed instead of held in memory. */
	streamed: z.boolean().optional(),
	/** Whether the data was declared de-identified under HIPAA Safe Harbor. */
	safeHarbor: z.boolean().optional(),
	addedAt: time,
});

const columnFormat = z.object({
	decimal: z.enum(["point", "comma"]).optional(),
	dateFormat: z.enum(["dmy", "mdy", "ymd"]).optional(),
	missingValues: z.array(z.string()).optional(),
});
const formats = z
	.array(columnFormat.extend({ column: z.string(), durationUnit: z.string().optional() }))
	.optional();
const fileFormats = z.array(fileFormat).optional();

export const datasetDetail = dataset.extend({
	/** True during the first read. The dataset is not registered yet, and its counts are missing. */
	reading: z.boolean().optional(),
	columns: z.array(z.object({ name: z.string(), kind: z.string(), description: z.string().optional() })),
	/** The public schema: bounds, classes and categories. */
	records: jsonObject.optional(),
	sources: schemaSourcesSchema
		.optional()
		.describe("Where the fields of the schema come from. Absent if the node has no record of that."),
	jobs: z.array(z.string()),
	/**
	 * For a dataset that the members measured together, how this organization's file differs from the others.
	 * Only roles that can approve jobs see this and `bucketLabels`.
	 */
	fileWarnings: z.array(z.string()).optional(),
	bucketLabels: z
		.array(z.object({ column: z.string(), bucket: z.string(), text: z.string() }))
		.optional()
		.describe(
			"For a dataset that the members measured together, the values in this organization's data that correspond to the buckets of hashed and unlisted categories",
		),
	/**
	 * The deliveries, oldest first. Absent if no data was added after registration. Only the operator sees
	 * their formats and mappings.
	 */
	deliveries: z
		.array(deliveryView.extend({ formats, fileFormats, mapping: jsonObject.optional() }))
		.optional(),
	/** The formats that the operator declared, for all columns and, under `formats`, per column. */
	stated: columnFormat
		.extend({
			formats: z.record(z.string(), columnFormat).optional(),
			/** Shown only to the operator, as is `layout`. */
			encoding: statedFormatsSchema.shape.encoding,
			layout: statedFormatsSchema.shape.layout,
		})
		.optional(),
	/** The format used to read each column. Shown only to the operator. */
	formats,
	/** The distinct formats of its text files. Shown only to the operator. */
	fileFormats,
	/** The unit in which each column of durations in local files is read. `isAsStored` if it is not the schema's. */
	durations: z
		.array(
			z.object({
				name: z.string(),
				unit: z.enum(TIME_UNITS),
				hasFactor: z.boolean(),
				isAsStored: z.boolean(),
			}),
		)
		.optional(),
	/** Whether the source, or its latest delivery, is read through a mapping of its own names, units and codes. One that only leaves columns out does not count. */
	mapped: z.boolean().optional(),
	/** The mapping of the source, or of its first delivery. Shown only to the operator. */
	mapping: jsonObject.optional(),
	/** Possible problems with the dataset, and their remedies. */
	warnings: z.array(z.string()).optional(),
	/** Exact counts from the first read. Shown only to the operator who registers the dataset. */
	summary: summary.optional(),
});

/** A registered dataset, as `data.list` returns it. */
export type Dataset = z.infer<typeof dataset>;
/** A registered dataset in full, as `data.show` returns it. */
export type DatasetDetail = z.infer<typeof datasetDetail>;

/** Registers, extends and removes this organization's datasets. */
export interface DataService {
	/**
	 * Registers a dataset after reading it once. `description` is a schema or the name of one in the catalog.
	 */
	add(
		params: { name: string; path: string; description: string | JsonObject },
		context: CallContext,
	): Promise<DatasetDetail>;
	/** Adds a delivery to a dataset, or replaces the files of deliveries. */
	extend(params: Extension, context: CallContext): Promise<Extended>;
	list(context: CallContext): Promise<Dataset[]>;
	/** Lists the paths and addresses that each dataset reads, including a dataset that is still being registered. */
	paths(): Promise<{ datasets: { name: string; paths: string[] }[] }>;
	/** Throws `data.not_found`, as `remove` does. */
	show(params: { name: string }, context: CallContext): Promise<DatasetDetail>;
	/** Unregisters the dataset. The file and the record of its spent budget are kept. */
	remove(params: { name: string }, context: CallContext): Promise<void>;
}

export function noDataset(name: string): AlthingError {
	return new AlthingError(
		"data.not_found",
		`There is no dataset named ${name}. List datasets with \`althing data ls\`.`,
		{ name },
	);
}
