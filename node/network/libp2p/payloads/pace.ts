/**
 * How slow a payload may be. No rate holds for one payload, because the link at either end may carry those of all
 * members at once. So a transfer goes on while it gets its share of the slowest supported link.
 */
import type { NetworkLimits } from "../options.ts";

/** No protocol sends payloads to more members at once. */
const MOST_SHARERS = 64;
const CHECKS_PER_WAIT = 4;

function sharers(limits: NetworkLimits, members: number): number {
	return limits.payloadPermitsPerPeer * Math.min(MOST_SHARERS, Math.max(1, members - 1));
}

/** Returns the time that bytes may take on the slowest link. */
export function linkMs(limits: NetworkLimits, sizeBytes: number): number {
	return (1000 * sizeBytes) / limits.slowestBytesPerSecond;
}

/** Returns the time that one payload's bytes may take while all members share that link. */
export function sharedMs(limits: NetworkLimits, members: number, sizeBytes: number): number {
	return sharers(limits, members) * linkMs(limits, sizeBytes);
}

export function checkIntervalMs(limits: NetworkLimits): number {
	return limits.payloadWaitMs / CHECKS_PER_WAIT;
}

/** Gives up on an outgoing payload that has fallen `payloadWaitMs` behind its share, or has queued for too long. */
export class Patience {
	readonly #ended = new AbortController();
	/** Aborts with a `TimeoutError`. */
	readonly signal = this.#ended.signal;
	readonly #timer: NodeJS.Timeout;
	#isQueued = true;
	#reachedBytes = 0;
	/** The progress since the last check. */
	#movedBytes = 0;

	constructor(limits: NetworkLimits, members: number, sizeBytes: number) {
		const intervalMs = checkIntervalMs(limits);
		// The receiver may take every other member's largest payloads first.
		let queueLeftMs =
			limits.payloadWaitMs + sharedMs(limits, members, Math.max(sizeBytes, limits.maxBlobBytes));
		let lagMs = 0;
		this.#timer = setInterval(() => {
			if (this.#isQueued) queueLeftMs -= intervalMs;
			else lagMs += intervalMs;
			lagMs = Math.max(0, lagMs - sharedMs(limits, members, this.#movedBytes));
			this.#movedBytes = 0;
			if (lagMs > limits.payloadWaitMs || queueLeftMs < 0)
				this.#ended.abort(new DOMException("the payload is too slow", "TimeoutError"));
		}, intervalMs).unref();
	}

	/** Notes that the payload waits for its turn or its grant. */
	queue(): void {
		this.#isQueued = true;
	}

	/** Notes that the payload is under way, and how far. Bytes that are sent again do not count. */
	reach(offset: number): void {
		this.#isQueued = false;
		this.#movedBytes += Math.max(0, offset - this.#reachedBytes);
		this.#reachedBytes = Math.max(this.#reachedBytes, offset);
	}

	/** Counts earlier bytes that have left the link's buffers. After a link slows down, that can take minutes. */
	readonly drained = (sizeBytes: number): void => {
		this.#movedBytes += sizeBytes;
	};

	end(): void {
		clearInterval(this.#timer);
	}
}
