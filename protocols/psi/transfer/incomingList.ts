/** Receives one of the other party's lists. Chunks are requested in order and processed as they arrive. */
import { TRANSFER_LISTS, type TransferList } from "#src/techniques/psi/transfer/lists.ts";

/**
 * The number of chunks in flight or in progress. More would wait in memory, and fewer would leave a worker
 * idle.
 */
const WINDOW = 4;

export class IncomingList {
	readonly #name: TransferList;
	readonly #least: number;
	readonly #most: number;
	/** The number of chunks, known once the first arrives. */
	#chunks: number | undefined;
	#asked = 0;
	readonly #awaited = new Set<number>();
	#worked = 0;

	/**
	 * @param least the minimum number of units
	 * @param most the maximum; by default, the length is exact
	 */
	constructor(name: TransferList, least: number, most = least) {
		this.#name = name;
		this.#least = least;
		this.#most = most;
	}

	/** Returns the chunks to request next. */
	next(): number[] {
		const next: number[] = [];
		for (; this.#asked < (this.#chunks ?? 1) && this.#asked - this.#worked < WINDOW; this.#asked++) {
			this.#awaited.add(this.#asked);
			next.push(this.#asked);
		}
		return next;
	}

	get awaited(): readonly number[] {
		return [...this.#awaited];
	}

	/**
	 * Accepts a chunk.
	 * @returns undefined if it is valid, "known" if it was not awaited, or the reason for refusing it
	 */
	take(chunk: number, chunks: number, bytes: number): "known" | "malformed" | "too_many" | undefined {
		if (!this.#awaited.has(chunk)) return "known";
		const { unitBytes, chunkUnits } = TRANSFER_LISTS[this.#name];
		const units = bytes / unitBytes;
		const whole = chunk * chunkUnits + units;
		if (chunks > chunksOf(this.#name, this.#most) || whole > this.#most) return "too_many";
		const isRight =
			chunk < chunks - 1 ? units === chunkUnits : whole >= this.#least && (units > 0 || chunks === 1);
		if (!Number.isInteger(units) || !isRight || chunk >= chunks || (this.#chunks ?? chunks) !== chunks)
			return "malformed";
		this.#chunks = chunks;
		this.#awaited.delete(chunk);
		return undefined;
	}

	/**
	 * Marks a chunk as processed.
	 * @returns whether it was the last
	 */
	worked(): boolean {
		this.#worked++;
		return this.#worked === this.#chunks;
	}
}

/** Returns the number of chunks in a list. An empty list has one. */
export function chunksOf(list: TransferList, units: number): number {
	return Math.max(1, Math.ceil(units / TRANSFER_LISTS[list].chunkUnits));
}
