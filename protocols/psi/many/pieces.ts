/** Receives a list in pieces, with a few requests outstanding at a time. */
import { joined } from "#crypto/encoding/byteParts.ts";

/** The number of pieces in flight. More would wait in memory, and fewer would leave a worker idle. */
export const WINDOW = 4;

export class Pieces {
	readonly #most: number;
	/** The number of pieces, known once the first arrives. */
	#count: number | undefined;
	#asked = 0;
	readonly #awaited = new Set<number>();
	/** The number of pieces that have arrived but are not ready to be inserted. */
	#pending = 0;
	readonly #content = new Map<number, Uint8Array>();

	/**
	 * @param most the maximum number of pieces
	 * @param count their actual number, if known
	 */
	constructor(most: number, count?: number) {
		this.#most = most;
		this.#count = count;
	}

	/** Returns the pieces to request next. */
	next(): number[] {
		const next: number[] = [];
		while (this.#asked < (this.#count ?? 1) && this.#awaited.size + this.#pending < WINDOW) {
			this.#awaited.add(this.#asked);
			next.push(this.#asked++);
		}
		return next;
	}

	get awaited(): readonly number[] {
		return [...this.#awaited];
	}

	/**
	 * Accepts a piece.
	 * @returns false if it was not awaited, or undefined if it cannot belong to the list
	 */
	take(piece: number, count: number): boolean | undefined {
		if (!this.#awaited.has(piece)) return false;
		if (count > this.#most || piece >= count || (this.#count ?? count) !== count) return undefined;
		this.#count = count;
		this.#awaited.delete(piece);
		this.#pending++;
		return true;
	}

	/** Stores a processed piece. */
	put(piece: number, content: Uint8Array): void {
		this.#pending--;
		this.#content.set(piece, content);
	}

	/** The whole list, once it is complete. */
	get whole(): Uint8Array | undefined {
		const count = this.#count;
		if (count === undefined || this.#content.size < count) return undefined;
		return joined(Array.from({ length: count }, (_, piece) => this.#content.get(piece) as Uint8Array));
	}
}
