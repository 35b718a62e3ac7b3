/**
 * Schedules the reads of an alert source: one at a time, rarely on an idle node, and with bounded cost on a
 * busy one.
 */

/** The share of time that automatic reads may use. */
const TIME_SHARE = 0.02;
const LONGEST_REST_MS = 15_000;
const AFTER_ERROR_MS = 60_000;

export interface PollOptions {
	readonly busyMs: number;
	readonly idleMs: number;
	/** Changes whenever something happens in the node. */
	readonly activity: () => number;
	/** Resolves with the latest time for the next run, on the monotonic clock. */
	readonly read: () => Promise<number>;
	readonly onError: (error: unknown) => void;
}

export class Poll {
	readonly #options: PollOptions;
	#seen: number | undefined;
	#earliestMs: number;
	#latestMs = Infinity;
	#reading: Promise<void> | undefined;

	constructor(options: PollOptions) {
		this.#options = options;
		this.#earliestMs = performance.now() + options.busyMs;
	}

	/**
	 * Takes a reading if one is due. Never rejects.
	 * @param isAsked whether a caller is waiting for the current state
	 */
	async run(isAsked: boolean): Promise<void> {
		if (isAsked) await this.#reading;
		const nowMs = performance.now();
		const isStale = this.#seen !== this.#options.activity();
		if (nowMs >= this.#latestMs || (isStale && (isAsked || nowMs >= this.#earliestMs)))
			this.#reading ??= this.#read(nowMs);
		await this.#reading;
	}

	async settled(): Promise<void> {
		await this.#reading;
	}

	async #read(startMs: number): Promise<void> {
		const { busyMs, idleMs, activity, read, onError } = this.#options;
		this.#seen = activity();
		const wantedMs = await read().catch((error: unknown) => {
			onError(error);
			return startMs + AFTER_ERROR_MS;
		});
		const restMs = Math.min(LONGEST_REST_MS, (performance.now() - startMs) / TIME_SHARE);
		this.#earliestMs = startMs + Math.max(busyMs, restMs);
		this.#latestMs = Math.min(wantedMs, startMs + idleMs);
		this.#reading = undefined;
	}
}
