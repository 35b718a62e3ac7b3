/** The event stream as Server-Sent Events (WHATWG HTML, section 9.2). */
import { once } from "node:events";
import type { Writable } from "node:stream";
import type { NodeEvent } from "../../api/call.ts";

/** Keeps idle connections open and finds dead ones. */
const KEEP_ALIVE_MS = 15_000;

export const EVENT_STREAM_HEADERS = {
	"content-type": "text/event-stream",
	"cache-control": "no-store",
	"x-accel-buffering": "no",
};

interface EventSource {
	/** Yields events until the signal aborts. */
	readonly follow: (signal: AbortSignal) => AsyncIterable<NodeEvent>;
	/**
	 * Checked before each event and keep-alive. False ends the stream, for example after the token is revoked.
	 */
	readonly mayContinue: () => boolean;
	/** Aborts when the client disconnects or the server stops. */
	readonly signal: AbortSignal;
}

/** Writes events with backpressure, and resolves when the stream ends. */
export async function writeEvents(stream: Writable, source: EventSource): Promise<void> {
	const ended = new AbortController();
	const signal = AbortSignal.any([ended.signal, source.signal]);
	const keepAlive = setInterval(() => {
		if (!source.mayContinue()) ended.abort();
		else if (!stream.writableNeedDrain) stream.write(": keep-alive\n\n");
	}, KEEP_ALIVE_MS);
	try {
		const events = source.follow(signal);
		// Flushes the headers and sets the client's reconnection delay.
		stream.write("retry: 1000\n\n");
		for await (const event of events) {
			if (!source.mayContinue()) return;
			if (!stream.write(encodeEvent(event))) await once(stream, "drain", { signal });
		}
	} catch (error) {
		if (!signal.aborted) throw error;
	} finally {
		clearInterval(keepAlive);
		ended.abort();
	}
}

/** Encodes one event. JSON contains no raw line breaks, so `data` is a single line. */
function encodeEvent(event: NodeEvent): string {
	return `id: ${event.id}\nevent: ${event.type}\ndata: ${JSON.stringify(event)}\n\n`;
}
