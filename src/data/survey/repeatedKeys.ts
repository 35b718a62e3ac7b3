/** Finds keys that occur in several rows. The counts are exact, so they are for the operator only. */
import { hash } from "node:crypto";
import { matchesNobody } from "../keys/fields.ts";
import { MAX_DISTINCT, OccurrenceCounter } from "../occurrenceCounter.ts";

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
	#repeated = 0;
	#maxRows = 1;
	#isPartial = false;

	/** @param maxKeys the number of distinct keys, in order of appearance, to track through the whole source */
	constructor(maxKeys = MAX_DISTINCT) {
		this.#maxKeys = maxKeys;
	}

	add(keys: readonly string[]): void {
		for (const key of keys) this.#addOne(key);
	}

	/** @returns undefined if no tracked key repeats */
	finish(): RepeatedKeys | undefined {
		if (this.#repeated === 0) return undefined;
		return { keys: this.#repeated, maxRows: this.#maxRows, isPartial: this.#isPartial };
	}

	#addOne(key: string): void {
		const digest = hash("sha256", key, "hex");
		const first = Number.parseInt(digest.slice(0, 12), 16);
		const second = Number.parseInt(digest.slice(12, 24), 16);
		if (this.#counter.distinct >= this.#maxKeys && !this.#counter.has(first, second)) {
			this.#isPartial = true;
			return;
		}
		const rows = this.#counter.add(first, second) + 1;
		// A placeholder such as NA does not identify a person.
		if (rows === 1 || matchesNobody(key)) return;
		if (rows === 2) this.#repeated++;
		this.#maxRows = Math.max(this.#maxRows, rows);
	}
}
