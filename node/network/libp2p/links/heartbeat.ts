/** One timer for all links, so that the node wakes once per interval regardless of the number of members. */
export class Heartbeat {
	readonly #intervalMs: number;
	readonly #beats = new Set<() => void>();
	#timer: NodeJS.Timeout | undefined;

	constructor(intervalMs: number) {
		this.#intervalMs = intervalMs;
	}

	/** @returns a function that stops the calls */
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
