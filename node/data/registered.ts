/** The stored form of a registered dataset, and the identifiers of its split and budget account. */

import { z } from "zod";
import { encodeCanonical, toHex } from "../../crypto/encoding/cbor.ts";
import { hashFields } from "../../crypto/primitives/hash.ts";
import { statedFormatsSchema } from "../../src/data/features/columnFormat.ts";
import { descriptionsSchema, withDescriptions } from "../../src/data/features/descriptions.ts";
import { embeddedColumnsOf } from "../../src/data/features/featureColumns.ts";
import { fileNamer, type Mapping } from "../../src/data/mapping/keys.ts";
import { type DatasetSchema, datasetSchemaShape } from "../../src/data/schema.ts";
import type { SplitKind } from "../../src/data/split/split.ts";
import { deliveryAccountsSchema } from "../../src/privacy/budget/records.ts";
import { defineCollection } from "../store/collection.ts";
import { type Delivery, personCountsSchema } from "./delivery.ts";
import { locationSchema, type StreamedLocation } from "./sources/location.ts";

export const registeredSchema = z.strictObject({
	name: z.string(),
	path: z.string(),
	/** Catalog name, or `inline`. */
	source: z.string(),
	description: datasetSchemaShape,
	/** The descriptions of columns, which the stored schema lacks. */
	columnDescriptions: descriptionsSchema.optional(),
	/** The formats that the operator declared, in the schema or on the command line. */
	stated: statedFormatsSchema.optional(),
	/** The secret key of the train/test split. It is kept as long as the budget. */
	splitKey: z.custom<Uint8Array>(
		(value) => value instanceof Uint8Array && value.length === 32,
		"must be 32 bytes",
	),
	/**
	 * The train/test split: `KIND/COLUMNS` with a kind from src/data/split/split.ts, or `scaled/SCHEMA`. If it
	 * changes, a record may have been on both sides.
	 */
	split: z.string().optional(),
	/** A digest of the raw codes: the same for the same records in any order, if their cells are spelled alike. */
	content: z.string().optional(),
	/** A digest of the canonical cells: the same in any file format too. Earlier releases stored none. */
	fingerprint: z.string().optional(),
	/** Present for files and tables without a legacy split. See `SurveyedSplit`. */
	assignment: z.string().optional(),
	repeatedRows: z.int().optional(),
	/**
	 * A random value, renewed whenever a split key is reused for different content. An edited record may change
	 * sides, and the node cannot distinguish it from a new one.
	 */
	revision: z.string().optional(),
	/** The dataset's budget account, if its name differs from the dataset's. */
	account: z.string().optional(),
	/** The delivery accounts within it that pay for reading the dataset. Absent means the first. */
	deliveryAccounts: deliveryAccountsSchema.optional(),
	/** The overlapping dataset whose account this dataset joined. Absent for an exact copy of the original. */
	overlaps: z.string().optional(),
	/** Set if that overlap is only possible, because this dataset lacks the ids. */
	isAlike: z.literal(true).optional(),
	/** The datasets that this one could not be compared with conclusively when it got a new account. */
	uncompared: z.array(z.string()).optional(),
	/** Set if the operator chose the account with `--budget-of`. */
	budgetChosen: z.literal(true).optional(),
	/** The operator's public upper bound on the number of records. */
	capacity: z.int().optional(),
	/** The operator's count of an app's training records, which the node cannot count. */
	statedRecords: z.int().optional(),
	/** Declared as de-identified by HIPAA's safe harbor. */
	safeHarbor: z.literal(true).optional(),
	/** Set if the operator has chosen to protect single rows, so that a repeated identifier stops nothing. */
	isPerRow: z.literal(true).optional(),
	trainingRows: z.int(),
	heldOutRows: z.int(),
	/** The exact number of persons in each part, if the schema names a person. */
	persons: personCountsSchema.optional(),
	columns: z.array(z.string()),
	addedAt: z.string(),
	/** The location of a streamed dataset. */
	streamed: locationSchema.optional(),
	/** The location of an in-memory dataset. Absent if release 0.1 registered it. */
	inMemory: locationSchema.optional(),
});
export const DATASETS = defineCollection("datasets", registeredSchema, "keep");
export type RegisteredDataset = z.infer<typeof registeredSchema> & {
	/** Present if it has grown. Its location and counts are then those of these deliveries, which are stored apart. */
	readonly deliveries?: readonly Delivery[];
};

/** Returns the schema as it is published: with the descriptions of its columns. */
export function describedSchemaOf({ description, columnDescriptions }: RegisteredDataset): DatasetSchema {
	return withDescriptions(description, columnDescriptions);
}

/** Returns the name of the dataset's split, which release 0.1 did not store. */
export function splitOf({ split, description }: Pick<RegisteredDataset, "split" | "description">): string {
	return split ?? scaledSplit(description);
}

/** Identifies the assignment of records to sides: the split, its key and the revision of the records. */
export function splitIdOf(
	dataset: Pick<RegisteredDataset, "split" | "description" | "splitKey" | "revision">,
): string {
	const key = toHex(hashFields("althing/split-key/1", dataset.splitKey)).slice(0, 8);
	return [splitOf(dataset), key, ...(dataset.revision === undefined ? [] : [dataset.revision])].join("/");
}

export function accountOf({ name, account = name }: Pick<RegisteredDataset, "name" | "account">): string {
	return account;
}

export function splitKind(dataset: Pick<RegisteredDataset, "split" | "description">): SplitKind {
	return splitOf(dataset).split("/")[0] as SplitKind;
}

/** Without identical rows every occurrence number is 0, so passes find the same split without counting. */
export function splitForPasses(dataset: RegisteredDataset): SplitKind {
	const kind = splitKind(dataset);
	return kind === "occurrences" && dataset.repeatedRows === 0 ? "cells" : kind;
}

export function scaledSplit(description: DatasetSchema): string {
	const hash = hashFields("althing/description/1", encodeCanonical(description as never));
	return `scaled/${toHex(hash).slice(0, 16)}`;
}

export function hasImages({ description }: Pick<RegisteredDataset, "description">): boolean {
	return embeddedColumnsOf(description.features).some(({ kind }) => kind === "image");
}

/** Returns the name of the trainer that holds the records, if any. */
export function trainerOf({ path }: Pick<RegisteredDataset, "path">): string | undefined {
	return /^trainer:\/\/([a-z0-9-]+)$/.exec(path)?.[1];
}

/** Returns the location of a streamed or in-memory dataset. */
export function locationOf({ streamed, inMemory }: RegisteredDataset): StreamedLocation | undefined {
	return streamed ?? inMemory;
}

export function mappingOf(dataset: RegisteredDataset): Mapping | undefined {
	return locationOf(dataset)?.mapping;
}

/** Returns the source's own name for the person column. Under one schema, a mapping can choose another column. */
export function personColumnOf(dataset: RegisteredDataset): string | undefined {
	const { person } = dataset.description;
	return person === undefined ? undefined : fileNamer(mappingOf(dataset))(person);
}
