/**
 * A shuffle buffer for local epochs over a streamed dataset. Each incoming record replaces a random record in
 * the window, which goes to the current batch. At the end, the window is drained in random order, so every
 * record is emitted once. If all records fit, the permutation is exactly uniform. Otherwise a record is
 * delayed by a geometrically distributed number of positions, about one window on average.
 */
import { AlthingError } from "#crypto/error.ts";
import { RandomWords } from "../../privacy/samplers/randomWords.ts";
import type { Rows } from "./plannedBatches.ts";

/** Returns a uniformly shuffled copy (Fisher-Yates). */
export function shuffled<T>(list: readonly T[], words: RandomWords): T[] {
	const order = [...list];
	for (let i = order.length - 1; i > 0; i--) {
		const j = words.belowNumber(i + 1);
		[order[i], order[j]] = [order[j]!, order[i]!];
	}
	return order;
}

export class ShuffleWindow {
	readonly #width: number;
	readonly #take: (batch: Rows) => unknown;
	readonly #words: RandomWords;
	/** The window. The first `#held` slots are occupied. */
	readonly #features: Float32Array;
	readonly #labels: Float32Array;
	#held = 0;
	/** The batch being filled. */
	readonly #batchFeatures: Float32Array;
	readonly #batchLabels: Float32Array;
	#batched = 0;

	/**
	 * @param windowRows the size of the window, at least 1
	 * @param batchRows the batch size, at least 1; the last batch of an epoch may be smaller
	 * @param take receives each batch, which is valid until its result has been awaited
	 * @param words the source of randomness; defaults to the system CSPRNG
	 * @throws AlthingError `data.bad_sampling`
	 */
	constructor(
		{
			windowRows,
			batchRows,
			width,
		}: { readonly windowRows: number; readonly batchRows: number; readonly width: number },
		take: (batch: Rows) => unknown,
		words = new RandomWords(),
	) {
		for (const rows of [windowRows, batchRows]) {
			if (!Number.isSafeInteger(rows) || rows < 1)
				throw new AlthingError(
					"data.bad_sampling",
					`The shuffle window and the batch must each hold at least one record, not ${rows}.`,
				);
		}
		this.#width = width;
		this.#take = take;
		this.#words = words;
		this.#features = new Float32Array(windowRows * width);
		this.#labels = new Float32Array(windowRows);
		this.#batchFeatures = new Float32Array(batchRows * width);
		this.#batchLabels = new Float32Array(batchRows);
	}

	/** Adds the next records of the source. */
	async add({ features, labels, rows }: Rows): Promise<void> {
		const width = this.#width;
		for (let row = 0; row < rows; row++) {
			const full = this.#held === this.#labels.length;
			const place = full ? this.#words.belowNumber(this.#held) : this.#held++;
			if (full && this.#hand(place)) await this.#flush();
			this.#features.set(features.subarray(row * width, (row + 1) * width), place * width);
			this.#labels[place] = labels[row]!;
		}
	}

	/** Drains the window at the end of an epoch. */
	async end(): Promise<void> {
		const width = this.#width;
		for (; this.#held > 0; this.#held--) {
			const last = this.#held - 1;
			const place = this.#words.belowNumber(this.#held);
			const full = this.#hand(place);
			this.#features.copyWithin(place * width, last * width, this.#held * width);
			this.#labels[place] = this.#labels[last]!;
			if (full) await this.#flush();
		}
		await this.#flush();
	}

	/** Zeroes all records. The window must not be used afterward. */
	wipe(): void {
		for (const array of [this.#features, this.#labels, this.#batchFeatures, this.#batchLabels]) array.fill(0);
		this.#held = 0;
		this.#batched = 0;
	}

	/**
	 * Moves the record in a slot to the batch.
	 * @returns whether the batch is full
	 */
	#hand(place: number): boolean {
		const width = this.#width;
		const record = this.#features.subarray(place * width, (place + 1) * width);
		this.#batchFeatures.set(record, this.#batched * width);
		this.#batchLabels[this.#batched++] = this.#labels[place]!;
		return this.#batched === this.#batchLabels.length;
	}

	async #flush(): Promise<void> {
		const rows = this.#batched;
		if (rows === 0) return;
		this.#batched = 0;
		await this.#take({
			features: this.#batchFeatures.subarray(0, rows * this.#width),
			labels: this.#batchLabels.subarray(0, rows),
			rows,
		});
	}
}
