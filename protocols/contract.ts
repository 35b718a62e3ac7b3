/**
 * The interface of every peer-to-peer protocol: a state machine that performs no I/O ("sans-IO"). Both the
 * agreement on a job and the job's rounds are such machines.
 *
 * A machine has four kinds of input: its start, a peer's message, an expired timer and a completed task.
 * Handling one input is a *step*, and each step returns the {@link Effects} that it wants performed. The
 * machine has no socket, clock or global source of randomness, so the same code runs over libp2p, in
 * `testnet/simulate` and in unit tests.
 *
 * A *driver* performs the effects (node/machineDriver.ts). It stores the machine's *write-ahead records*,
 * such as its votes, in the node's *journal*, an append-only log on disk from which the machine is rebuilt
 * after a restart. A machine can rely on the following:
 *
 * - The effects of a step run in the order `persist`, `send`, `setTimer`, `work`. The one exception is a task
 *   that neither sends nor stores anything, which the driver may be told to start early.
 * - A `persist` record is durable before any `send` of the same or a later step. A crash can therefore make a
 *   node repeat a message, but never contradict one.
 * - `receive` gets only messages that have passed the size check and the protocol's schema, and `from` is the
 *   authenticated peer id of the connection.
 *
 * Delivery is not guaranteed, so a machine must retransmit the messages that it depends on.
 */
import type { ByteParts } from "../crypto/encoding/byteParts.ts";
import type { PeerId } from "../crypto/primitives/identity.ts";

export type { PeerId };

/** A message to one peer. */
export interface Outgoing<Message> {
	readonly to: PeerId;
	readonly message: Message;
	/**
	 * A large byte string, also called a *payload*. It travels in chunks alongside the message, and is
	 * delivered with the message once it is complete and matches its hash.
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
 * A computation that would block the event loop for more than about 5 ms, and so runs in the worker pool. Its
 * result arrives through `completed(id, result)`.
 */
export interface Work<Task> {
	readonly id: string;
	readonly task: Task;
}

/** Misbehavior that this node attributes to a peer. */
export interface Fault {
	readonly peer: PeerId;
	/** A dotted code, such as `aggregation.equivocation`. */
	readonly code: string;
	readonly message: string;
	/**
	 * Whether any third party can verify the fault from `evidence`, for example because it holds two signed
	 * statements of the peer that contradict each other. Otherwise the fault is only this node's observation.
	 */
	readonly proof: boolean;
	readonly evidence?: readonly Uint8Array[] | undefined;
}

/** The actions that one step requests from the driver. */
export interface Effects<Message, Task, Output, WriteAhead = Uint8Array> {
	readonly send?: readonly Outgoing<Message>[] | undefined;
	readonly setTimer?: readonly Timer[] | undefined;
	readonly work?: readonly Work<Task>[] | undefined;
	/** Write-ahead records that must be durable before this step's messages are sent. */
	readonly persist?: readonly WriteAhead[] | undefined;
	readonly faults?: readonly Fault[] | undefined;
	/** Progress reports and results for the node, in order. */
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

/**
 * A write-ahead record, optionally with a large value that it refers to. The `blob` must be stored under its
 * hash before the record is written, so that a crash cannot leave a record without its blob.
 */
export interface PersistedStep<Blob extends ByteParts = Uint8Array> {
	readonly record: Uint8Array;
	readonly blob?: Blob | undefined;
	/** Whether the blob's memory may be released once it is stored. */
	readonly isBlobSpent?: boolean | undefined;
}

/**
 * A machine's source of randomness. The daemon passes the system's CSPRNG, and tests and simulations pass a
 * seeded generator.
 */
export type RandomBytes = (length: number) => Uint8Array;
