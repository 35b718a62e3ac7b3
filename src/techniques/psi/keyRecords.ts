/**
 * Maps an organization's records to hashed keys, and puts the records of the intersection in an order that
 * all parties share.
 */
import { AlthingError } from "#crypto/error.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import { countIn, tagsFor } from "#crypto/psi/commonList.ts";
import { commonTags, TAG_BYTES } from "#crypto/psi/commonTags.ts";
import { namesOf } from "#crypto/psi/keyedValues.ts";
import { HASH_BYTES, hashKey } from "#crypto/psi/keyHash.ts";
import { tableBytes } from "#crypto/psi/keyValueStore.ts";
import { AS_WRITTEN } from "../../data/keys/fields.ts";
import { normalizedKey, type SingleKeyForms } from "../../data/keys/keyForms.ts";
import { IndexSet } from "./lists/indexSet.ts";

/** The memory per local record during a comparison: its key, hashes, blinded keys, values and sums. */
const BYTES_PER_RECORD = 300;
/** The number of other parties' tables in memory at a time. */
const TABLES = 5;

/** The key forms of jobs without `keys`, in which case, accents and punctuation are significant. */
export const KEYS_AS_WRITTEN: SingleKeyForms = { fields: [AS_WRITTEN] };

/**
 * Returns an upper bound on the memory that a comparison needs, in bytes.
 * @param rows the number of local records
 * @param maximumRecords the bound for any organization
 */
export function comparisonBytes(rows: number, maximumRecords: number): number {
	return rows * BYTES_PER_RECORD + TABLES * tableBytes(maximumRecords);
}

export interface KeyRecords {
	/** The 32-byte hashes, padded with random ones, in a secret random order. */
	readonly hashes: Uint8Array;
	/** For each record, the index of its hash, or -1 if its key is unreadable or not unique. */
	readonly placeOf: Int32Array;
}

/**
 * Hashes, pads and shuffles an organization's keys.
 * @param keys one per record, as written; a key that several records share matches nothing
 * @param context the hash domain, the same at all organizations and unique to the job
 * @param publicRecords the dataset's public size, to which the hashes are padded
 * @throws AlthingError `data.changed` if there are more keys than that
 */
export function keyRecords(
	keys: readonly string[],
	forms: SingleKeyForms,
	context: Uint8Array,
	publicRecords: number,
): KeyRecords {
	if (keys.length > publicRecords)
		throw new AlthingError("data.changed", "The dataset has grown beyond its public size; add it again.");
	const normal = keys.map((key) => normalizedKey(key, forms));
	const counts = new Map<string, number>();
	for (const key of normal) if (key !== undefined) counts.set(key, (counts.get(key) ?? 0) + 1);
	const different = [...counts].flatMap(([key, count]) => (count === 1 ? [key] : []));
	const order = randomOrder(Math.max(1, publicRecords));
	const hashes = randomBytes(order.length * HASH_BYTES);
	const places = new Map(different.map((key, i) => [key, order[i] as number]));
	for (const [key, place] of places) hashes.set(hashKey(context, key), place * HASH_BYTES);
	const placeOf = Int32Array.from(normal, (key) => (key === undefined ? -1 : (places.get(key) ?? -1)));
	return { hashes, placeOf };
}

/** The records of the intersection, in an order that all parties share. */
export interface CommonOrder {
	/** rows[i] is the local record at position i of the intersection. */
	readonly rows: Int32Array;
	/**
	 * 32 bytes that are equal at parties with the same records in the same order, and that outsiders cannot
	 * guess.
	 */
	readonly digest: Uint8Array;
}

/**
 * @param list the keys in the intersection, identical at all organizations
 * @param records the local records; each key belongs to at most one
 * @throws AlthingError `psi.keys_changed`
 */
export function commonOrder(list: Uint8Array, { hashes, placeOf }: KeyRecords): CommonOrder {
	const { own, others } = tagsFor(list, namesOf(hashes));
	const rowOf = new Int32Array(own.length / TAG_BYTES);
	for (const [row, place] of placeOf.entries()) if (place >= 0) rowOf[place] = row;
	const places = commonTags(own, others);
	if (places.length !== countIn(list))
		throw new AlthingError(
			"psi.keys_changed",
			"The common keys are not all among the keys here. The records may have changed during the job, or another node is faulty. Propose a new job.",
		);
	const tags = new Uint8Array(places.length * TAG_BYTES);
	for (const [i, place] of places.entries())
		tags.set(own.subarray(place * TAG_BYTES, (place + 1) * TAG_BYTES), i * TAG_BYTES);
	return {
		rows: places.map((place) => rowOf[place] as number),
		digest: hashFields("althing/common-order/1", list.subarray(0, HASH_BYTES), tags),
	};
}

/**
 * Returns the indices of the local keys that are in the intersection, as the bytes of an `IndexSet`.
 * @param hashes of the local keys
 */
export function commonPlaces(list: Uint8Array, hashes: Uint8Array): Uint8Array {
	const { own, others } = tagsFor(list, namesOf(hashes));
	const places = new IndexSet(own.length / TAG_BYTES);
	for (const place of commonTags(own, others)) places.add(place);
	return places.bytes;
}

/** Returns a random permutation. Ordering by keys or their hashes would leak them. */
function randomOrder(count: number): Uint32Array {
	const order = Uint32Array.from({ length: count }, (_, i) => i);
	const random = new BigUint64Array(randomBytes(8 * count).buffer);
	for (let i = count - 1; i > 0; i--) {
		// The modulo bias is at most 2^-39.
		const j = Number((random[i] as bigint) % BigInt(i + 1));
		[order[i], order[j]] = [order[j] as number, order[i] as number];
	}
	return order;
}
