/**
 * Schedules started jobs onto a fixed number of slots, first come, first served. Queued jobs start
 * automatically.
 *
 * Members can have different numbers of slots and can queue the same jobs in different orders. To avoid a
 * deadlock, a job that has made no progress for a while keeps running but lends its slot to the next job.
 */
export class JobSlots {
	readonly #slots: number;
	readonly #patienceMs: number;
	/** In order of arrival. */
	readonly #queue = new Set<string>();
	/** The running jobs, each with the time of its last progress. */
	readonly #training = new Map<string, number>();

	/**
	 * @param slots the number of concurrent jobs, at least 1
	 * @param patienceMs how long a job may keep others waiting without certifying a round
	 */
	constructor(slots: number, patienceMs: number) {
		this.#slots = slots;
		this.#patienceMs = patienceMs;
	}

	/** Jobs that wait for a slot, in the order in which they will get one. */
	get queue(): readonly string[] {
		return [...this.#queue];
	}

	/**
	 * Requests a slot.
	 * @returns whether the job may run now; otherwise {@link next} returns it later
	 */
	enter(job: string, nowMs: number): boolean {
		if (this.#training.has(job)) return true;
		this.#queue.add(job);
		return this.next(nowMs, job).includes(job);
	}

	/** Whether the job has a slot. */
	holds(job: string): boolean {
		return this.#training.has(job);
	}

	/** Records that one of the job's rounds was certified. */
	progressed(job: string, nowMs: number): void {
		if (this.#training.has(job)) this.#training.set(job, nowMs);
	}

	/** Removes a job that has ended or was stopped on this node. */
	leave(job: string): void {
		this.#training.delete(job);
		this.#queue.delete(job);
	}

	/**
	 * Dequeues and returns the jobs that get a slot.
	 * @param only if set, admits only this job
	 */
	next(nowMs: number, only?: string): string[] {
		const admitted: string[] = [];
		let free = this.#slots - this.#counted(nowMs);
		for (const job of this.#queue) {
			if (free <= 0) break;
			free -= 1;
			if (only !== undefined && job !== only) continue;
			this.#queue.delete(job);
			this.#training.set(job, nowMs);
			admitted.push(job);
		}
		return admitted;
	}

	#counted(nowMs: number): number {
		return [...this.#training.values()].filter((sinceMs) => nowMs - sinceMs < this.#patienceMs).length;
	}
}
