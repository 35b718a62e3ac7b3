/** One timer for all links: a node wakes once in a beat, however many members it has, and their pings leave together. */
export class Heartbeat {
	readonly #intervalMs: number;
	readonly #beats = new Set<() => void>();
	#timer: NodeJS.Timeout | undefined;

	constructor(intervalMs: number) {
		this.#intervalMs = intervalMs;
	}

	/** @returns ends the calls */
	add(beat: () => void): () => void {
		this.#beats.add(beat);
		this.#timer ??= setInterval(() => {
			for (const each of this.#beats) each();
		}, this.#intervalMs).unref();
		return () => {
			this.#beats.delete(beat);
			if (this.#beats.size > 0) return;
			clearInterval(this.#timer);
			this.#timer = undefined;
		};
	}
}
