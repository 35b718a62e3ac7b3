/** Groups rows in memory by person, in linear time. */
import { randomInt } from "node:crypto";
import { type Dataset, type Floats, gather } from "../dataset.ts";
import { isSamePerson, PERSON_WORDS } from "./personIds.ts";

/**
 * Orders persons by their first row, and keeps the order of each person's rows.
 * @param entries one entry of `entryWords` words for each row, which begins with the person's hash
 * @returns the row indices in that order, and where each person begins among them
 */
export function personOrder(
	entries: Uint32Array,
	entryWords = PERSON_WORDS,
): { readonly order: Int32Array; readonly personStarts: Uint32Array } {
	const { personOf, persons } = numberedPersons(entries, entryWords);
	const personStarts = new Uint32Array(persons + 1);
	for (const person of personOf) personStarts[person + 1]!++;
	for (let person = 0; person < persons; person++) personStarts[person + 1]! += personStarts[person]!;
	const next = personStarts.slice();
	const order = new Int32Array(personOf.length);
	for (let row = 0; row < personOf.length; row++) order[next[personOf[row]!]!++] = row;
	return { order, personStarts };
}

/**
 * Returns a copy of a dataset in {@link personOrder}.
 * @param persons rows x {@link PERSON_WORDS}
 * @param allocate the buffer constructor
 */
export function groupedByPerson<Values extends Floats>(
	dataset: Dataset<Values>,
	persons: Uint32Array,
	allocate?: new (bytes: number) => ArrayBufferLike,
): Dataset<Values> {
	const { order, personStarts } = personOrder(persons);
	return { ...gather(dataset, order, allocate), personStarts, sourceRows: order };
}

/** Numbers the persons with an open-addressing table that holds each person's first row. */
function numberedPersons(entries: Uint32Array, entryWords: number) {
	const rows = entries.length / entryWords;
	const bits = Math.ceil(Math.log2(2 * rows + 2));
	const firstRows = new Int32Array(2 ** bits).fill(-1);
	// Anyone can compute the hashes, so a random multiplier keeps chosen ids from crowding one slot.
	const multiplier = randomInt(2 ** 32) | 1;
	const personOf = new Uint32Array(rows);
	let persons = 0;
	for (let row = 0; row < rows; row++) {
		const at = row * entryWords;
		let slot = Math.imul(entries[at]!, multiplier) >>> (32 - bits);
		while (firstRows[slot]! >= 0 && !isSamePerson(entries, at, entries, firstRows[slot]! * entryWords))
			slot = (slot + 1) % firstRows.length;
		if (firstRows[slot]! < 0) firstRows[slot] = row;
		personOf[row] = firstRows[slot] === row ? persons++ : personOf[firstRows[slot]!]!;
	}
	return { personOf, persons };
}
