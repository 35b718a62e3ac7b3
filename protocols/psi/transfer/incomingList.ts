/** Receives one of the other party's lists. Chunks are requested in order and processed as they arrive. */
import { TRANSFER_LISTS, type TransferList } from "../../../src/techniques/psi/transfer/lists.ts";

/** Chunks that are on their way or being worked on at a time: more would wait in memory, fewer let a worker idle. */
const WINDOW = 4;

export class IncomingList {
	readonly #name: TransferList;
	readonly #least: number;
	readonly #most: number;
	/** Known from the first to come. */
	#chunks: number | undefined;
	#asked = 0;
	readonly #awaited = new Set<number>();
	#worked = 0;

	/** @param least units that it has, and at most; just as many where one number is given */
	constructor(name: TransferList, least: number, most = least) {
		this.#name = name;
		this.#least = least;
		this.#most = most;
	}

	/** Chunks to ask for now. */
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

	/** @returns why a chunk cannot be a part of it; undefined for one that is, and "known" for one that was not awaited */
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

	/** A chunk needs no more work. @returns true when it was the last */
	worked(): boolean {
		this.#worked++;
		return this.#worked === this.#chunks;
	}
}

/** Even an empty list has one. */
export function chunksOf(list: TransferList, units: number): number {
	return Math.max(1, Math.ceil(units / TRANSFER_LISTS[list].chunkUnits));
}
