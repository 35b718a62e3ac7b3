/** Counts of the frequent values of a column in bounded memory (Misra, Gries 1982). */

/** The number of distinct values counted at a time. */
export const COUNTED_VALUES = 20_000;

/**
 * After n values, holds every value that occurred more than n / {@link COUNTED_VALUES} times. If it had to
 * evict others, the counts are too low. In that case, call {@link recount} and add all values again.
 */
export class FrequentValues {
	readonly counts = new Map<string, number>();
	#state: "exact" | "lossy" | "recounting" = "exact";

	get needsRecount(): boolean {
		return this.#state === "lossy";
	}

	add(value: string, times = 1): void {
		const { counts } = this;
		const count = counts.get(value);
		if (count !== undefined) counts.set(value, count + times);
		else if (this.#state !== "recounting") this.#addNew(value, times);
	}

	recount(): void {
		this.#state = "recounting";
		for (const value of this.counts.keys()) this.counts.set(value, 0);
	}

	#addNew(value: string, times: number): void {
		let left = times;
		for (; left > 0 && this.counts.size >= COUNTED_VALUES; left--) this.#forgetOneOfEach();
		if (left > 0) this.counts.set(value, left);
	}

	#forgetOneOfEach(): void {
		this.#state = "lossy";
		for (const [value, count] of this.counts) {
			if (count === 1) this.counts.delete(value);
			else this.counts.set(value, count - 1);
		}
	}
}
