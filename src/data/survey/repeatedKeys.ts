/** Finds keys that occur in several rows. The counts are exact, so they are for the operator only. */
import type { CellBytes } from "../features/cellBytes.ts";
import { isPlainId, kindsIn, PLAIN_ID } from "../features/idBytes.ts";
import { normalText } from "../features/text.ts";
import { hashBytes, hashText, noHashes, type TextHashes } from "../hashing/textHash.ts";
import { matchesNobody } from "../keys/fields.ts";
import { MAX_DISTINCT, OccurrenceCounter } from "../occurrenceCounter.ts";

const HASH_RANGE = 2 ** 48;
/** The first half of the hash of a placeholder such as NA, which does not identify a person. It is never tracked. */
const NOBODY = HASH_RANGE;

/** Hashes keys in their normal form for {@link KeyTally.add}. */
export function hashesOfKeys(keys: readonly string[]): TextHashes {
	const hashes = noHashes(keys.length);
	for (const [row, key] of keys.entries()) hashKey(key, hashes, row);
	return hashes;
}

function hashKey(key: string, into: TextHashes, row: number): void {
	hashText(key, into, row);
	if (!PLAIN_ID.test(key) && matchesNobody(key)) into[0][row] = NOBODY;
}

/** As {@link hashesOfKeys}, for the bytes of a cell. */
export function hashKeyBytes({ bytes, view, start, end }: CellBytes, into: TextHashes, row: number): void {
	if (isPlainId(kindsIn(view, start, end))) hashBytes(view, start, end, into, row);
	else hashKey(normalText(bytes.toString("utf8", start, end)), into, row);
}

export interface RepeatedKeys {
	/** Keys that have more than one row. */
	readonly keys: number;
	/** Rows of the most frequent key. */
	readonly maxRows: number;
	/** The source has more distinct keys than are tracked, so both counts are lower bounds. */
	readonly isPartial: boolean;
}

export class KeyTally {
	#counter = new OccurrenceCounter();
	readonly #maxKeys: number;
	/** Only keys with a smaller hash are tracked. */
	#threshold = HASH_RANGE;
	#repeated = 0;
	#maxRows = 1;
	#isPartial = false;

	/** @param maxKeys the number of distinct keys, in order of appearance, to track through the whole source */
	constructor(maxKeys = MAX_DISTINCT) {
		this.#maxKeys = maxKeys;
	}

	/**
	 * Returns a tally that samples the keys by their hash if there may be too many, so that it merges over shards.
	 * @param rows of the whole source, or 0 if they are unknown
	 */
	static forRows(rows: number, maxKeys = MAX_DISTINCT): KeyTally {
		const tally = new KeyTally(maxKeys);
		tally.#isPartial = rows > maxKeys;
		if (tally.#isPartial) tally.#threshold *= maxKeys / 2 / rows;
		return tally;
	}

	/** Makes room before the first key is added. A table that grows needs half as much again. */
	expect(keys: number): void {
		this.#counter = new OccurrenceCounter(Math.min(keys, this.#maxKeys));
	}

	part(): Float64Array {
		return this.#counter.entries();
	}

	merge(part: Float64Array): void {
		for (let at = 0; at < part.length; at += 3) this.#count(part[at]!, part[at + 1]!, part[at + 2]!);
	}

	add([firsts, seconds]: TextHashes): void {
		if (this.#counter.distinct + firsts.length <= this.#maxKeys && allBelow(firsts, this.#threshold)) {
			const before = this.#counter.addAll(firsts, seconds);
			for (let i = 0; i < before.length; i++) this.#note(before[i]!, 1);
			return;
		}
		for (let i = 0; i < firsts.length; i++)
			if (firsts[i]! < this.#threshold) this.#count(firsts[i]!, seconds[i]!, 1);
	}

	/** @returns undefined if no tracked key repeats */
	finish(): RepeatedKeys | undefined {
		if (this.#repeated === 0) return undefined;
		return { keys: this.#repeated, maxRows: this.#maxRows, isPartial: this.#isPartial };
	}

	#count(first: number, second: number, times: number): void {
		if (this.#counter.distinct >= this.#maxKeys && !this.#counter.has(first, second)) {
			this.#isPartial = true;
			return;
		}
		this.#note(this.#counter.add(first, second, times), times);
	}

	#note(before: number, times: number): void {
		const rows = before + times;
		if (before < 2 && rows >= 2) this.#repeated++;
		this.#maxRows = Math.max(this.#maxRows, rows);
	}
}

function allBelow(hashes: Float64Array, threshold: number): boolean {
	for (let i = 0; i < hashes.length; i++) if (hashes[i]! >= threshold) return false;
	return true;
}
