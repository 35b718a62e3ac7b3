/** Keyed bottom-k sample of a table's person ids. It recognizes the same persons in tables that share no row. */
import type { ColumnChunk, SourceTexts } from "#src/data/columns.ts";
import { caseless } from "#src/data/features/text.ts";
import { SmallestHashes } from "#src/data/hashing/smallestHashes.ts";
import { type PersonHash, personHash } from "#src/data/persons/personHash.ts";
import { isId, PERSON_WORDS, personHashes } from "#src/data/persons/personIds.ts";
import { inTurns } from "../../workers/inTurns.ts";
import { MIN_OVERLAP } from "./overlap.ts";
import { DIGEST_RANGE, DIGEST_WORDS, type PersonSketch } from "./sketch.ts";

/** 8 MiB of digests, which is half of what the store takes in one value. */
export const MAX_PERSONS = 2 ** 20;
/** The size of a sample that only has to show large overlaps: 256 KiB. */
export const SMALL_SAMPLE = 32_768;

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

/** Sketches the ids in some columns as if each were the person column. It skips cells that identify nobody. */
export async function sketchIds(key: Uint8Array, texts: SourceTexts, names: readonly string[]) {
	const builder = new PersonSketchBuilder(key);
	const wanted = new Set(names.map(caseless));
	const places = texts.columns.flatMap(({ name }, place) => (wanted.has(caseless(name)) ? place : []));
	if (places.length === 0) return builder.finish();

	for await (const chunk of texts.chunks(places))
		for (const [i, cells] of chunk.entries()) {
			const { name, holds } = texts.columns[places[i]!]!;
			const type = holds === "numbers" ? "number" : "text";
			const ids = cells.filter((cell) => isId(cell, type));
			builder.add({ rows: ids.length, persons: personHashes(ids, { source: "", name, type }, 0) });
		}
	return builder.finish();
}

/**
 * Returns how many persons two tables have in common: `many` from {@link MIN_OVERLAP} of the smaller one's. The answer is
 * exact unless a table has more persons than its sample holds. A few may then be outside the sample, which is `unknown`.
 */
export function comparePersons(one: PersonSketch, other: PersonSketch): CommonPersons {
	const { shared, rate } = countShared(one, other);
	if (shared === 0) return rate < 1 ? "unknown" : "none";
	const sizes = [one, other].map(
		({ digests }) => digests.findLastIndex((digest) => digest < rate * DIGEST_RANGE) + 1,
	);
	return shared / Math.min(...sizes) >= MIN_OVERLAP ? "many" : "some";
}

/** Counts the digests in both samples, and returns the fraction of all common ones that this count covers. */
export function countShared(one: PersonSketch, other: PersonSketch): { shared: number; rate: number } {
	let [shared, at] = [0, 0];
	for (const digest of one.digests) {
		while (at < other.digests.length && other.digests[at]! < digest) at++;
		if (other.digests[at] === digest) shared++;
	}
	return { shared, rate: Math.min(one.threshold, other.threshold) / DIGEST_RANGE };
}
