/**
 * Tests whether a table can have grown from an earlier one: whether it has every sampled row of that table, at least as
 * often. Unlike the tests in evidence.ts it misses no such table, but an unrelated one passes too if its rows are common.
 */

import type { WordsHash } from "../../../src/data/hashing/wordsHash.ts";
import { type Pair, pairedBy } from "./columnPairs.ts";
import { type Lookup, sievesFor } from "./lookup.ts";
import { Projection } from "./projection.ts";
import { DIGEST_RANGE, type Sketch } from "./sketch.ts";

/** Returns undefined if the added table lacks a column of the earlier one. */
export function growthTest(hash: WordsHash, earlier: Sketch, added: Sketch): GrowthTest | undefined {
	const { length } = earlier.columns;
	const byName = pairedBy(earlier, added, "name");
	const isRenamed = byName.length < length && added.columns.length === length;
	const pairs = isRenamed ? pairedBy(earlier, added, "place") : byName;
	return pairs.length === length ? new GrowthTest(hash, earlier, added, pairs) : undefined;
}

export class GrowthTest {
	/** Whether the samples leave the answer open, so that {@link lookup} must be counted in the added table. */
	readonly needsPass: boolean;
	/** By digest, how many occurrences of the earlier table's sampled rows have not been found. */
	readonly #missing = new Map<number, number>();
	readonly lookup: Lookup;

	constructor(hash: WordsHash, earlier: Sketch, added: Sketch, pairs: readonly Pair[]) {
		const columns = pairs.map(([, b]) => b);
		const { tally } = new Projection(added, hash, columns);
		for (const [row, digest] of earlier.digests.entries())
			if ((tally.get(digest) ?? 0) < earlier.counts[row]!) this.#missing.set(digest, earlier.counts[row]!);
		this.lookup = { columns, digests: [...this.#missing.keys()], sieves: sievesFor(earlier, pairs) };
		const hasSameDigests = columns.length === added.columns.length && pairs.every(([a, b]) => a === b);
		const completeBelow = hasSameDigests || added.threshold === DIGEST_RANGE ? added.threshold : 0;
		this.needsPass = !this.passes && [...this.#missing.keys()].every((digest) => digest >= completeBelow);
	}

	get passes(): boolean {
		return this.#missing.size === 0;
	}

	/** @param rows all rows of the added table that have this digest */
	add(digest: number, rows: number): void {
		if (rows >= this.#missing.get(digest)!) this.#missing.delete(digest);
	}
}
