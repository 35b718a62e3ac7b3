/**
 * The sender's side of reconciliation: batches the messages to one member by job, and repeats each batch's
 * statement until it is acknowledged.
 */
import { toHex } from "#crypto/encoding/cbor.ts";
import {
	type Answer,
	type Cursor,
	MAX_HASHES,
	MAX_STATEMENTS,
	messagesIn,
	NONCE_BYTES,
	type Statement,
} from "./messages.ts";

/** The messages of one job that one log entry covers. */
export interface Batch extends Omit<Statement, "leaf"> {
	readonly job: string;
	sizeBytes: number;
}

export class Sender {
	readonly #random: (length: number) => Uint8Array;
	readonly #session: string;
	readonly #open = new Map<string, Batch>();
	/** The most recent statements, which the receiver may not have yet. */
	#kept: Statement[] = [];
	#next = 0;

	constructor(random: (length: number) => Uint8Array) {
		this.#random = random;
		this.#session = toHex(random(NONCE_BYTES));
	}

	/** Records a message. Call this once for each message handed to the network, before any later answer. */
	sent(job: string, hash: string, sizeBytes: number, fate: "delivered" | "uncertain"): void {
		const batch = this.#open.getOrInsertComputed(job, () => ({
			job,
			sizeBytes: 0,
			salt: this.#random(NONCE_BYTES),
			delivered: [],
			uncertain: [],
		}));
		batch[fate].push(hash);
		batch.sizeBytes += sizeBytes;
	}

	/** Closes the open batches and returns them for logging. */
	close(): Batch[] {
		const batches = [...this.#open.values()];
		this.#open.clear();
		return batches;
	}

	/**
	 * Call once the batch's entry is durable. Statements that do not fit in one answer are dropped, and the
	 * receiver sees the gap.
	 */
	entered({ salt, delivered, uncertain }: Batch, leaf: Uint8Array): void {
		this.#kept.push({ leaf, salt, delivered, uncertain });
		this.#next += 1;
		let hashes = this.#kept.reduce((sum, statement) => sum + messagesIn(statement), 0);
		while (hashes > MAX_HASHES || this.#kept.length > MAX_STATEMENTS)
			hashes -= messagesIn(this.#kept.shift() as Statement);
	}

	/** Discards the statements before this cursor, which the receiver has acknowledged. */
	acknowledged(cursor: Cursor | undefined): void {
		if (cursor?.session !== this.#session) return;
		this.#kept = this.#kept.slice(Math.max(0, cursor.next - (this.#next - this.#kept.length)));
	}

	statements(): Pick<Answer, "cursor" | "statements"> {
		return { cursor: { session: this.#session, next: this.#next }, statements: [...this.#kept] };
	}
}
