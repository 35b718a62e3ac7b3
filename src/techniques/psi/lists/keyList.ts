/**
 * An organization's key list on disk: the hashed keys in a secret random order, and the records that have
 * each key. It is built by an external sort, in bounded memory.
 */
import { type Cipheriv, createCipheriv, createDecipheriv, type Decipheriv } from "node:crypto";
import { closeSync, fsyncSync, openSync, writeSync } from "node:fs";
import { open, stat } from "node:fs/promises";
import { join } from "node:path";
import { viewBytes } from "#crypto/encoding/byteParts.ts";
import { AlthingError } from "#crypto/error.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import { HASH_BYTES, hashKey } from "#crypto/psi/keyHash.ts";
import { type KeyForms, keysARecord, keysOfReadings, readKey } from "#src/data/keys/keyForms.ts";
import { type CountNoise, commonDummies, drawDummies } from "../countNoise.ts";
import { countedHashes, type SteppedKeys } from "./countedHashes.ts";
import { compared, Partitions, type SortedPart, wordsOf } from "./partitions.ts";
import { UniqueKeys } from "./uniqueKeys.ts";

/** The key hashing parameters, which are the same at both organizations. */
export interface KeyHashing {
	/** The hash domain, unique to the job. */
	readonly context: Uint8Array;
	readonly forms: KeyForms;
}

export interface KeyListRequest extends KeyHashing {
	/** A directory for this list only. */
	readonly directory: string;
	/** The dataset's public size. The list is padded to it, regardless of the records. */
	readonly maximumRecords: number;
	/** The noise of a count or sum, or null. */
	readonly noise: CountNoise | null;
	/** This party's index, 0 or 1. */
	readonly place: number;
	/** Which parties are recipients. */
	readonly told: { readonly self: boolean; readonly other: boolean };
	/** Present if the result is a sum. */
	readonly sum?: SteppedKeys | undefined;
}

export interface ListedKeys {
	/** The length of the padded list, which the other party sees. */
	readonly keys: number;
	/** The number of dummy keys that will match in the other party's count. */
	readonly added: number;
	/** The number of records in the source. */
	readonly records: number;
	/** The number of records whose key could not be read. */
	readonly unreadable: number;
	/** With passes: readable records that share each of their match keys with another person's record. */
	readonly ambiguous?: number;
}

/** The file of hashes in list order, {@link HASH_BYTES} each. */
const HASHES = "hashes";
/**
 * The file that maps keys to records, in list order. Each entry is two 32-bit words: the key's index and the
 * record's zero-based number.
 */
const RECORDS = "records";
const PAIR_BYTES = 8;
/** The record number of an entry that has no record. */
const NO_RECORD = 0xffffffff;

const HASH_WORDS = HASH_BYTES / 4;
/** The prefix of a hash that is encrypted to shuffle the list. */
const HEAD_BYTES = 16;
/** The number of random hashes drawn at a time. */
const FILLED_AT_ONCE = 4096;

/** The length of a dataset's list of keys, before the steps of a sum and noise. */
export function paddedKeys(publicRecords: number, forms: KeyForms): number {
	return Math.max(1, publicRecords) * keysARecord(forms);
}

/**
 * Writes the list. Its length depends only on the request, because the other organization sees it without
 * noise.
 * @param keys the source's raw keys, in blocks
 * @param numberOf returns the value of a record in the current block, if values are needed
 * @throws AlthingError `psi.same_keys`, `data.changed` for more than `maximumRecords`, and any error of the
 *   source
 */
export async function listKeys(
	keys: AsyncIterable<readonly string[]>,
	{ directory, maximumRecords, context, forms, noise, place: self, told, sum }: KeyListRequest,
	numberOf?: (record: number) => number,
): Promise<ListedKeys> {
	const secret = randomBytes(32);
	const padded = paddedKeys(maximumRecords, forms) * (sum?.steps ?? 1);
	const dealt = new Partitions(join(directory, "dealt"), {
		words: HASH_WORDS + 1,
		sortedWords: HASH_WORDS,
		expected: padded,
	});
	const entries = new ShuffledEntries(dealt, secret);
	const counted = sum || noise ? countedHashes(context, sum, numberOf) : undefined;
	const unique = forms.passes === undefined ? undefined : new UniqueKeys(context, maximumRecords);
	const parts = () => (unique === undefined ? dealt.parts() : uniqueParts(dealt, unique));
	let unreadable = 0;
	let record = 0;
	for await (const block of keys) {
		for (const key of block) {
			const readings = readKey(key, forms);
			const compared = keysOfReadings(readings, forms);
			unique?.add(record, readings);
			if (compared === undefined) unreadable++;
			else if (counted !== undefined)
				for (const hash of counted(compared[0] as string, record)) entries.add(hash, NO_RECORD);
			else for (const one of compared) entries.add(hashKey(context, one), record);
			record++;
		}
		if (record > maximumRecords)
			throw new AlthingError("data.changed", "The dataset has grown beyond its public size; add it again.");
	}
	entries.flush();
	let different = 0;
	for (const { entries: sorted, order } of parts())
		for (let i = 0; i < order.length; i++) if (isNew(sorted, order, i)) different++;
	const drawn = noise !== null && told.other ? await drawDummies(context, self, noise) : undefined;
	const dummies = [
		...(drawn?.hashes ?? []),
		...(noise !== null && told.self ? commonDummies(context, 1 - self, noise) : []),
	];
	for (const dummy of dummies) entries.add(dummy, NO_RECORD);
	// Padding is indistinguishable from hashes.
	for (let left = padded - different; left > 0; left -= FILLED_AT_ONCE) {
		const random = randomBytes(Math.min(left, FILLED_AT_ONCE) * HASH_BYTES);
		for (let at = 0; at < random.length; at += HASH_BYTES)
			entries.add(random.subarray(at, at + HASH_BYTES), NO_RECORD);
	}
	entries.flush();
	const listed = writeList(directory, parts(), createDecipheriv("aes-256-ecb", secret, null));
	dealt.remove();
	secret.fill(0);
	const ambiguous = unique && { ambiguous: record - unreadable - unique.recordsWithKey };
	return { keys: listed, added: drawn?.common ?? 0, records: record, unreadable, ...ambiguous };
}

/** Yields the sorted entries, except keys that several people share. Padding replaces those in the list. */
function* uniqueParts(dealt: Partitions, unique: UniqueKeys): Generator<SortedPart> {
	for (const { entries, order } of dealt.parts()) {
		const kept: number[] = [];
		for (let from = 0, to = 1; from < order.length; from = to++) {
			while (to < order.length && !isNew(entries, order, to)) to++;
			const places = [...order.subarray(from, to)];
			const records = places.map((place) => entries[place * (HASH_WORDS + 1) + HASH_WORDS] as number);
			if (records[0] === NO_RECORD || unique.keeps(records)) for (const place of places) kept.push(place);
		}
		yield { entries, order: Uint32Array.from(kept) };
	}
}

/**
 * Shuffles entries by encrypting the first half of each hash under a secret key. Equal keys stay adjacent.
 */
class ShuffledEntries {
	readonly #to: Partitions;
	readonly #cipher: Cipheriv;
	readonly #hashes = new Uint8Array(FILLED_AT_ONCE * HASH_BYTES);
	readonly #heads = new Uint8Array(FILLED_AT_ONCE * HEAD_BYTES);
	readonly #records = new Uint32Array(FILLED_AT_ONCE);
	#count = 0;

	constructor(to: Partitions, secret: Uint8Array) {
		this.#to = to;
		this.#cipher = createCipheriv("aes-256-ecb", secret, null).setAutoPadding(false);
	}

	add(hash: Uint8Array, record: number): void {
		if (this.#count === FILLED_AT_ONCE) this.flush();
		this.#hashes.set(hash, this.#count * HASH_BYTES);
		this.#records[this.#count++] = record;
	}

	flush(): void {
		const count = this.#count;
		for (let i = 0; i < count; i++)
			this.#heads.set(this.#hashes.subarray(i * HASH_BYTES, i * HASH_BYTES + HEAD_BYTES), i * HEAD_BYTES);
		const encrypted = wordsOf(this.#cipher.update(this.#heads.subarray(0, count * HEAD_BYTES)));
		const hashes = new Uint32Array(this.#hashes.buffer);
		const entry = new Uint32Array(HASH_WORDS + 1);
		for (let i = 0; i < count; i++) {
			for (let word = 0; word < HASH_WORDS / 2; word++) {
				entry[word] = encrypted[(i * HASH_WORDS) / 2 + word] as number;
				entry[HASH_WORDS / 2 + word] = hashes[i * HASH_WORDS + HASH_WORDS / 2 + word] as number;
			}
			entry[HASH_WORDS] = this.#records[i] as number;
			this.#to.add(entry);
		}
		this.#count = 0;
	}
}

/**
 * Writes the list durably.
 * @returns the number of keys in the list
 */
function writeList(directory: string, parts: Iterable<SortedPart>, decipher: Decipheriv): number {
	decipher.setAutoPadding(false);
	const hashes = openSync(join(directory, HASHES), "w", 0o600);
	const records = openSync(join(directory, RECORDS), "w", 0o600);
	try {
		let place = -1;
		for (const { entries, order } of parts) {
			const first = place + 1;
			const heads = new Uint32Array((order.length * HASH_WORDS) / 2);
			const list = new Uint32Array(order.length * HASH_WORDS);
			const having = new Uint32Array(order.length * 2);
			let had = 0;
			for (let i = 0; i < order.length; i++) {
				const from = (order[i] as number) * (HASH_WORDS + 1);
				if (isNew(entries, order, i)) {
					place++;
					const to = (place - first) * HASH_WORDS;
					heads.set(entries.subarray(from, from + HASH_WORDS / 2), to / 2);
					list.set(entries.subarray(from + HASH_WORDS / 2, from + HASH_WORDS), to + HASH_WORDS / 2);
				}
				const record = entries[from + HASH_WORDS] as number;
				if (record === NO_RECORD) continue;
				having[had++] = place;
				having[had++] = record;
			}
			const count = place + 1 - first;
			const decrypted = wordsOf(decipher.update(viewBytes(heads.subarray(0, (count * HASH_WORDS) / 2))));
			for (let i = 0; i < count; i++)
				list.set(decrypted.subarray((i * HASH_WORDS) / 2, ((i + 1) * HASH_WORDS) / 2), i * HASH_WORDS);
			writeSync(hashes, viewBytes(list.subarray(0, count * HASH_WORDS)));
			writeSync(records, viewBytes(having.subarray(0, had)));
		}
		fsyncSync(hashes);
		fsyncSync(records);
		return place + 1;
	} finally {
		closeSync(hashes);
		closeSync(records);
	}
}

/** Whether sorted entry `i` has a different key than its predecessor. */
function isNew(entries: Uint32Array, order: Uint32Array, i: number): boolean {
	if (i === 0) return true;
	const [a, b] = [(order[i] as number) * (HASH_WORDS + 1), (order[i - 1] as number) * (HASH_WORDS + 1)];
	return compared(entries, a, entries, b, HASH_WORDS) !== 0;
}

/**
 * Reads hashes of local keys, {@link HASH_BYTES} each.
 * @param from the index of the first key
 */
export async function hashesFrom(directory: string, from: number, count: number): Promise<Uint8Array> {
	await using file = await open(join(directory, HASHES));
	const hashes = new Uint8Array(count * HASH_BYTES);
	const { bytesRead } = await file.read(hashes, 0, hashes.length, from * HASH_BYTES);
	return hashes.subarray(0, bytesRead);
}

/** Returns the number of (record, key) pairs. A record may have several keys, and a key several records. */
export async function listedPairs(directory: string): Promise<number> {
	const { size } = await stat(join(directory, RECORDS));
	return size / PAIR_BYTES;
}

/** Yields the records that have a key on the list, with the key's index and hash, in list order. */
export async function* recordsByIndex(directory: string): AsyncIterable<{
	readonly place: number;
	readonly record: number;
	/** Valid only until the next item is requested. */
	readonly hash: Uint32Array;
}> {
	await using file = await open(join(directory, RECORDS));
	const block = new Uint32Array(2 * FILLED_AT_ONCE);
	let first = 0;
	let hashes: Uint32Array = new Uint32Array();
	for (;;) {
		const { bytesRead } = await file.read(viewBytes(block));
		if (bytesRead === 0) return;
		for (let i = 0; i < bytesRead / 4; i += 2) {
			const place = block[i] as number;
			while ((place - first) * HASH_WORDS >= hashes.length) {
				first = place;
				hashes = wordsOf(await hashesFrom(directory, first, FILLED_AT_ONCE));
			}
			const at = (place - first) * HASH_WORDS;
			yield { place, record: block[i + 1] as number, hash: hashes.subarray(at, at + HASH_WORDS) };
		}
	}
}
