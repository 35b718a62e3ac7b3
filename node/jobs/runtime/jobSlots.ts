/**
 * Schedules started jobs onto a fixed number of slots, first come, first served. Queued jobs start
 * automatically.
 *
 * Members can have different numbers of slots and can queue the same jobs in different orders, so each may wait
 * for a job that another has queued. Two rules end such a deadlock. Under both, the job that lends its slot
 * keeps running.
 *
 * - A job without a first round soon lends its slot to a job that was submitted before it. All members agree on
 *   that order, so they all run the oldest job. A submitter states its own time, so this rule at most doubles the
 *   number of running jobs, and a borrowed slot is not lent again: ever older jobs could otherwise pass the queue forever.
 * - Any job that has made no progress for long lends its slot to the next job.
 */
import type { JobProposal } from "#protocols/agreement/index.ts";

/** How long a job may keep others waiting without certifying a round. */
export interface SlotPatience {
	/** Before its first round, toward jobs that were submitted earlier. */
	readonly firstRoundMs: number;
	readonly anyRoundMs: number;
}

export interface SlotRequest {
	readonly jobId: string;
	readonly proposal: Pick<JobProposal, "createdAt">;
	/** A recipient computes nothing, and needs no slot. */
	readonly isRecipient?: boolean;
}

interface Holder {
	readonly rank: string;
	/** When it got the slot, or last certified a round. */
	readonly sinceMs: number;
	/** Whether it has a slot of its own and no first round. */
	readonly mayLend: boolean;
}

export class JobSlots {
	readonly #slots: number;
	readonly #patience: SlotPatience;
	/** In order of arrival, each with a rank that sorts alike at all members. */
	readonly #queue = new Map<string, string>();
	readonly #holders = new Map<string, Holder>();

	/** @param slots the number of concurrent jobs, at least 1 */
	constructor(slots: number, patience: SlotPatience) {
		this.#slots = slots;
		this.#patience = patience;
	}

	/** Jobs that wait for a slot, in order of arrival. */
	get queue(): readonly string[] {
		return [...this.#queue.keys()];
	}

	/**
	 * Requests a slot.
	 * @returns whether the job may run now; otherwise {@link next} returns it later
	 */
	enter({ jobId, proposal, isRecipient }: SlotRequest, nowMs: number): boolean {
		if (isRecipient || this.#holders.has(jobId)) return true;
		this.#queue.set(jobId, `${proposal.createdAt} ${jobId}`);
		if (this.queue.indexOf(jobId) >= this.#slots - this.#counted(nowMs).length) return false;
		this.#admit(jobId, nowMs, true);
		return true;
	}

	/** Whether the job has a slot. */
	holds(job: string): boolean {
		return this.#holders.has(job);
	}

	/** Records that one of the job's rounds was certified. */
	noteProgress(job: string, nowMs: number): void {
		const holder = this.#holders.get(job);
		if (holder !== undefined) this.#holders.set(job, { ...holder, sinceMs: nowMs, mayLend: false });
	}

	/** Removes a job that has ended or was stopped on this node. */
	leave(job: string): void {
		this.#holders.delete(job);
		this.#queue.delete(job);
	}

	/** Dequeues and returns the jobs that get a slot. */
	next(nowMs: number): string[] {
		const counted = this.#counted(nowMs);
		const free = this.#slots - counted.length;
		const admitted = free > 0 ? this.queue.slice(0, free) : this.#oldestIfLent(counted, nowMs);
		for (const job of admitted) this.#admit(job, nowMs, free > 0);
		return admitted;
	}

	#oldestIfLent(counted: readonly Holder[], nowMs: number): string[] {
		if (this.#queue.size === 0 || counted.length >= 2 * this.#slots) return [];
		const [job, rank] = [...this.#queue].reduce((oldest, other) => (other[1] < oldest[1] ? other : oldest));
		const lends = (holder: Holder) =>
			holder.mayLend && holder.rank > rank && nowMs - holder.sinceMs >= this.#patience.firstRoundMs;
		return counted.filter((holder) => !lends(holder)).length < this.#slots ? [job] : [];
	}

	#admit(job: string, nowMs: number, mayLend: boolean): void {
		this.#holders.set(job, { rank: this.#queue.get(job) as string, sinceMs: nowMs, mayLend });
		this.#queue.delete(job);
	}

	#counted(nowMs: number): Holder[] {
		return [...this.#holders.values()].filter(({ sinceMs }) => nowMs - sinceMs < this.#patience.anyRoundMs);
	}
}
