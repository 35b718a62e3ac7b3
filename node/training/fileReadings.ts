/** Remembers how a training made a dataset's schema from its file, so that a later one can reuse the schema. */
import { z } from "zod";
import { datasetSchemaShape } from "../../src/data/schema.ts";
import { proposedRangesSchema } from "../../src/jobs/keys/proposedRanges.ts";
import { defineCollection } from "../store/collection.ts";

const readingSchema = z.strictObject({
	dataset: z.string(),
	/** The reading is about the dataset only while it has this schema. */
	schema: datasetSchemaShape,
	/** The column that was measured as the label. */
	label: z.string().optional(),
	/** Set if a training on the dataset predicts that column unless it names another. */
	isDefaultLabel: z.literal(true).optional(),
	/** The digest of the options that the schema depends on. Release 0.5.0 stored only `smallestCell` of them. */
	options: z.string().optional(),
	smallestCell: z.int().optional(),
	ranges: proposedRangesSchema,
});

export type FileReading = z.infer<typeof readingSchema>;

/** By the name of the dataset. */
export const FILE_READINGS = defineCollection("file-readings", readingSchema, "keep");
