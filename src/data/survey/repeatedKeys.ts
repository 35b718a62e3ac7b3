/** Finds keys that occur in several rows. The counts are exact, so they are for the operator only. */
import { matchesNobody } from "../keys/fields.ts";
import { MAX_DISTINCT, OccurrenceCounter } from "../occurrenceCounter.ts";
import { textHashes } from "./textHash.ts";

const HASH_RANGE = 2 ** 48;
/** Matches most keys, and no placeholder or floating-point number. */
const PLAIN = /^[A-Za-z_-]*\d[\w-]*$/;

export interface RepeatedKeys {
	/** Keys that have more than one row. */
	readonly keys: number;
	/** Rows of the most frequent key. */
	readonly maxRows: number;
	/** The source has more distinct keys than are tracked, so both counts are lower bounds. */
	readonly isPartial: boolean;
}

export class KeyTally {
	readonly #counter = new OccurrenceCounter();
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

	part(): Float64Array {
		return this.#counter.entries();
	}

	merge(part: Float64Array): void {
		for (let at = 0; at < part.length; at += 3) this.#count(part[at]!, part[at + 1]!, part[at + 2]!);
	}

	add(keys: readonly string[]): void {
		const [firsts, seconds] = textHashes(keys);
		this.#counter.prefetch(firsts, keys.length);
		for (let i = 0; i < keys.length; i++) {
			// A placeholder such as NA does not identify a person.
			if (firsts[i]! >= this.#threshold || (!PLAIN.test(keys[i]!) && matchesNobody(keys[i]!))) continue;
			this.#count(firsts[i]!, seconds[i]!, 1);
		}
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
		const before = this.#counter.add(first, second, times);
		const rows = before + times;
		if (before < 2 && rows >= 2) this.#repeated++;
		this.#maxRows = Math.max(this.#maxRows, rows);
	}
}
