/** Secret-keyed hashes of persons, for decisions that must depend on nothing but a person's id. */
import type { ColumnChunk } from "../columns.ts";
import { WordsHash } from "../hashing/wordsHash.ts";
import { noPerson } from "./drawRows.ts";
import { PERSON_WORDS } from "./personIds.ts";

/**
 * Returns an integer in [0, 2^48) for the person of a row.
 * @throws AlthingError `data.no_person`
 */
export type PersonHash = (chunk: Pick<ColumnChunk, "persons">, row: number) => number;

/**
 * Returns a view of the unkeyed hash of a row's person.
 * @throws AlthingError `data.no_person`
 */
export function personAt({ persons }: Pick<ColumnChunk, "persons">, row: number): Uint32Array {
	if (persons === undefined) throw noPerson();
	return persons.subarray(row * PERSON_WORDS, (row + 1) * PERSON_WORDS);
}

/** Returns a person's hash as a key for a Map. */
export function personKey(person: Uint32Array): string {
	const [a = 0, b = 0, c = 0, d = 0] = person;
	return String.fromCharCode(a, a >>> 16, b, b >>> 16, c, c >>> 16, d, d >>> 16);
}

/** @param domain separates the uses of one key */
export function personHash(domain: string, key: Uint8Array): PersonHash {
	const hash = new WordsHash(domain, key);
	return ({ persons }, row) => {
		if (persons === undefined) throw noPerson();
		return hash.ofWords(persons, row * PERSON_WORDS, PERSON_WORDS);
	};
}
