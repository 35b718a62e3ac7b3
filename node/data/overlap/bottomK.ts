import { sortHashes } from "#src/data/hashing/smallestHashes.ts";

/**
 * Bottom-k sample with multiplicities, in one pass and bounded memory (Cohen and Kaplan, "Summarizing data using
 * bottom-k sketches", 2007). Samples of two streams under the same hash agree on every item below both thresholds.
 */
export class BottomK<Item> {
	/** Every item with a smaller hash is in the sample, with its exact count. */
	threshold: number;
	readonly #k: number;
	/** By slot. A free slot has the hash Infinity. */
	#hashes = new Float64Array(0);
	#counts = new Float64Array(0);
	readonly #items: Item[] = [];
	readonly #free: number[] = [];
	/** Open addressing by a hash's low bits: its slot plus one, or 0. A Map is several times slower with such keys. */
	#index = new Int32Array(0);
	#size = 0;

	/** @param range hashes are uniform integers in [0, range) */
	constructor(k: number, range: number) {
		this.#k = k;
		this.threshold = range;
	}

	/** A wide table has a sample for each column, and most stay empty. */
	#allocate(): void {
		const k = this.#k;
		this.#hashes = new Float64Array(2 * k).fill(Number.POSITIVE_INFINITY);
		this.#counts = new Float64Array(2 * k);
		this.#index = new Int32Array(2 ** Math.ceil(Math.log2(4 * k)));
	}

	/** @param item called only for a hash that enters the sample, with a number below 2k that no other item has */
	add(hash: number, item: (slot: number) => Item, count = 1): void {
		if (hash >= this.threshold) return;
		if (this.#index.length === 0) this.#allocate();
		const place = this.#placeOf(hash);
		if (this.#index[place] !== 0) {
			this.#counts[this.#index[place]! - 1]! += count;
			return;
		}

		const slot = this.#free.pop() ?? this.#size;
		this.#index[place] = slot + 1;
		this.#hashes[slot] = hash;
		this.#counts[slot] = count;
		this.#items[slot] = item(slot);
		if (++this.#size === 2 * this.#k) this.#trim();
	}

	/** Returns the place in the index that has a hash, or the free one where it belongs. */
	#placeOf(hash: number): number {
		const index = this.#index;
		let place = hash & (index.length - 1);
		while (index[place] !== 0 && this.#hashes[index[place]! - 1] !== hash)
			place = (place + 1) & (index.length - 1);
		return place;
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
			const slot = this.#index[this.#placeOf(hash)]! - 1;
			return { hash, count: this.#counts[slot]!, item: this.#items[slot]! };
		});
	}

	/** Keeps the k smallest hashes, and returns them in ascending order. */
	#trim(): Float64Array {
		const hashes = sortHashes(this.#hashes.slice(0, this.#items.length)).subarray(0, this.#size);
		if (hashes.length > this.#k) this.lower(hashes[this.#k]!);
		return hashes.subarray(0, this.#k);
	}

	/** Drops the items from this hash on. */
	lower(threshold: number): void {
		if (threshold >= this.threshold) return;
		this.threshold = threshold;
		const hashes = this.#hashes;
		this.#index.fill(0);
		for (let slot = 0; slot < this.#items.length; slot++) {
			if (hashes[slot]! < threshold) this.#index[this.#placeOf(hashes[slot]!)] = slot + 1;
			else if (hashes[slot] !== Number.POSITIVE_INFINITY) {
				hashes[slot] = Number.POSITIVE_INFINITY;
				this.#free.push(slot);
				this.#size--;
			}
		}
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
