/**
 * A train/test split by a keyed hash of each record.
 * Adding or removing a record never moves another, and a record's side cannot be predicted or steered without
 * the node's key. Parallel composition of the two budgets requires both properties: neighboring datasets then
 * differ on exactly one side. A shuffled or positional split would reassign other records when one is
 * removed.
 */
import { AlthingError } from "#crypto/error.ts";
import type { Dataset } from "../dataset.ts";
import { KeyedRecordHash } from "./recordHash.ts";

export interface SplitDataset {
	readonly train: Dataset;
	readonly heldOut: Dataset;
}

/**
 * Builds the test for membership in the test set, by HMAC-SHA256 of the record.
 * @param key the secret 32-byte split key, which must be kept as long as the dataset has a budget
 * @param heldOutFraction the expected test fraction, in [0, 1)
 * @param width the number of features
 * @returns a predicate on a record's features (starting at `offset`) and label
 * @throws AlthingError `data.bad_split`
 */
export function heldOutTest(
	key: Uint8Array,
	heldOutFraction: number,
	width: number,
): (features: Float32Array, offset: number, label: number) => boolean {
	if (key.length !== 32) {
		throw new AlthingError("data.bad_split", `The partition key must be 32 bytes, not ${key.length}.`);
	}
	const threshold = heldOutThreshold(heldOutFraction);
	const hash = new KeyedRecordHash(key, width);
	return (features, offset, label) => hash.uint48(features, offset, label) < threshold;
}

/**
 * Returns the 48-bit hash threshold below which a record is in the test set.
 * @param heldOutFraction the expected test fraction, in [0, 1)
 * @throws AlthingError `data.bad_split`
 */
export function heldOutThreshold(heldOutFraction: number): number {
	if (heldOutFraction >= 0 && heldOutFraction < 1) return Math.floor(heldOutFraction * 2 ** 48);
	throw new AlthingError(
		"data.bad_split",
		`The held-out fraction must be in [0, 1), not ${heldOutFraction}.`,
	);
}
