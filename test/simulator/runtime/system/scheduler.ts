/** The simulated time of one scenario, and the loop that runs its events one at a time. */
import { EventQueue } from "#testnet/simulate/eventQueue.ts";

const realImmediate = setImmediate;
const realTimeout = setTimeout;
/** Node.js drains all promise callbacks between two immediates, so one turn of its loop can run many events. */
const EVENTS_PER_TURN = 64;
/** An event that reads the clock this often is waiting for it to move. */
const READS_BEFORE_DRIFT = 10_000;
/** An event that is due within this time belongs to work in progress, which a leap must not interrupt. */
const SOON_MS = 60_000;

let nativeWork = 0;
let onNativeIdle = () => {};

/** Keeps the simulated time still until work on a native thread has finished. */
export function awaitNative<Result>(work: Promise<Result>): Promise<Result> {
	nativeWork++;
	return work.finally(() => {
		if (--nativeWork === 0) onNativeIdle();
	});
}

function hasNativeRequests(): boolean {
	return (process as unknown as { _getActiveRequests(): unknown[] })._getActiveRequests().length > 0;
}

export interface Limits {
	readonly maximumMs: number;
	readonly maximumEvents: number;
}

export class Scheduler {
	/** The number of events that have run. */
	events = 0;
	readonly #queue = new EventQueue();
	#nowMs = 0;
	#reads = 0;

	/** Milliseconds since the scenario began. */
	get nowMs(): number {
		return this.#nowMs;
	}

	/** Like {@link nowMs}, but advances for code that spins until the clock has moved. */
	readClock(): number {
		if (++this.#reads > READS_BEFORE_DRIFT) this.#nowMs += 0.01;
		return this.#nowMs;
	}

	/** Returns a function that cancels the event. */
	after(delayMs: number, callback: () => void): () => void {
		let pending: (() => void) | undefined = callback;
		this.#queue.push(this.#nowMs + delayMs, () => {
			if (pending === undefined) return;
			this.events++;
			this.#reads = 0;
			pending();
		});
		return () => {
			pending = undefined;
		};
	}

	/**
	 * Moves the clock ahead at no cost. Events that were due soon keep their distance. Later ones that the leap passes are
	 * due at its end, so an interval fires once, however many of its periods have passed.
	 */
	leap(durationMs: number): void {
		const events = [];
		for (let event = this.#queue.pop(); event !== undefined; event = this.#queue.pop()) events.push(event);

		const soonMs = this.#nowMs + SOON_MS;
		this.#nowMs += durationMs;
		for (const { atMs, run } of events)
			this.#queue.push(atMs <= soonMs ? atMs + durationMs : Math.max(atMs, this.#nowMs), run);
	}

	/**
	 * Runs events until `isDone`. Every promise callback that an event causes runs before the next event.
	 * @throws if a limit is exceeded, or if nothing is left that could end the wait
	 */
	async runUntil(isDone: () => boolean, limits: Limits): Promise<void> {
		while (!isDone()) {
			await this.#runTurn(isDone);
			if (isDone()) return;
			if (nativeWork > 0)
				await new Promise<void>((resolve) => {
					onNativeIdle = resolve;
				});
			else if (hasNativeRequests()) await new Promise((resolve) => realTimeout(resolve, 1));
			else if (this.#queue.peek() === undefined) throw new Error("The scenario waits, but no event is left.");
			if (this.#nowMs > limits.maximumMs) throw new Error(`The scenario exceeded ${limits.maximumMs} ms.`);
			if (this.events > limits.maximumEvents)
				throw new Error(`The scenario exceeded ${limits.maximumEvents} events, after ${this.#nowMs} ms.`);
		}
	}

	#runTurn(isDone: () => boolean): Promise<void> {
		const step = () => {
			if (!isDone() && nativeWork === 0 && !hasNativeRequests()) this.#runEvent();
		};
		for (let count = 0; count < EVENTS_PER_TURN; count++) realImmediate(step);
		return new Promise((resolve) => realImmediate(resolve));
	}

	#runEvent(): void {
		for (const before = this.events; this.events === before;) {
			const event = this.#queue.pop();
			if (event === undefined) return;
			this.#nowMs = Math.max(this.#nowMs, event.atMs);
			event.run();
		}
	}
}
