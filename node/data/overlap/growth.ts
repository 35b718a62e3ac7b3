/**
 * Tests whether a table can have grown from an earlier one: whether it has every sampled row of that table, at least as
 * often. Unlike the tests in evidence.ts it misses no such table, but an unrelated one passes too if its rows are common.
 */
import type { SipHash } from "../../../crypto/primitives/sipHash.ts";
import { type Pair, pairedBy } from "./columnPairs.ts";
import { keyReader, Projection } from "./projection.ts";
import { DIGEST_RANGE, type Sketch } from "./sketch.ts";

/** Returns undefined if the added table lacks a column of the earlier one. */
export function growthTest(hash: SipHash, earlier: Sketch, added: Sketch): GrowthTest | undefined {
	const { length } = earlier.columns;
	const byName = pairedBy(earlier, added, "name");
	const isRenamed = byName.length < length && added.columns.length === length;
	const pairs = isRenamed ? pairedBy(earlier, added, "place") : byName;
	return pairs.length === length ? new GrowthTest(hash, earlier, added, pairs) : undefined;
}

export class GrowthTest {
	/** Whether the samples leave the answer open, so that {@link add} must see every row of the added table. */
	readonly needsPass: boolean;
	/** By digest, how many occurrences of the earlier table's sampled rows have not been found. */
	readonly #missing = new Map<number, number>();
	readonly #keyAt: ReturnType<typeof keyReader>;

	constructor(hash: SipHash, earlier: Sketch, added: Sketch, pairs: readonly Pair[]) {
		const columns = pairs.map(([, b]) => b);
		this.#keyAt = keyReader(hash, columns);
		const { tally } = new Projection(added, hash, columns, () => true);
		for (const [row, digest] of earlier.digests.entries())
			if ((tally.get(digest) ?? 0) < earlier.counts[row]!) this.#missing.set(digest, earlier.counts[row]!);
		const hasSameDigests = columns.length === added.columns.length && pairs.every(([a, b]) => a === b);
		const completeBelow = hasSameDigests || added.threshold === DIGEST_RANGE ? added.threshold : 0;
		this.needsPass = !this.passes && [...this.#missing.keys()].every((digest) => digest >= completeBelow);
	}

	get passes(): boolean {
		return this.#missing.size === 0;
	}

	add(tokens: Uint32Array): void {
		if (this.passes) return;
		const digest = this.#keyAt(tokens, 0);
		const count = this.#missing.get(digest);
		if (count === 1) this.#missing.delete(digest);
		else if (count !== undefined) this.#missing.set(digest, count - 1);
	}
}
