/**
 * The process's processor time, as a round reports it to every role. Padding hides how long the work on a cohort takes,
 * but waiting costs no processor time, and a round of any other job could measure that. So while such work is under way,
 * this clock advances with the wall clock instead.
 */

export interface TimeSources {
	processorMs(): number;
	elapsedMs(): number;
}

export class ProcessorClock {
	readonly #sources: TimeSources;
	#hiddenTasks = 0;
	#countedMs = 0;
	#lastMs: number;

	constructor(sources: TimeSources) {
		this.#sources = sources;
		this.#lastMs = this.#sourceMs();
	}

	/** Only differences between readings have a meaning. */
	get nowMs(): number {
		return this.#countedMs + this.#sourceMs() - this.#lastMs;
	}

	/** Runs padded work, which counts as one busy processor for its whole duration. */
	async hide<Result>(work: () => Promise<Result>): Promise<Result> {
		this.#countHidden(1);
		try {
			return await work();
		} finally {
			this.#countHidden(-1);
		}
	}

	#countHidden(change: number): void {
		this.#countedMs = this.nowMs;
		this.#hiddenTasks += change;
		this.#lastMs = this.#sourceMs();
	}

	#sourceMs(): number {
		return this.#hiddenTasks > 0 ? this.#sources.elapsedMs() : this.#sources.processorMs();
	}
}

export const processorClock = new ProcessorClock({
	processorMs() {
		const { user, system } = process.cpuUsage();
		return (user + system) / 1000;
	},
	elapsedMs: () => performance.now(),
});
