/**
 * Lets the streams of a full connection write in turn.
 *
 * libp2p marks all streams of a full connection as needing a drain, and wakes them in the order in which they were
 * opened. The first one with bytes marks the others again, and can starve them. So writers keep their bytes until the
 * connection has room, and the one that has waited longest goes first.
 */
import type { Stream } from "@libp2p/interface";

/** The stream fails if it gets no turn, and none of its waiting bytes leave, for this long. */
const STALL_MS = 30_000;

interface Writer {
	readonly ticket: number;
	attempt(): void;
}

let nextTicket = 0;
/** The writers whose streams have drained. Their order matters only within a connection, so one set serves all. */
const woken = new Set<Writer>();

/** The streams first send what they have buffered, in microtasks. */
function wake(writer: Writer): void {
	if (woken.size === 0) setImmediate(serveWoken);
	woken.add(writer);
}

function serveWoken(): void {
	const writers = [...woken].sort((one, other) => one.ticket - other.ticket);
	woken.clear();
	for (const writer of writers) writer.attempt();
}

export function isBlocked(stream: Stream): boolean {
	return stream.writableNeedsDrain || stream.writeBufferLength > 0;
}

/**
 * Waits until a blocked stream has room, and calls `write` before another stream can take it. Rejects if the stream
 * closes or stalls.
 *
 * `stream.onDrain()` is unusable: @libp2p/utils 7.4.6 resolves its promise once and never replaces it.
 */
export function inTurn(stream: Stream, write: () => unknown, signal?: AbortSignal): Promise<unknown> {
	const { promise, resolve, reject } = Promise.withResolvers<unknown>();
	let waitingBytes = stream.writeBufferLength;
	let isWaiting = true;
	const leave = (): void => {
		isWaiting = false;
		clearTimeout(stall);
		stream.removeEventListener("drain", onDrain);
		stream.removeEventListener("close", attempt);
		signal?.removeEventListener("abort", attempt);
	};
	const fail = (error: unknown): void => {
		leave();
		reject(error);
	};
	const attempt = (): void => {
		if (!isWaiting) return;
		try {
			signal?.throwIfAborted();
			if (stream.status !== "open") throw new Error("the stream closed while data was waiting to be sent");
			if (stream.writeBufferLength < waitingBytes) stall.refresh();
			waitingBytes = stream.writeBufferLength;
			if (isBlocked(stream)) return;
			leave();
			resolve(write());
		} catch (error) {
			fail(error);
		}
	};
	const writer = { ticket: nextTicket++, attempt };
	const onDrain = (): void => wake(writer);
	const stall = setTimeout(() => fail(new Error(`the peer accepted no data for ${STALL_MS} ms`)), STALL_MS);
	stream.addEventListener("drain", onDrain);
	stream.addEventListener("close", attempt);
	signal?.addEventListener("abort", attempt);
	// The stream may have drained just now, with its buffer still to be sent.
	onDrain();
	return promise;
}
