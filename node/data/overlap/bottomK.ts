import { sortHashes } from "../../../src/data/hashing/smallestHashes.ts";

/**
 * Bottom-k sample with multiplicities, in one pass and bounded memory (Cohen and Kaplan, "Summarizing data using
 * bottom-k sketches", 2007). Samples of two streams under the same hash agree on every item below both thresholds.
 */
export class BottomK<Item> {
	/** Every item with a smaller hash is in the sample, with its exact count. */
	threshold: number;
	readonly #k: number;
	/** By hash, the index into the counts and items. */
	readonly #slots = new Map<number, number>();
	readonly #counts: number[] = [];
	readonly #items: Item[] = [];
	readonly #free: number[] = [];

	/** @param range hashes are integers in [0, range) */
	constructor(k: number, range: number) {
		this.#k = k;
		this.threshold = range;
	}

	/** @param item called only for a hash that enters the sample, with a number below 2k that no other item has */
	add(hash: number, item: (slot: number) => Item, count = 1): void {
		if (hash >= this.threshold) return;
		const known = this.#slots.get(hash);
		if (known !== undefined) {
			this.#counts[known]! += count;
			return;
		}

		const slot = this.#free.pop() ?? this.#slots.size;
		this.#counts[slot] = count;
		this.#items[slot] = item(slot);
		if (this.#slots.set(hash, slot).size >= 2 * this.#k) this.#trim();
	}

	part(): SamplePart<Item> {
		const entries = this.sample();
		return { entries, threshold: this.threshold };
	}

	/** Adds the sample of a later stream, with the same result as adding its items. */
	merge({ entries, threshold }: SamplePart<Item>): void {
		this.lower(threshold);
		for (const { hash, count, item } of entries) this.add(hash, () => item, count);
	}

	/** The k distinct items with the smallest hashes, in ascending order. Lowers the threshold to fit. */
	sample(): Entry<Item>[] {
		return Array.from(this.#trim(), (hash) => {
			const slot = this.#slots.get(hash)!;
			return { hash, count: this.#counts[slot]!, item: this.#items[slot]! };
		});
	}

	/** Keeps the k smallest hashes, and returns them in ascending order. */
	#trim(): Float64Array {
		const hashes = sortHashes(Float64Array.from(this.#slots.keys()));
		this.lower(hashes[this.#k] ?? this.threshold);
		return hashes.subarray(0, this.#k);
	}

	/** Drops the items from this hash on. */
	lower(threshold: number): void {
		if (threshold >= this.threshold) return;
		this.threshold = threshold;
		this.#slots.forEach((slot, hash) => {
			if (hash < threshold) return;
			this.#slots.delete(hash);
			this.#free.push(slot);
		});
	}
}

interface Entry<Item> {
	readonly hash: number;
	readonly count: number;
	readonly item: Item;
}

/** A sample as plain data. */
export interface SamplePart<Item> {
	readonly entries: readonly Entry<Item>[];
	readonly threshold: number;
}
