/** Limits concurrent work in total, per key and by size. */

/** A permit; `release` may be called more than once. */
export interface Permit {
	release(): void;
}

interface Waiter {
	readonly key: string;
	readonly sizeBytes: number;
	readonly grant: (permit: Permit) => void;
}

/**
 * A FIFO semaphore with a total limit, a per-key limit and a byte limit. A request above the byte limit runs
 * exclusively.
 */
export class PermitPool {
	readonly #total: number;
	readonly #perKey: number;
	readonly #totalBytes: number;
	readonly #held = new Map<string, number>();
	readonly #waiting: Waiter[] = [];
	#taken = 0;
	#takenBytes = 0;

	constructor(total: number, perKey: number, totalBytes = Number.POSITIVE_INFINITY) {
		this.#total = total;
		this.#perKey = perKey;
		this.#totalBytes = totalBytes;
	}

	get taken(): number {
		return this.#taken;
	}

	/** Whether no key could get a permit of this size now. */
	#isFull(sizeBytes: number): boolean {
		return this.#taken >= this.#total || (this.#taken > 0 && this.#takenBytes + sizeBytes > this.#totalBytes);
	}

	/** Returns the keys that wait because the pool is full, and not because they have their share. */
	blocked(): string[] {
		return this.#waiting.map(({ key }) => key).filter((key) => !this.hasShare(key));
	}

	hasShare(key: string): boolean {
		return (this.#held.get(key) ?? 0) >= this.#perKey;
	}

	/** Waits for a permit; rejects with the signal's reason when that aborts first. */
	acquire(key: string, signal: AbortSignal, sizeBytes = 0): Promise<Permit> {
		return new Promise((resolve, reject) => {
			if (signal.aborted) {
				reject(signal.reason);
				return;
			}
			const waiter: Waiter = {
				key,
				sizeBytes,
				grant: (permit) => {
					signal.removeEventListener("abort", onAbort);
					resolve(permit);
				},
			};
			const onAbort = (): void => {
				const at = this.#waiting.indexOf(waiter);
				if (at >= 0) this.#waiting.splice(at, 1);
				reject(signal.reason);
				// The aborted waiter may have been blocking others.
				this.#serve();
			};
			signal.addEventListener("abort", onAbort, { once: true });
			this.#waiting.push(waiter);
			this.#serve();
		});
	}

	#serve(): void {
		for (let at = 0; at < this.#waiting.length;) {
			const { key, sizeBytes, grant } = this.#waiting[at] as Waiter;
			// A key at its own limit must not block other keys.
			if (this.hasShare(key)) {
				at += 1;
				continue;
			}
			// Stop here, so that small requests cannot starve a large one.
			if (this.#isFull(sizeBytes)) return;
			this.#waiting.splice(at, 1);
			grant(this.#take(key, sizeBytes));
		}
	}

	#take(key: string, sizeBytes: number): Permit {
		this.#taken += 1;
		this.#takenBytes += sizeBytes;
		this.#held.set(key, (this.#held.get(key) ?? 0) + 1);
		let released = false;
		return {
			release: () => {
				if (released) return;
				released = true;
				this.#taken -= 1;
				this.#takenBytes -= sizeBytes;
				const left = (this.#held.get(key) ?? 1) - 1;
				if (left > 0) this.#held.set(key, left);
				else this.#held.delete(key);
				this.#serve();
			},
		};
	}
}
