/**
 * The interface of every peer-to-peer protocol: a sans-IO state machine.
 *
 * A machine responds to four kinds of input with {@link Effects}. It has no socket, clock or global
 * randomness, so the same code runs over libp2p, in `testnet/simulate` and in unit tests.
 *
 * The driver guarantees that:
 * - the effects of a step run in the order persist, send, setTimer, work;
 * - a `persist` record is durable before any `send` of the same step, so a crash may repeat a message but
 *   never contradict one;
 * - `receive` only gets messages that passed the size check and the protocol's schema, and `from` is the
 *   authenticated peer id of the link.
 */
import type { ByteParts } from "../crypto/encoding/byteParts.ts";
import type { PeerId } from "../crypto/primitives/identity.ts";

export type { PeerId };

/** A message to one peer. A `blob` is a large byte string that travels as a payload. */
export interface Outgoing<Message> {
	readonly to: PeerId;
	readonly message: Message;
	/**
	 * Sent in chunks alongside the message, and delivered with it once complete and verified against its hash.
	 */
	readonly blob?: Uint8Array | undefined;
}

/** Requests a callback through `expired(id)`. Setting the same id again replaces the timer. */
export interface Timer {
	readonly id: string;
	/** Milliseconds from now; `null` cancels the timer. */
	readonly afterMs: number | null;
}

/**
 * A computation of more than about 5 ms, for the worker pool. Its result arrives through `completed(id,
 * result)`.
 */
export interface Work<Task> {
	readonly id: string;
	readonly task: Task;
}

/** Misbehavior attributed to a peer. If `proof` is true, third parties can verify `evidence`. */
export interface Fault {
	readonly peer: PeerId;
	/** Dotted code, e.g. `aggregation.equivocation`. */
	readonly code: string;
	readonly message: string;
	/** True if two signed messages of the peer contradict each other, which any third party can verify. */
	readonly proof: boolean;
	readonly evidence?: readonly Uint8Array[] | undefined;
	/** Set if the only fault is an `UnreadMessage` (wire.ts). */
	readonly isUnread?: true | undefined;
}

/** The actions that one step requests from the driver. */
export interface Effects<Message, Task, Output, WriteAhead = Uint8Array> {
	readonly send?: readonly Outgoing<Message>[] | undefined;
	readonly setTimer?: readonly Timer[] | undefined;
	readonly work?: readonly Work<Task>[] | undefined;
	/** Write-ahead records that must be durable before this step's messages are sent. */
	readonly persist?: readonly WriteAhead[] | undefined;
	readonly faults?: readonly Fault[] | undefined;
	/** Progress and results, in order. */
	readonly output?: readonly Output[] | undefined;
}

/** A protocol's state machine. `nowMs` is the driver's monotonic clock in milliseconds. */
export interface Machine<Message, Task, Result, Output, WriteAhead = Uint8Array> {
	start(nowMs: number): Effects<Message, Task, Output, WriteAhead>;
	receive(
		from: PeerId,
		message: Message,
		nowMs: number,
		blob?: Uint8Array,
	): Effects<Message, Task, Output, WriteAhead>;
	expired(timerId: string, nowMs: number): Effects<Message, Task, Output, WriteAhead>;
	completed(
		workId: string,
		result: Result | Error,
		nowMs: number,
	): Effects<Message, Task, Output, WriteAhead>;
}

/** A write-ahead record. `blob` must be stored under its hash before the record is written. */
export interface PersistedStep<Blob extends ByteParts = Uint8Array> {
	readonly record: Uint8Array;
	readonly blob?: Blob | undefined;
	/** Whether the blob's memory may be released once it is stored. */
	readonly isBlobSpent?: boolean | undefined;
}

/** Bytes from the system CSPRNG in the daemon; from a named seeded generator in tests and simulations. */
export type RandomBytes = (length: number) => Uint8Array;
