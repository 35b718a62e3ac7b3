/** The stored form of a registered dataset, and the identifiers of its split and budget account. */

import { z } from "zod";
import { encodeCanonical, toHex } from "../../crypto/encoding/cbor.ts";
import { hashFields } from "../../crypto/primitives/hash.ts";
import { statedFormatsSchema } from "../../src/data/features/columnFormat.ts";
import { type DatasetSchema, datasetSchemaShape } from "../../src/data/schema.ts";
import type { SplitKind } from "../../src/data/split/split.ts";
import { locationSchema, type StreamedLocation } from "./sources/location.ts";

export const registeredSchema = z.strictObject({
	name: z.string(),
	path: z.string(),
	/** Catalog name, or `inline`. */
	source: z.string(),
	description: datasetSchemaShape,
	/** What the operator stated about the file's formats, in the schema or beside it. */
	stated: statedFormatsSchema.optional(),
	/** Key of the split into training and held-out records: secret, kept as long as the budget. */
	splitKey: z.custom<Uint8Array>(
		(value) => value instanceof Uint8Array && value.length === 32,
		"must be 32 bytes",
	),
	/**
	 * Its train/test split: `KIND/COLUMNS` with a kind of src/data/split/split.ts, or `scaled/SCHEMA`. Where it changes, a
	 * record may have been in both parts.
	 */
	split: z.string().optional(),
	/** A digest of the raw codes: the same for the same records in any order, if their cells are spelled alike. */
	content: z.string().optional(),
	/** A digest of the canonical cells: the same in any file format too. Earlier releases stored none. */
	fingerprint: z.string().optional(),
	/** These two are of a file's or table's split, unless it is a legacy one: see `SurveyedSplit`. */
	assignment: z.string().optional(),
	repeatedRows: z.int().optional(),
	/**
	 * Random, and new whenever a split key is used for other content. An edited record may change its part, and the
	 * node cannot tell it from a new one.
	 */
	revision: z.string().optional(),
	/** Its budget account, if that has another name. */
	account: z.string().optional(),
	/** The dataset whose account it joined because their records overlap. Absent for an exact copy of the original. */
	overlaps: z.string().optional(),
	/** Datasets with which it could not be compared when it got a new account. */
	uncompared: z.array(z.string()).optional(),
	/** The operator chose its account with `--budget-of`. */
	budgetChosen: z.literal(true).optional(),
	/** Records that the operator says in public it has at most. */
	capacity: z.int().optional(),
	/** Declared as de-identified by HIPAA's safe harbor. */
	safeHarbor: z.literal(true).optional(),
	trainingRows: z.int(),
	heldOutRows: z.int(),
	columns: z.array(z.string()),
	addedAt: z.string(),
	/** Where the records are read from in passes; absent where they are held in memory. */
	streamed: locationSchema.optional(),
	/** Where records that are held in memory are read from; absent where release 0.1 registered them. */
	inMemory: locationSchema.optional(),
});
export type RegisteredDataset = z.infer<typeof registeredSchema>;

/** How its records were dealt, also where release 0.1 did not say it. */
export function splitOf({ split, description }: Pick<RegisteredDataset, "split" | "description">): string {
	return split ?? scaledSplit(description);
}

/** Names who is in which part: the split, its key, and the revision of the records. */
export function dealingOf(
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

/** The trainer that holds the records, where one does. */
export function trainerOf({ path }: Pick<RegisteredDataset, "path">): string | undefined {
	return /^trainer:\/\/([a-z0-9-]+)$/.exec(path)?.[1];
}

/** Where its records are, whether they are held in memory or not. */
export function locationOf({ streamed, inMemory }: RegisteredDataset): StreamedLocation | undefined {
	return streamed ?? inMemory;
}
