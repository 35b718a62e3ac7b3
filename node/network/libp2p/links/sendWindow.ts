/**
 * Limits the payload bytes that are under way on a link.
 *
 * Sockets, proxies and relays buffer megabytes, and nothing overtakes what they hold. So the receiver states when each
 * part arrived, and the sender keeps only as much under way as queues for about `queueMs`. The delay is measured one way:
 * a round trip would count the opposite direction's queue, and whichever side began first would starve the other.
 */
import type { NetworkLimits } from "../options.ts";
import { PART_BYTES } from "../wire/frames.ts";

/** The smallest part. The size of every part is a multiple of it, except at the ends. */
export const PART_STEP_BYTES = 16 * 1024;
const LEAST_BYTES = 2 * PART_STEP_BYTES;
/** Above the multiplexer's own window. */
const MOST_BYTES = 16 * 2 ** 20;
const PARTS_PER_WINDOW = 4;

/** Takes a part out of the window. @param arrivedMs by the receiver's clock; absent if no receipt will come */
export type Confirm = (arrivedMs?: number) => void;

interface Deps {
	readonly limits: Pick<NetworkLimits, "queueMs" | "firstWindowBytes">;
	readonly members: () => number;
	readonly nowMs: () => number;
}

export class SendWindow {
	unconfirmedBytes = 0;
	readonly #deps: Deps;
	readonly #waiting = new Set<() => void>();
	#sizeBytes: number;
	#arrivedBytes = 0;
	/** When the last receipt came. Undefined once a pause has shrunk the window. */
	#measuredMs: number | undefined;
	#leastRoundTripMs = Number.POSITIVE_INFINITY;
	/** The difference between the clocks, plus the delay of an empty link. */
	#baseMs = Number.POSITIVE_INFINITY;

	constructor(deps: Deps) {
		this.#deps = deps;
		this.#sizeBytes = deps.limits.firstWindowBytes;
	}

	/** After a pause, this link may have to share the node's with those to all other members. */
	size(): number {
		const { limits, members, nowMs } = this.#deps;
		const pauseMs = this.#measuredMs === undefined ? 0 : nowMs() - this.#measuredMs;
		if (this.unconfirmedBytes === 0 && pauseMs > 2 * limits.queueMs) {
			this.#sizeBytes = Math.max(limits.firstWindowBytes, this.#sizeBytes / Math.max(1, members() - 1));
			this.#measuredMs = undefined;
		}
		return this.#sizeBytes;
	}

	/**
	 * Waits for room, and returns the size of the next part. Rejects with the signal's reason.
	 * @param onArrived told of the bytes that arrive meanwhile, whichever payload they belong to
	 */
	async room(signal: AbortSignal, onArrived?: (sizeBytes: number) => void): Promise<number> {
		while (this.unconfirmedBytes >= this.size()) {
			signal.throwIfAborted();
			const { promise, resolve } = Promise.withResolvers<void>();
			const wake = (): void => resolve();
			const before = this.#arrivedBytes;
			this.#waiting.add(wake);
			signal.addEventListener("abort", wake);
			await promise;
			this.#waiting.delete(wake);
			signal.removeEventListener("abort", wake);
			onArrived?.(this.#arrivedBytes - before);
		}
		const steps = Math.floor(this.#sizeBytes / PARTS_PER_WINDOW / PART_STEP_BYTES);
		return Math.min(PART_BYTES, Math.max(1, steps) * PART_STEP_BYTES);
	}

	/** Counts a part that is about to be written. The result must be called exactly once. */
	add(sizeBytes: number): Confirm {
		const sentMs = this.#deps.nowMs();
		this.unconfirmedBytes += sizeBytes;
		const underWayBytes = this.unconfirmedBytes;
		return (arrivedMs) => {
			this.unconfirmedBytes -= sizeBytes;
			if (arrivedMs !== undefined) {
				this.#arrivedBytes += sizeBytes;
				this.#resize(underWayBytes, sentMs, arrivedMs);
			}
			for (const wake of this.#waiting) wake();
		};
	}

	#resize(underWayBytes: number, sentMs: number, arrivedMs: number): void {
		const { limits, nowMs } = this.#deps;
		this.#measuredMs = nowMs();
		const roundTripMs = Math.max(1, this.#measuredMs - sentMs);
		this.#leastRoundTripMs = Math.min(this.#leastRoundTripMs, roundTripMs);

		// A part queued no longer than its round trip grew, which corrects for clocks that drift or wrap around.
		const oneWayMs = arrivedMs - sentMs;
		const addedMs = Math.max(0, Math.min(oneWayMs - this.#baseMs, roundTripMs - this.#leastRoundTripMs));
		// A delay that outlasts the smallest window is other traffic's, and yielding further would not shorten it.
		const isSmallest = this.#sizeBytes === LEAST_BYTES && underWayBytes <= LEAST_BYTES + PART_STEP_BYTES;
		const queuedMs = isSmallest ? 0 : addedMs;
		this.#baseMs = oneWayMs - queuedMs;

		// What was under way took a round trip. A short queue proves only that at least this much fits.
		const fitBytes = (underWayBytes * (roundTripMs - queuedMs + limits.queueMs)) / roundTripMs;
		const sizeBytes = queuedMs > limits.queueMs ? fitBytes : Math.max(this.#sizeBytes, fitBytes);
		this.#sizeBytes = Math.min(MOST_BYTES, Math.max(LEAST_BYTES, sizeBytes));
	}
}
