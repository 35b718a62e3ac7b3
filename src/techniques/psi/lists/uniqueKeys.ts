/** Keeps only match keys that identify one person in their own dataset, so that a common key links one to one. */
import { hashKey } from "#crypto/psi/keyHash.ts";
import type { Reading } from "#src/data/keys/fields.ts";
import { wordsOf } from "../lists/partitions.ts";
import { IndexSet } from "./indexSet.ts";

/** Records that are equal in all normalized fields count as one person. */
export class UniqueKeys {
	readonly #context: Uint8Array;
	/** A 32-bit hash of each record's fields. */
	readonly #persons: Uint32Array;
	readonly #withKey: IndexSet;

	constructor(context: Uint8Array, maximumRecords: number) {
		this.#context = context;
		this.#persons = new Uint32Array(maximumRecords);
		this.#withKey = new IndexSet(maximumRecords);
	}

	add(record: number, readings: readonly Reading[]): void {
		const fields = readings.map((reading) => (typeof reading === "string" ? reading : ""));
		this.#persons[record] = wordsOf(hashKey(this.#context, fields.join("\n")))[0] as number;
	}

	/** Whether to keep the key that is held by exactly these records. */
	keeps(records: readonly number[]): boolean {
		const person = this.#persons[records[0] as number];
		if (records.some((record) => this.#persons[record] !== person)) return false;
		for (const record of records) this.#withKey.add(record);
		return true;
	}

	/** The number of records with at least one kept key. */
	get recordsWithKey(): number {
		return this.#withKey.count;
	}
}
