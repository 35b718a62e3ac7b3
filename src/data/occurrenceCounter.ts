/** Counts how often each 96-bit hash has occurred, in an open-addressing table of 16 bytes per slot. */
import { randomInt } from "node:crypto";

const SLOT_WORDS = 4;
const COUNT = 3;
const INITIAL_SLOTS = 1024;
const MAX_LOAD = 0.75;
/** The slots of this many hashes stay in the processor's cache of page addresses. */
const BLOCK_HASHES = 64;
/** Some hashes have no key. A secret multiplier keeps chosen records from piling up in the same slots. */
const SPREAD = randomInt(2 ** 32) | 1;

/**
 * The maximum number of distinct hashes in a bounded-memory pass over a source. The table then uses 128 MiB.
 */
export const MAX_DISTINCT = 6_000_000;

/** Peak memory of a counter of this many distinct hashes, while it doubles for the last time. */
export function counterBytes(distinct: number): number {
	return 1.5 * slotsFor(distinct) * SLOT_WORDS * Uint32Array.BYTES_PER_ELEMENT;
}

function slotsFor(distinct: number): number {
	return 2 ** Math.ceil(Math.log2(Math.max(INITIAL_SLOTS, distinct / MAX_LOAD)));
}

export class OccurrenceCounter {
	#table: Uint32Array;
	#before = new Uint32Array(0);
	#distinct = 0;
	#hasSharedFirst = false;

	/** @param capacity the number of distinct hashes that fit before the table grows */
	constructor(capacity = 0) {
		this.#table = new Uint32Array(slotsFor(capacity) * SLOT_WORDS);
	}

	get distinct(): number {
		return this.#distinct;
	}

	/** Whether two distinct hashes have the same first half. */
	get hasSharedFirst(): boolean {
		return this.#hasSharedFirst;
	}

	/**
	 * Adds each hash once, as {@link add} does.
	 * @returns for each, how many times it was added before; valid until the next call
	 */
	addAll(firsts: Float64Array, seconds: Float64Array): Uint32Array {
		const { length } = firsts;
		if (this.#before.length < length) this.#before = new Uint32Array(length);
		for (let from = 0; from < length; from += BLOCK_HASHES)
			this.#addBlock(firsts, seconds, from, Math.min(length, from + BLOCK_HASHES));
		return this.#before.subarray(0, length);
	}

	#addBlock(firsts: Float64Array, seconds: Float64Array, from: number, to: number): void {
		const [table, before] = [this.#table, this.#before];
		// The processor waits for all these slots at once, which is several times faster in a table that exceeds its caches.
		for (let i = from; i < to; i++) before[i] = table[firstSlot(table, firsts[i]!) + COUNT]!;
		for (let i = from; i < to; i++) before[i] = this.add(firsts[i]!, seconds[i]!);
	}

	/**
	 * @param first with `second`, the two halves of a hash, each uniform in [0, 2^48)
	 * @returns how many times the hash was added before, up to 2^32 - 1
	 */
	add(first: number, second: number, times = 1): number {
		if (this.#distinct >= (MAX_LOAD * this.#table.length) / SLOT_WORDS) this.#grow();
		const table = this.#table;
		const upper = upperWord(first, second);
		const at = slotOf(table, first >>> 0, second >>> 0, upper);
		if (table[at + COUNT] === 0) {
			table[at] = first;
			table[at + 1] = second;
			table[at + 2] = upper;
			this.#distinct++;
			this.#hasSharedFirst ||= wasDiverted;
		}
		const before = table[at + COUNT]!;
		table[at + COUNT] = Math.min(0xffffffff, before + times);
		return before;
	}

	/** Returns both halves and the count of each hash, in triples. */
	entries(): Float64Array {
		const table = this.#table;
		const slots = table.length / SLOT_WORDS;
		const entries = new Float64Array(3 * this.#distinct);
		// In the order of their slots, they would pile up in one run of a smaller table. Any odd stride visits all slots.
		const stride = (0.618 * slots) | 1;
		for (let slot = 0, to = 0; to < entries.length; slot = (slot + stride) % slots) {
			const at = slot * SLOT_WORDS;
			if (table[at + COUNT] === 0) continue;
			entries[to++] = table[at]! + (table[at + 2]! >>> 16) * 2 ** 32;
			entries[to++] = table[at + 1]! + (table[at + 2]! & 0xffff) * 2 ** 32;
			entries[to++] = table[at + COUNT]!;
		}
		return entries;
	}

	has(first: number, second: number): boolean {
		return (
			this.#table[slotOf(this.#table, first >>> 0, second >>> 0, upperWord(first, second)) + COUNT] !== 0
		);
	}

	#grow(): void {
		const old = this.#table;
		const table = new Uint32Array(2 * old.length);
		for (let from = 0; from < old.length; from += SLOT_WORDS) {
			if (old[from + COUNT] === 0) continue;
			const at = slotOf(table, old[from]!, old[from + 1]!, old[from + 2]!);
			for (let word = 0; word < SLOT_WORDS; word++) table[at + word] = old[from + word]!;
		}
		this.#table = table;
	}
}

/** The upper 16 bits of both halves. */
function upperWord(first: number, second: number): number {
	return (((first / 2 ** 32) << 16) | (second / 2 ** 32)) >>> 0;
}

function firstSlot(table: Uint32Array, word: number): number {
	return (Math.imul(word, SPREAD) >>> (Math.clz32(table.length) + 3)) * SLOT_WORDS;
}

/** Whether the last {@link slotOf} met another hash with the same first half. */
let wasDiverted = false;

/**
 * Index of the slot that holds a hash, or of the free one where it belongs. The first half chooses the slot. Further
 * hashes with that half go where their second half points, so that they form no long run.
 */
function slotOf(table: Uint32Array, a: number, b: number, c: number): number {
	const mask = table.length - 1;
	let at = firstSlot(table, a);
	wasDiverted = false;
	while (table[at + COUNT] !== 0) {
		if (table[at] === a && table[at + 1] === b && table[at + 2] === c) break;
		if (!wasDiverted && table[at] === a && table[at + 2]! >>> 16 === c >>> 16) {
			wasDiverted = true;
			at = firstSlot(table, a ^ b);
		} else at = (at + SLOT_WORDS) & mask;
	}
	return at;
}
