/** Keyed bottom-k sample of a table's person ids. It recognizes the same persons in tables that share no row. */
import type { ColumnChunk } from "#src/data/columns.ts";
import { SmallestHashes } from "#src/data/hashing/smallestHashes.ts";
import { type PersonHash, personHash } from "#src/data/persons/personHash.ts";
import { PERSON_WORDS } from "#src/data/persons/personIds.ts";
import { inTurns } from "../../workers/inTurns.ts";
import { MIN_OVERLAP } from "./overlap.ts";
import { DIGEST_RANGE, DIGEST_WORDS, type PersonSketch } from "./sketch.ts";

/** 256 KiB of digests. */
export const MAX_PERSONS = 32_768;

export type CommonPersons = "none" | "unknown" | "some" | "many";

export class PersonSketchBuilder {
	readonly #hash: PersonHash;
	readonly #sample: SmallestHashes;

	/** @param key the node's secret 32-byte sketch key */
	constructor(key: Uint8Array, maxPersons = MAX_PERSONS) {
		this.#hash = personHash("althing/sketch-persons/1", key);
		this.#sample = new SmallestHashes(maxPersons, DIGEST_RANGE);
	}

	/** @param earlierRows for each row, how often its person has been added, if that is known */
	add(chunk: Pick<ColumnChunk, "rows" | "persons">, earlierRows?: Uint32Array): void {
		for (let row = 0; row < chunk.rows; row++)
			if (!earlierRows?.[row]) this.#sample.add(this.#hash(chunk, row));
	}

	finish(): PersonSketch {
		const digests = this.#sample.sample();
		return { threshold: this.#sample.threshold, digests };
	}
}

/**
 * Sketches the persons of a trainer. A table's hash of an id is the beginning of a trainer's digest of it.
 * @param digests SHA-256 of each person's id, 8 words each
 */
export async function personSketchOfDigests(key: Uint8Array, digests: Uint32Array): Promise<PersonSketch> {
	const builder = new PersonSketchBuilder(key);
	await inTurns(digests.length / DIGEST_WORDS, (from, to) => {
		for (let at = from * DIGEST_WORDS; at < to * DIGEST_WORDS; at += DIGEST_WORDS)
			builder.add({ rows: 1, persons: digests.subarray(at, at + PERSON_WORDS) });
	});
	return builder.finish();
}

/**
 * Returns how many persons two tables have in common: `many` from {@link MIN_OVERLAP} of the smaller one's. Below the
 * lower threshold both samples are complete, so the answer is exact for tables of up to 32,768 persons. In a larger one, a
 * few may be outside the sample, which is `unknown`.
 */
export function comparePersons(one: PersonSketch, other: PersonSketch): CommonPersons {
	const threshold = Math.min(one.threshold, other.threshold);
	const sampled = ({ digests }: PersonSketch) => new Set(digests.filter((digest) => digest < threshold));
	const [first, second] = [sampled(one), sampled(other)];
	const shared = first.intersection(second).size;
	if (shared === 0) return threshold < DIGEST_RANGE ? "unknown" : "none";
	return shared / Math.min(first.size, second.size) >= MIN_OVERLAP ? "many" : "some";
}
