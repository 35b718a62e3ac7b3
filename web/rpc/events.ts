/**
 * The page's single event stream. It never resumes by event id: after any interruption all queries are
 * refetched, which is correct however many events were missed.
 */
import { signal } from "@preact/signals";
import { GAP_EVENT } from "../../node/api/eventTypes.ts";
import { sseEvents } from "../../node/rpc/eventStreamReader.ts";
import { send } from "./call.ts";
import type { NodeEvent } from "./types.ts";

/** The node sends a keep-alive every 15 s. */
const SILENCE_MS = 40_000;
const WATCH_MS = 2_000;
const FIRST_RETRY_MS = 500;
const LONGEST_RETRY_MS = 10_000;

/** Receives a node event, or `stale` when anything may have changed. */
type Listener = (event: NodeEvent | "stale") => void;
const listeners = new Set<Listener>();

export const connection = signal<"connecting" | "live" | "lost">("connecting");

/** @returns a function that unsubscribes */
export function subscribe(listener: Listener): () => void {
	listeners.add(listener);
	return () => void listeners.delete(listener);
}

function publish(event: NodeEvent | "stale"): void {
	for (const listener of listeners) listener(event);
}

/** Refetches every query on the page. */
export function refetchAll(): void {
	publish("stale");
}

/**
 * Follows the node's events while the tab is visible. Browsers allow six connections per host, so the streams
 * of a few background tabs would block every call.
 * @returns a function that stops following
 */
export function followWhileVisible(): () => void {
	let following = new AbortController();
	const restart = () => {
		following.abort();
		following = new AbortController();
		if (!document.hidden) void followEvents(following.signal);
	};
	const listening = new AbortController();
	document.addEventListener("visibilitychange", restart, { signal: listening.signal });
	addEventListener("online", restart, { signal: listening.signal });
	restart();
	return () => {
		listening.abort();
		following.abort();
	};
}

/** Follows the node's events until `stop` aborts, and reconnects whenever the stream ends. */
async function followEvents(stop: AbortSignal): Promise<void> {
	let retryMs = FIRST_RETRY_MS;
	while (!stop.aborted) {
		// Reconnect however the stream ended.
		await readStream(stop).catch(() => undefined);
		if (stop.aborted) return;
		retryMs = connection.peek() === "live" ? FIRST_RETRY_MS : Math.min(2 * retryMs, LONGEST_RETRY_MS);
		connection.value = "lost";
		await new Promise((resolve) => setTimeout(resolve, retryMs));
	}
}

async function readStream(stop: AbortSignal): Promise<void> {
	const silent = new AbortController();
	let heardAtMs = Date.now();
	// Use the wall clock: timers pause while a laptop sleeps, and its connections drop silently.
	const watch = setInterval(() => Date.now() - heardAtMs > SILENCE_MS && silent.abort(), WATCH_MS);
	async function* chunksOf(reader: ReadableStreamDefaultReader<Uint8Array>) {
		for (let next = await reader.read(); !next.done; next = await reader.read()) {
			heardAtMs = Date.now();
			yield next.value;
		}
	}
	try {
		// EventSource is not used because it cannot send an Authorization header.
		const { body } = await send("/events", { signal: AbortSignal.any([stop, silent.signal]) });
		refetchAll();
		connection.value = "live";
		for await (const event of sseEvents(chunksOf(body!.getReader())))
			publish(event.type === GAP_EVENT ? "stale" : event);
	} finally {
		clearInterval(watch);
		silent.abort();
	}
}
