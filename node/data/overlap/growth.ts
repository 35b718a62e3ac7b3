/**
 * Tests whether a table can have grown from an earlier one: whether it has every sampled row of that table, at least as
 * often. Unlike the tests in evidence.ts it misses no such table, but an unrelated one passes too if its rows are common.
 */

import type { WordsHash } from "#src/data/hashing/wordsHash.ts";
import { pairedBy } from "./columnPairs.ts";
import { type RowTest, sievesFor } from "./lookup.ts";
import { Projection } from "./projection.ts";
import { DIGEST_RANGE, type Sketch } from "./sketch.ts";

/** Returns undefined if the added table lacks a column of the earlier one. */
export function growthTest(hash: WordsHash, earlier: Sketch, added: Sketch): RowTest | undefined {
	const { length } = earlier.columns;
	const byName = pairedBy(earlier, added, "name");
	const isRenamed = byName.length < length && added.columns.length === length;
	const pairs = isRenamed ? pairedBy(earlier, added, "place") : byName;
	if (pairs.length < length) return undefined;

	const columns = pairs.map(([, b]) => b);
	const { tally } = new Projection(added, hash, columns);
	const lacking = (found: ReadonlyMap<number, number>) =>
		earlier.digests.filter((digest, row) => (found.get(digest) ?? 0) < earlier.counts[row]!);
	const digests = [...lacking(tally)];
	const hasSameDigests = columns.length === added.columns.length && pairs.every(([a, b]) => a === b);
	const completeBelow = hasSameDigests || added.threshold === DIGEST_RANGE ? added.threshold : 0;
	const isOpen = digests.length > 0 && digests.every((digest) => digest >= completeBelow);
	const found = new Map(tally);
	return {
		found,
		lookup: isOpen ? { columns, digests, sieves: sievesFor(earlier, pairs) } : undefined,
		relation: () => (lacking(found).length === 0 ? "contains" : undefined),
	};
}
