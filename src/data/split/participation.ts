/**
 * Assigns each record to one round of every participation cycle, by a keyed hash of the record. Adding or
 * removing a record never moves another, and the separation between a record's rounds survives restarts
 * without stored state. The assignment is fixed for the life of the dataset, so no amplification by sampling
 * is claimed.
 * The train/test split draws a lot for each record, which spreads identical records over the cycle
 * (split.ts). Records without a lot, from a legacy split or a simulation, are assigned by a hash of their
 * model inputs.
 */
import { hashFields } from "#crypto/primitives/hash.ts";
import type { Dataset } from "../dataset.ts";
import { KeyedRecordHash } from "./recordHash.ts";

/**
 * Builds the function that assigns a record to a round of the cycle.
 * @param key the dataset's secret 32-byte key
 * @param count the number of rounds in a cycle
 * @param width the number of features
 * @returns a function from a record's features (starting at `offset`) and label to an index in [0, count)
 */
export function participationPlace(
	key: Uint8Array,
	count: number,
	width: number,
): (features: Float32Array, offset: number, label: number) => number {
	// A separate key, so that the round is independent of the train/test split.
	const hash = new KeyedRecordHash(hashFields("althing/participation/1", key), width);
	return (features, offset, label) => hash.uint48(features, offset, label) % count;
}

/** Returns each row's round in the cycle, from its lot or else from {@link participationPlace}. */
export function participationSlots(dataset: Dataset, key: Uint8Array, count: number): Uint32Array {
	if (dataset.lots !== undefined) return dataset.lots.map((lot) => lot % count);
	const width = dataset.columns.length;
	const placeOf = participationPlace(key, count, width);
	const slots = new Uint32Array(dataset.rows);
	for (let row = 0; row < dataset.rows; row++) {
		slots[row] = placeOf(dataset.features, row * width, dataset.labels[row]!);
	}
	return slots;
}

/** Returns the rows assigned to the cycle slot of `round`, in ascending order. */
export function rowsOfRound(slots: Uint32Array, count: number, round: number): Int32Array {
	const rows: number[] = [];
	for (let row = 0; row < slots.length; row++) if (slots[row] === round % count) rows.push(row);
	return Int32Array.from(rows);
}
