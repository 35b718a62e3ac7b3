const FIRST_LENGTH = 1024;

/** A bottom-k sample of hashes, without items or counts. It needs no object for a hash, so k may be large. */
export class SmallestHashes {
	/** Every smaller hash that was added is in the sample. */
	threshold: number;
	/** Whether a hash was seen twice. After {@link sample}, this covers at least the sampled ones. */
	hasRepeats = false;
	readonly #k: number;
	/** Grows to three times k. Reserving that for each small table would cause full garbage collections. */
	#hashes: Float64Array;
	#size = 0;

	/** @param range hashes are integers in [0, range) */
	constructor(k: number, range: number) {
		this.#k = k;
		this.#hashes = new Float64Array(Math.min(FIRST_LENGTH, 3 * k));
		this.threshold = range;
	}

	add(hash: number): void {
		if (hash >= this.threshold) return;
		this.#hashes[this.#size++] = hash;
		if (this.#size === 3 * this.#k) this.#trim();
		else if (this.#size === this.#hashes.length) this.#grow();
	}

	/** The k smallest distinct hashes, in ascending order. Lowers the threshold to fit. */
	sample(): Float64Array {
		this.#trim();
		return this.#hashes.slice(0, this.#size);
	}

	#grow(): void {
		const longer = new Float64Array(Math.min(8 * this.#size, 3 * this.#k));
		longer.set(this.#hashes);
		this.#hashes = longer;
	}

	#trim(): void {
		const hashes = sortHashes(this.#hashes.subarray(0, this.#size));
		let distinct = 0;
		for (let at = 0; at < hashes.length; at++) {
			if (distinct > 0 && hashes[at] === hashes[distinct - 1]) this.hasRepeats = true;
			else hashes[distinct++] = hashes[at]!;
		}
		if (distinct > this.#k) this.threshold = hashes[this.#k]!;
		this.#size = Math.min(distinct, this.#k);
	}
}

/** Sorts in place. Numbers that are not negative have the order of their bits, and integers sort faster. */
export function sortHashes(hashes: Float64Array): Float64Array {
	new BigUint64Array(hashes.buffer, hashes.byteOffset, hashes.length).sort();
	return hashes;
}
