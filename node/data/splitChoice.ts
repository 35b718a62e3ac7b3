/**
 * Chooses the train/test split of a new registration, and decides whether the ledger may treat it as an
 * earlier split.
 */
import { toHex } from "../../crypto/encoding/cbor.ts";
import { randomBytes } from "../../crypto/primitives/random.ts";
import { isLegacySplit, type SplitKind } from "../../src/data/split/split.ts";
import { MAX_COUNTED_TRAINING_ROWS } from "../../src/data/split/splitSurvey.ts";
import { publicSizes } from "./publicSize.ts";
import {
	personColumnOf,
	type RegisteredDataset,
	scaledSplit,
	splitKind,
	splitOf,
	trainerOf,
} from "./registered.ts";

type Declared = Pick<RegisteredDataset, "description" | "capacity">;

/** One registration under a name, current or replaced. */
export interface DatasetVersion {
	readonly dataset: string;
	readonly content: string;
	/** The person column. */
	readonly person?: string | undefined;
}

/** The kind of split to try for a dataset without a history. The survey finds out whether it is too large to count. */
export function newSplit({ capacity, description }: Declared): SplitKind {
	if (description.person !== undefined) return "person";
	const declared = publicSizes({ trainingRows: 0, heldOutRows: 0, capacity });
	return declared.trainingRows > MAX_COUNTED_TRAINING_ROWS ? "cells" : "occurrences";
}

/**
 * Keeps a legacy split, so that no record changes sides. The split of release 0.1 lasts only as long as its
 * schema, and ends with a mapping: it hashes the model inputs, which a mapping changes.
 */
export function nextSplit(
	earlier: RegisteredDataset | undefined,
	added: Declared & { readonly isMapped?: boolean },
): SplitKind {
	if (added.description.person !== undefined) return "person";
	if (earlier !== undefined && !added.isMapped && splitOf(earlier) === scaledSplit(added.description))
		return "scaled";
	return earlier !== undefined && splitKind(earlier) === "raw" ? "raw" : newSplit(added);
}

/** @param columns a digest of the names of the columns that are hashed */
export function splitName(kind: SplitKind, { description }: Declared, columns: string): string {
	return kind === "scaled" ? scaledSplit(description) : `${kind}/${columns}`;
}

/** Whether two datasets have exactly the same records, regardless of how their files encode them. */
export function hasSameRecords(
	one: Pick<RegisteredDataset, "content" | "fingerprint">,
	other: Pick<RegisteredDataset, "content" | "fingerprint">,
): boolean {
	return (["content", "fingerprint"] as const).some(
		(key) => one[key] !== undefined && one[key] === other[key],
	);
}

/**
 * Finds a dataset with another name and exactly the same records.
 * @returns that dataset, and the registration whose split to continue: the twin's, or the name's earlier one
 */
export function twinOf(
	added: Pick<RegisteredDataset, "name" | "path" | "content" | "fingerprint">,
	registered: readonly RegisteredDataset[],
): { readonly twin: RegisteredDataset | undefined; readonly earlier: RegisteredDataset | undefined } {
	const before = registered.find(({ name }) => name === added.name);
	const others = registered.filter(({ name }) => name !== added.name);
	// Release 0.1 stored no content.
	const copy = others.find(({ content, path }) =>
		content === undefined ? path === added.path : content === added.content,
	);
	if (copy !== undefined) return { twin: copy, earlier: copy };
	if (before !== undefined && before.content === added.content) return { twin: undefined, earlier: before };
	const resaved = others.filter((other) => hasSameRecords(other, added));
	// A legacy split depends on how cells are spelled, so there is nothing to continue.
	const continued = resaved.find((other) => !isLegacySplit(splitKind(other)));
	return { twin: continued ?? resaved[0], earlier: continued ?? before };
}

/**
 * Finds the registration whose split by person a dataset continues. Under its key, every id keeps its side whatever
 * happens to the rows. A table without the same ids may have the same persons under new pseudonyms. A trainer's
 * split cannot be continued, because it hashes ids in another way.
 * @param matches the versions that share person ids with the new one. A replaced version does not count, because its
 *   successor may have other pseudonyms.
 */
export function samePersonsAs(
	name: string,
	matches: readonly DatasetVersion[],
	registered: readonly RegisteredDataset[],
): RegisteredDataset | undefined {
	const tables = registered.filter((other) => trainerOf(other) === undefined);
	const found = tables.filter((other) =>
		matches.some(
			({ dataset, content, person }) =>
				dataset === other.name && content === other.content && person === personColumnOf(other),
		),
	);
	return found.find((other) => other.name === name) ?? found[0];
}

/**
 * Sets the revision of a dataset that inherits a split key. The earlier revision is kept only if no record
 * changes sides.
 * @param earlier the registration whose key it inherits
 * @param hasSamePersons whether `earlier` comes from {@link samePersonsAs}
 */
export function revised(
	dataset: RegisteredDataset,
	earlier: RegisteredDataset | undefined,
	hasSamePersons = false,
): RegisteredDataset {
	if (earlier === undefined) return dataset;
	const revision =
		hasSamePersons || hasSameParts(earlier, dataset) ? earlier.revision : toHex(randomBytes(8));
	return revision === undefined ? dataset : { ...dataset, revision };
}

function hasSameParts(earlier: RegisteredDataset, read: RegisteredDataset): boolean {
	// A grown dataset numbers identical rows by delivery, and its revision predates its corrections.
	if (earlier.deliveries !== undefined || splitOf(earlier) !== splitOf(read)) return false;
	if (read.assignment !== undefined) return earlier.assignment === read.assignment;
	if (earlier.content !== undefined) return earlier.content === read.content;
	// Release 0.1 stored no content, so the sizes of both parts stand in for it.
	return earlier.trainingRows === read.trainingRows && earlier.heldOutRows === read.heldOutRows;
}
