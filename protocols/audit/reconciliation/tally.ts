/** A multiset of message hashes. Protocols resend identical messages, so duplicates must be counted. */
export class Tally {
	readonly #counts = new Map<string, number>();
	#size = 0;

	/** The number of hashes, including duplicates. */
	get size(): number {
		return this.#size;
	}

	add(hash: string): void {
		this.#counts.set(hash, (this.#counts.get(hash) ?? 0) + 1);
		this.#size += 1;
	}

	/** Removes one occurrence. @returns whether there was one */
	take(hash: string): boolean {
		const count = this.#counts.get(hash);
		if (count === undefined) return false;
		if (count === 1) this.#counts.delete(hash);
		else this.#counts.set(hash, count - 1);
		this.#size -= 1;
		return true;
	}

	/** Drops the oldest entries that exceed the given size. */
	trim(size: number): void {
		for (const [hash, count] of this.#counts) {
			if (this.#size <= size) return;
			this.#counts.delete(hash);
			this.#size -= count;
		}
	}
}
