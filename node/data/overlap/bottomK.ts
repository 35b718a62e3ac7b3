/**
 * Bottom-k sample with multiplicities, in one pass and bounded memory (Cohen and Kaplan, "Summarizing data using
 * bottom-k sketches", 2007). Samples of two streams under the same hash agree on every item below both thresholds.
 */
export class BottomK<Item> {
	/** Every item with a smaller hash is in the sample, with its exact count. */
	threshold: number;
	readonly #k: number;
	readonly #entries = new Map<number, { readonly hash: number; count: number; readonly item: Item }>();

	/** @param range hashes are integers in [0, range) */
	constructor(k: number, range: number) {
		this.#k = k;
		this.threshold = range;
	}

	/** @param item called only for a hash that enters the sample */
	add(hash: number, item: () => Item, count = 1): void {
		if (hash >= this.threshold) return;
		const known = this.#entries.get(hash);
		if (known !== undefined) known.count += count;
		else if (this.#entries.set(hash, { hash, count, item: item() }).size >= 2 * this.#k) this.#trim();
	}

	part(): SamplePart<Item> {
		const entries = this.sample();
		return { entries, threshold: this.threshold };
	}

	/** Adds the sample of a later stream, with the same result as adding its items. */
	merge({ entries, threshold }: SamplePart<Item>): void {
		this.#lower(threshold);
		for (const { hash, count, item } of entries) this.add(hash, () => item, count);
	}

	/** The k distinct items with the smallest hashes, in ascending order. Lowers the threshold to fit. */
	sample(): Entry<Item>[] {
		return Array.from(this.#trim(), (hash) => this.#entries.get(hash)!);
	}

	/** Keeps the k smallest hashes, and returns them in ascending order. */
	#trim(): Float64Array {
		const hashes = Float64Array.from(this.#entries.keys()).sort();
		this.#lower(hashes[this.#k] ?? this.threshold);
		return hashes.subarray(0, this.#k);
	}

	#lower(threshold: number): void {
		if (threshold >= this.threshold) return;
		this.threshold = threshold;
		for (const hash of this.#entries.keys()) if (hash >= threshold) this.#entries.delete(hash);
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
