/** Waiting with deadlines, so that the testnet never hangs. */
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { AlthingError } from "../crypto/error.ts";

const PROBE_INTERVAL_MS = 100;

export interface Deadline {
	/** The awaited event, phrased to complete "Waited 30 s for ...". */
	readonly what: string;
	readonly timeoutMs: number;
	readonly signal: AbortSignal;
}

/**
 * Polls `probe` until it returns a value other than undefined.
 * @param hint describes the last known state, for the timeout's message
 * @throws AlthingError `testnet.timeout`, the probe's errors, or the signal's reason
 */
export async function until<T>(
	probe: () => Promise<T | undefined>,
	{ what, timeoutMs, signal }: Deadline,
	hint: () => string = () => "",
): Promise<T> {
	const end = performance.now() + timeoutMs;
	for (;;) {
		signal.throwIfAborted();
		const answer = await probe();
		if (answer !== undefined) return answer;
		if (performance.now() > end) throw late(what, timeoutMs, hint());
		await sleep(PROBE_INTERVAL_MS, undefined, { signal }).catch(() => signal.throwIfAborted());
	}
}

/**
 * Awaits a promise with a deadline.
 * @throws AlthingError `testnet.timeout`, or the signal's reason
 */
export async function within<T>(promise: Promise<T>, { what, timeoutMs, signal }: Deadline): Promise<T> {
	const ended = new AbortController();
	const timer = sleep(timeoutMs, undefined, { signal: AbortSignal.any([signal, ended.signal]) }).then(
		() => {
			throw late(what, timeoutMs, "");
		},
		() => {
			signal.throwIfAborted();
			throw late(what, timeoutMs, "");
		},
	);
	// The timer also rejects after the promise has won the race, when nothing awaits it.
	timer.catch(() => undefined);
	try {
		return await Promise.race([promise, timer]);
	} finally {
		ended.abort();
	}
}

/**
 * Awaits a promise without a deadline, for work whose duration the user's code decides.
 * @throws the signal's reason
 */
export async function untilAborted(promise: Promise<unknown>, signal: AbortSignal): Promise<void> {
	if (!signal.aborted) await Promise.race([promise, once(signal, "abort")]);
	signal.throwIfAborted();
}

function late(what: string, timeoutMs: number, hint: string): AlthingError {
	return new AlthingError(
		"testnet.timeout",
		`Waited ${timeoutMs / 1000} s for ${what}${hint === "" ? "" : `; ${hint}`}.`,
		{ timeoutMs },
	);
}
