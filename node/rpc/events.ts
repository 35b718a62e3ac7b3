/**
 * The node's event stream: a bounded ring buffer that readers follow by event ID.
 *
 * A reader is only a position in the ring, so a slow reader uses no memory. If the ring overtakes a reader,
 * the reader receives `stream.gap` and continues from the oldest remaining event. IDs are consecutive and
 * start from the node's start time, so they keep increasing across restarts and an ID from an earlier run is
 * recognized as too old.
 */
import { addAbortListener } from "node:events";
import type { NewEvent, NodeEvent } from "../api/call.ts";
import type { Clock } from "../api/clock.ts";
import { GAP_EVENT } from "../api/eventTypes.ts";

/** A round produces about ten events, so this holds hundreds of rounds in a few MB. */
const DEFAULT_CAPACITY = 4096;
/** IDs per millisecond of start time. They stay exact in a double until the year 2255. */
const IDS_PER_MS = 1000;

export class EventHub {
	readonly #clock: Clock;
	readonly #capacity: number;
	readonly #ring: NodeEvent[] = [];
	#newest: number;
	/** The wake-up callbacks of waiting readers. */
	readonly #readers = new Set<() => void>();

	constructor(options: { clock: Clock; capacity?: number }) {
		this.#clock = options.clock;
		this.#capacity = options.capacity ?? DEFAULT_CAPACITY;
		this.#newest = options.clock.nowMs() * IDS_PER_MS;
	}

	/** The ID of the latest event. Before the first event, it is that event's ID minus one. */
	get newest(): number {
		return this.#newest;
	}

	/** Adds an event and wakes the readers. `type` is dotted, e.g. `job.round`; `data` must be JSON. */
	publish(event: NewEvent): NodeEvent {
		this.#newest += 1;
		const full: NodeEvent = { id: this.#newest, at: new Date(this.#clock.nowMs()).toISOString(), ...event };
		this.#ring.push(full);
		if (this.#ring.length > this.#capacity) this.#ring.shift();
		for (const wake of this.#readers) wake();
		return full;
	}

	/**
	 * Yields the events after `filter.after` (default: only new ones), and follows the stream until `signal`
	 * aborts.
	 * @param filter.job yields only this job's events, and `stream.gap`
	 */
	async *follow(
		signal: AbortSignal,
		filter: { after?: number | undefined; job?: string | undefined } = {},
	): AsyncGenerator<NodeEvent, void, void> {
		let position = filter.after ?? this.#newest;
		// Racing each wait against one abort promise would leak a reaction per wait.
		let waiting: PromiseWithResolvers<void> | undefined;
		const wake = () => {
			this.#readers.delete(wake);
			waiting?.resolve();
		};
		using _listening = addAbortListener(signal, wake);
		while (!signal.aborted) {
			const oldest = this.#newest - this.#ring.length + 1;
			// The position is too old, or comes from an earlier run whose clock was ahead.
			if (position < oldest - 1 || position > this.#newest) {
				yield this.#gap(position, oldest);
				position = oldest - 1;
				continue;
			}
			const next = this.#ring[position + 1 - oldest];
			if (next === undefined) {
				waiting = Promise.withResolvers();
				this.#readers.add(wake);
				await waiting.promise;
				continue;
			}
			position = next.id;
			if (filter.job === undefined || next.job === filter.job) yield next;
		}
	}

	#gap(requested: number, oldest: number): NodeEvent {
		return {
			id: oldest - 1,
			at: new Date(this.#clock.nowMs()).toISOString(),
			type: GAP_EVENT,
			data: { requested, oldest },
		};
	}
}
