/**
 * Tracks the chunks of both lists in one exchange: which were requested, which arrived and which are missing.
 */
import { POINT_BYTES } from "../../crypto/psi/x25519Points.ts";
import type { Commitment, InterruptedExchange, ListLength } from "./contract.ts";
import { CHUNK_KEYS, type MessageOf } from "./messages.ts";

/**
 * The number of chunks in flight or being blinded. More would wait in memory, and fewer would leave a worker
 * idle.
 */
export const WINDOW = 4;

export class Exchange {
	/** Fresh for each exchange, so blinded keys cannot be linked across exchanges. */
	readonly blind: Uint8Array;
	/** Whether the tags to be returned have been sorted. */
	isSorted = false;
	/** This party's commitment, if the protocol has one. */
	committed: { readonly key: Uint8Array; readonly root: Uint8Array } | undefined;
	#theirs: Commitment | undefined;
	readonly #maximumKeys: number;
	/** The chunk count of the other party's list, known once a chunk arrives. */
	#chunks: number | undefined;
	/** The number of keys in the other party's last chunk. Unknown until that chunk arrives. */
	#lastKeys: number | undefined;
	#asked = 0;
	/** Chunks that have been requested but have not arrived. */
	readonly #awaited = new Set<number>();
	#blinding = 0;
	/** The other party's chunks that have been blinded again, and this party's chunks that have come back. */
	readonly #others: Set<number>;
	readonly #own: Set<number>;

	constructor(
		{ blind, others, own, theirs }: Pick<InterruptedExchange, "blind" | "others" | "own" | "theirs">,
		maximumKeys: number,
	) {
		this.blind = blind;
		this.#others = new Set(others);
		this.#own = new Set(own);
		this.#theirs = theirs;
		this.#chunks = theirs?.chunks;
		this.#maximumKeys = maximumKeys;
	}

	get theirs(): Commitment | undefined {
		return this.#theirs;
	}

	/**
	 * Records the other party's commitment. Only the first counts.
	 * @param others the chunks of its list that are already stored
	 */
	trust(theirs: Commitment, others: readonly number[] = []): void {
		this.#theirs ??= theirs;
		this.#chunks ??= theirs.chunks;
		for (const chunk of others) this.#others.add(chunk);
	}

	/** Fixes the other party's list at the chunks received so far. */
	close(): void {
		this.#chunks = this.#others.size;
	}

	isTooLong(chunks: number): boolean {
		return (chunks - 1) * CHUNK_KEYS >= this.#maximumKeys;
	}

	/**
	 * Returns the chunks of the other party's keys to request next. The first chunk to arrive sets the chunk
	 * count, even if that chunk is already known.
	 */
	next(): number[] {
		const next: number[] = [];
		for (; this.#asked < (this.#chunks ?? 1) && this.#awaited.size + this.#blinding < WINDOW; this.#asked++) {
			if (this.#chunks !== undefined && this.#others.has(this.#asked)) continue;
			this.#awaited.add(this.#asked);
			next.push(this.#asked);
		}
		return next;
	}

	get awaited(): readonly number[] {
		return [...this.#awaited];
	}

	/**
	 * Accepts a chunk of the other party's blinded keys.
	 * @returns undefined if it is valid, "known" if it is not needed, or the reason for refusing it
	 */
	take({ chunk, chunks, content }: MessageOf<"part">): "known" | "malformed" | "too_many" | undefined {
		if (!this.#awaited.has(chunk)) return "known";
		if (this.isTooLong(chunks)) return "too_many";
		const isLast = chunk === chunks - 1;
		const isWhole = isLast
			? content.length > 0 && content.length % POINT_BYTES === 0
			: content.length === CHUNK_KEYS * POINT_BYTES;
		if (!isWhole || chunk >= chunks || (this.#chunks ?? chunks) !== chunks) return "malformed";
		const keys = content.length / POINT_BYTES;
		if (keys > CHUNK_KEYS) return "malformed";
		if (chunk * CHUNK_KEYS + keys > this.#maximumKeys) return "too_many";
		if (isLast) this.#lastKeys = keys;
		this.#chunks = chunks;
		this.#awaited.delete(chunk);
		// A chunk that was blinded before a crash is not blinded again, because it could hold different keys.
		if (this.#others.has(chunk)) return "known";
		this.#blinding++;
		return undefined;
	}

	blindedAgain(chunk: number): void {
		this.#blinding--;
		this.#others.add(chunk);
	}

	/** Whether one chunk, or all chunks, of the other party's keys have been blinded. */
	hasOthers(chunk?: number): boolean {
		return chunk === undefined ? this.#others.size === this.#chunks : this.#others.has(chunk);
	}

	/** The chunk count of the other party's list. */
	get chunks(): number {
		return this.#chunks ?? 0;
	}

	/** Bounds on the length of the other party's list, once a chunk has arrived. */
	get length(): ListLength {
		const beforeLast = (this.chunks - 1) * CHUNK_KEYS;
		const maximumKeys = Math.min(beforeLast + (this.#lastKeys ?? CHUNK_KEYS), this.#maximumKeys);
		return { keys: beforeLast + (this.#lastKeys ?? 1), maximumKeys };
	}

	/**
	 * Whether a returned chunk has the right size for this party's list.
	 * @param keys the list's length
	 * @param bytes per key
	 */
	isOwn({ chunk, content }: MessageOf<"part">, keys: number, bytes: number): boolean {
		const inChunk = Math.min(CHUNK_KEYS, keys - chunk * CHUNK_KEYS);
		return inChunk > 0 && content.length === inChunk * bytes;
	}

	hasOwn(chunk: number): boolean {
		return this.#own.has(chunk);
	}

	kept(chunk: number): void {
		this.#own.add(chunk);
	}

	/** Returns the next few of this party's chunks that have not come back. */
	missing(keys: number, from = 0): number[] {
		const missing: number[] = [];
		for (let chunk = from; chunk < chunksOf(keys) && missing.length < WINDOW; chunk++)
			if (!this.#own.has(chunk)) missing.push(chunk);
		return missing;
	}

	/** Both lists are there. */
	isWhole(keys: number): boolean {
		return this.#own.size === chunksOf(keys) && this.hasOthers();
	}
}

export function chunksOf(keys: number): number {
	return Math.ceil(keys / CHUNK_KEYS);
}
