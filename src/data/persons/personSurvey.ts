/** Counts persons and their rows during registration. The counts are exact, so they are for the operator only. */
import { AlthingError } from "#crypto/error.ts";
import type { ColumnChunk } from "../columns.ts";
import { MAX_DISTINCT, OccurrenceCounter } from "../occurrenceCounter.ts";
import { noPerson } from "./drawRows.ts";
import { PERSON_WORDS } from "./personIds.ts";

/** The median of rows per person is exact up to this value, and is reported as this value above it. */
const MAX_MEDIAN_ROWS = 2 ** 16;

export interface PersonCounts {
	readonly training: number;
	readonly heldOut: number;
}

export interface PersonSummary {
	readonly count: number;
	/** The lower median of rows per person. */
	readonly medianRows: number;
	readonly maxRows: number;
}

type RowTest = (chunk: ColumnChunk, row: number) => boolean;

export class PersonSurvey {
	readonly #isHeldOut: RowTest;
	readonly #counter = new OccurrenceCounter();
	readonly #maxPersons: number;
	/** Entry k is the number of persons with more than k rows. */
	readonly #withMoreRows = new Uint32Array(MAX_MEDIAN_ROWS);
	#maxRows = 0;
	#heldOutPersons = 0;
	#heldOutRows = 0;

	/** @param maxPersons bounds the memory: 192 MiB at the default */
	constructor(isHeldOut: RowTest, maxPersons = MAX_DISTINCT) {
		this.#isHeldOut = isHeldOut;
		this.#maxPersons = maxPersons;
	}

	/**
	 * @returns for each row, the number of its person's earlier rows; valid until the next call
	 * @throws AlthingError `data.too_many_persons`, `data.no_person`
	 */
	add(chunk: ColumnChunk): Uint32Array {
		const { rows, persons } = chunk;
		if (persons === undefined) throw noPerson();
		// Persons are counted by 96 bits of their hash.
		const counts = this.#counter.addAll(halvesOf(persons, rows, 0), halvesOf(persons, rows, 2));
		if (this.#counter.distinct > this.#maxPersons) throw tooManyPersons(this.#maxPersons);

		for (let row = 0; row < rows; row++) {
			const earlierRows = counts[row]!;
			if (earlierRows < MAX_MEDIAN_ROWS) this.#withMoreRows[earlierRows]!++;
			this.#maxRows = Math.max(this.#maxRows, earlierRows + 1);
			if (!this.#isHeldOut(chunk, row)) continue;
			this.#heldOutRows++;
			if (earlierRows === 0) this.#heldOutPersons++;
		}
		return counts;
	}

	finish(): {
		readonly heldOutRows: number;
		readonly persons: PersonCounts;
		readonly summary: PersonSummary;
	} {
		const count = this.#counter.distinct;
		const medianRows = this.#withMoreRows.findLastIndex((persons) => persons > count / 2) + 1;
		return {
			heldOutRows: this.#heldOutRows,
			persons: { training: count - this.#heldOutPersons, heldOut: this.#heldOutPersons },
			summary: { count, medianRows, maxRows: this.#maxRows },
		};
	}
}

/** Returns 48 bits of each person's hash, from this word on. */
function halvesOf(persons: Uint32Array, rows: number, word: number): Float64Array {
	const halves = new Float64Array(rows);
	for (let row = 0, at = word; row < rows; row++, at += PERSON_WORDS)
		halves[row] = persons[at]! + (persons[at + 1]! & 0xffff) * 2 ** 32;
	return halves;
}

function tooManyPersons(maxPersons: number): AlthingError {
	return new AlthingError(
		"data.too_many_persons",
		`The dataset has more than ${maxPersons.toLocaleString("en-US")} persons, which is the limit. Register a subset of the persons, with all of their rows.`,
		{ maxPersons },
	);
}
