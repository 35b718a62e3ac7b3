/**
 * The batched oblivious PRF of KKRT (Kolesnikov, Kumaresan, Rosulek and Trieu 2016, eprint 2016/799), with
 * one instance per bin. The sender can evaluate it on any key. The receiver learns its value only for the key
 * in that bin, which the sender does not learn. The construction is OT extension with code words in place of
 * choice bits.
 *
 * {@link COLUMNS} base OT key pairs give the receiver two rows t and u per bin. It sends t ^ u ^ C(x), where
 * C(x) is its key's code word. The sender holds one key of each pair, selected by its secret s, and obtains q
 * = t ^ (s & C(x)). Thus H(q ^ (s & C(y))) equals H(t) for y = x. For any other y, the hash input differs
 * from t by at least 128 bits of s, which the receiver does not know.
 *
 * The function's value is that hash XORed with the start of the key's own hash. Otherwise, a sender that
 * chose s = 0 would know H(t) for every bin, and could match the receiver's keys without knowing them.
 *
 * Hashes, tables and values may be in shared memory, so that several threads can process chunks in parallel.
 */
import { createCipheriv, createSecretKey } from "node:crypto";
import { rowsFromColumns } from "../../transfer/transposition.ts";
import { binOf, CHOICES, HASH_WORDS } from "./bins.ts";
import { BATCH_ROWS, batch, hashBatch, placeInBatch, ROW_WORDS, VALUE_WORDS } from "./rowHash.ts";

/**
 * The number of bits in a code word, and of base OTs. Two random code words differ in fewer than 128 bits
 * with probability 2^-83 (binomial tail), and each of up to 20 million sender keys is compared in three bins.
 */
export const COLUMNS = 32 * ROW_WORDS;
export const KEY_BYTES = 32;
/** The size of the code word key, which is derived from the session. */
export const CODE_KEY_BYTES = 16;
/** The number of bins per chunk, which gives messages of 983,040 bytes. */
export const CHUNK_BINS = 16_384;
/** The size of the receiver's message per bin. */
export const BIN_BYTES = 4 * ROW_WORDS;

/** The inputs that both roles have. */
interface Common {
	readonly codeKey: Uint8Array;
	/** The hashes of this party's keys; see bins.ts. */
	readonly hashes: Uint32Array;
}

/**
 * @property zeros the first key of each pair, {@link KEY_BYTES} each
 * @property ones the second key of each pair
 * @property table the cuckoo table, from `placedKeys`
 * @property fillerKey derives the code words of empty bins. They must not change when a chunk is recomputed,
 *   or the sender would see which bins are empty.
 */
export interface ReceiverSide extends Common {
	readonly zeros: Uint8Array;
	readonly ones: Uint8Array;
	readonly table: Int32Array;
	readonly fillerKey: Uint8Array;
}

/**
 * Returns the receiver's message for one chunk of bins.
 * @param values receives the OPRF value of each key in the chunk, {@link VALUE_WORDS} words at the key's
 *   index
 */
export function chooseInBins(
	{ codeKey, hashes, zeros, ones, table, fillerKey }: ReceiverSide,
	chunk: number,
	values: Int32Array,
): Uint8Array {
	const first = chunk * CHUNK_BINS;
	const bins = Math.min(CHUNK_BINS, table.length - first);
	const words = Math.ceil(bins / 32);
	const [own, both] = [columnsOf(zeros, chunk, words), columnsOf(ones, chunk, words)];
	for (let i = 0; i < both.length; i++) (both[i] as number) ^= own[i] as number;
	const rows = rowsFromColumns(own, words, COLUMNS);
	const message = rowsFromColumns(both, words, COLUMNS);
	const fillers = streamOf(fillerKey, chunk * HASH_WORDS * 32, bins * HASH_WORDS * 4);
	const code = new CodeWords(codeKey);
	for (let done = 0; done < bins; done += BATCH_ROWS) {
		const some = Math.min(BATCH_ROWS, bins - done);
		for (let i = 0; i < some; i++) {
			const entry = table[first + done + i] as number;
			if (entry < 0) code.put(i, fillers, done + i);
			else code.put(i, hashes, Math.floor(entry / CHOICES));
		}
		const codeWords = code.words(some);
		for (let i = 0; i < some; i++) {
			const to = placeInBatch(i);
			for (let word = 0, at = (done + i) * ROW_WORDS; word < ROW_WORDS; word++, at++) {
				(message[at] as number) ^= codeWords[i * CODE_WORDS + word] as number;
				batch[to + 4 * word] = rows[at] as number;
			}
			const bin = first + done + i;
			batch[to + 4 * ROW_WORDS] = bin * CHOICES + Math.max(0, (table[bin] as number) % CHOICES);
		}
		hashBatch(some);
		for (let i = 0; i < some; i++) {
			const entry = table[first + done + i] as number;
			const key = Math.floor(entry / CHOICES);
			if (entry >= 0) takeValue(i, hashes, key, values, key);
		}
	}
	batch.fill(0);
	return new Uint8Array(message.buffer, 0, bins * BIN_BYTES);
}

/**
 * @property keys one key of each pair, {@link KEY_BYTES} each
 * @property secret the {@link COLUMNS} choice bits
 * @property bins the size of the receiver's table
 */
export interface SenderSide extends Common {
	readonly keys: Uint8Array;
	readonly secret: Int32Array;
	readonly bins: number;
}

/**
 * Evaluates the OPRF on the sender's keys in one chunk of bins.
 * @param received the receiver's message for the chunk
 * @param entries the chunk's entries, from `entriesByChunk`
 * @param values receives {@link VALUE_WORDS} words per entry
 */
export function valuesInBins(
	{ codeKey, hashes, keys, secret, bins }: SenderSide,
	chunk: number,
	received: Uint8Array,
	entries: Uint32Array,
	values: Int32Array,
): void {
	const first = chunk * CHUNK_BINS;
	const words = Math.ceil(Math.min(CHUNK_BINS, bins - first) / 32);
	const rows = rowsFromColumns(columnsOf(keys, chunk, words), words, COLUMNS);
	const message = new Int32Array(received.slice().buffer);
	for (let at = 0; at < message.length; at += ROW_WORDS)
		for (let word = 0; word < ROW_WORDS; word++)
			(rows[at + word] as number) ^= (message[at + word] as number) & (secret[word] as number);
	const code = new CodeWords(codeKey);
	for (let done = 0; done < entries.length; done += BATCH_ROWS) {
		const some = Math.min(BATCH_ROWS, entries.length - done);
		for (let i = 0; i < some; i++) code.put(i, hashes, Math.floor((entries[done + i] as number) / CHOICES));
		const codeWords = code.words(some);
		for (let i = 0; i < some; i++) {
			const entry = entries[done + i] as number;
			const choice = entry % CHOICES;
			const bin = binOf(hashes, (entry - choice) / CHOICES, choice, bins);
			const [to, from, codeAt] = [placeInBatch(i), (bin - first) * ROW_WORDS, i * CODE_WORDS];
			for (let word = 0; word < ROW_WORDS; word++)
				batch[to + 4 * word] =
					(rows[from + word] as number) ^ ((codeWords[codeAt + word] as number) & (secret[word] as number));
			batch[to + 4 * ROW_WORDS] = bin * CHOICES + choice;
		}
		hashBatch(some);
		for (let i = 0; i < some; i++) {
			const entry = entries[done + i] as number;
			takeValue(i, hashes, Math.floor(entry / CHOICES), values, entry);
		}
	}
	batch.fill(0);
}

/** Computes a key's value from its hashed row in the batch, and writes it to index `at` of `values`. */
function takeValue(row: number, hashes: Uint32Array, key: number, values: Int32Array, at: number): void {
	const from = placeInBatch(row);
	for (let word = 0; word < VALUE_WORDS; word++)
		values[at * VALUE_WORDS + word] =
			(batch[from + 4 * word] as number) ^ (hashes[key * HASH_WORDS + word] as number);
}

/** The stride between code words, in 32-bit words: four AES blocks, whose last word is unused. */
const CODE_WORDS = 16;

/** Code words of a batch of keys: a pseudorandom function of the first 126 bits of their hashes. */
class CodeWords {
	readonly #cipher;
	readonly #blocks = new Int32Array(BATCH_ROWS * CODE_WORDS);
	readonly #bytes = new Uint8Array(this.#blocks.buffer);

	constructor(key: Uint8Array) {
		this.#cipher = createCipheriv("aes-128-ecb", createSecretKey(key), null).setAutoPadding(false);
	}

	put(row: number, hashes: Uint32Array, key: number): void {
		const from = key * HASH_WORDS;
		const [a = 0, b = 0, c = 0, d = 0] = [hashes[from], hashes[from + 1], hashes[from + 2], hashes[from + 3]];
		for (let block = 0, to = row * CODE_WORDS; block < 4; block++, to += 4) {
			this.#blocks[to] = (a & ~3) | block;
			this.#blocks[to + 1] = b;
			this.#blocks[to + 2] = c;
			this.#blocks[to + 3] = d;
		}
	}

	/** @returns {@link CODE_WORDS} words per row */
	words(rows: number): Int32Array {
		const code = this.#cipher.update(this.#bytes.subarray(0, rows * CODE_WORDS * 4));
		return new Int32Array(code.buffer, code.byteOffset, rows * CODE_WORDS);
	}
}

/** Returns one chunk of each key's stream, concatenated. */
function columnsOf(keys: Uint8Array, chunk: number, words: number): Int32Array {
	const columns = new Int32Array(COLUMNS * words);
	for (let column = 0; column < COLUMNS; column++) {
		const key = keys.subarray(column * KEY_BYTES, (column + 1) * KEY_BYTES);
		const stream = streamOf(key, chunk, words * 4);
		columns.set(new Int32Array(stream.buffer, stream.byteOffset, words), column * words);
	}
	return columns;
}

const ZEROS = new Uint8Array(CHUNK_BINS * HASH_WORDS * 4);

/**
 * Returns part of an AES-256-CTR keystream.
 * @param chunk the starting offset, in units of {@link CHUNK_BINS} bits
 */
function streamOf(key: Uint8Array, chunk: number, bytes: number): Uint32Array {
	const counter = Buffer.alloc(16);
	counter.writeUInt32BE((chunk * CHUNK_BINS) / 128, 12);
	const stream = createCipheriv("aes-256-ctr", createSecretKey(key), counter).update(
		ZEROS.subarray(0, bytes),
	);
	return new Uint32Array(stream.buffer, stream.byteOffset, bytes / 4);
}
