/** Stores each job's state at this node across restarts. */

import { z } from "zod";
import { isMissedReason } from "#src/jobs/stored/missedReason.ts";
import { isEnd } from "../../api/jobs/jobEnds.ts";
import { type JobState, jobState } from "../../api/jobs/jobs.ts";
import { defineCollection } from "../../store/collection.ts";
import type { Collection, Store } from "../../store/index.ts";
import type { ClosedJobs } from "./closedJobs.ts";

const storedSchema = z.strictObject({
	state: jobState,
	reason: z.string().optional(),
	/**
	 * When this node first stored the job's state, by its own clock. In release 0.1, the time of the proposal.
	 */
	createdAt: z.string(),
	/** Marks a pruned proposal that never started. Only this record remains. */
	forgotten: z.boolean().optional(),
});
type Stored = z.infer<typeof storedSchema>;
const JOB_STATES = defineCollection("job-standing", storedSchema, "discard");

/** A restart does not resume a job in these states. */
const STOPPED: readonly JobState[] = ["aborted", "failed", "expired"];
/** The reason of a `missed` job. */
export const MISSED = "the others started it without this organization";

export class JobStates {
	readonly #known = new Map<string, Stored>();
	readonly #forgotten = new Set<string>();
	/** When jobs ended in this process. */
	readonly #endedMs = new Map<string, number>();
	readonly #stored: Collection<Stored>;
	readonly #nowMs: () => number;
	readonly #closed: ClosedJobs | undefined;

	private constructor(store: Pick<Store, "collection">, nowMs: () => number, closed: ClosedJobs | undefined) {
		this.#closed = closed;
		this.#stored = store.collection(JOB_STATES);
		this.#nowMs = nowMs;
	}

	/** @param closed their notes have their states, so those are not read */
	static async open(
		store: Pick<Store, "collection">,
		nowMs: () => number,
		closed?: ClosedJobs,
	): Promise<JobStates> {
		const states = new JobStates(store, nowMs, closed);
		for await (const id of states.#stored.keys()) {
			const known = closed?.wasShelved(id) ? undefined : await states.#stored.get(id);
			if (known === undefined) continue;
			if (known.forgotten) states.#forgotten.add(id);
			else states.#known.set(id, isMissedReason(known.reason) ? { ...known, state: "missed" } : known);
		}
		return states;
	}

	of(jobId: string): JobState {
		return (this.#known.get(jobId) ?? this.#closed?.get(jobId)?.summary)?.state ?? "proposed";
	}

	/**
	 * Returns when this node first stored the job's state (ISO, local clock). Undefined while the job is only
	 * proposed.
	 */
	knownSince(jobId: string): string | undefined {
		return this.#known.get(jobId)?.createdAt ?? this.#closed?.get(jobId)?.knownSince;
	}

	reasonOf(jobId: string): string | undefined {
		return (this.#known.get(jobId) ?? this.#closed?.get(jobId)?.summary)?.reason;
	}

	/** Whether the job was aborted, failed or expired. It then stays stopped across restarts. */
	isStopped(jobId: string): boolean {
		return STOPPED.includes(this.of(jobId));
	}

	hasEnded(jobId: string): boolean {
		return isEnd(this.of(jobId));
	}

	/** Returns when a job ended. Undefined if it has not ended, ended before this process started, or was closed. */
	endedMs(jobId: string): number | undefined {
		return this.#endedMs.get(jobId);
	}

	/** Whether {@link forget} was ever called for the job. */
	isForgotten(jobId: string): boolean {
		return this.#forgotten.has(jobId) || this.#closed?.wasForgotten(jobId) === true;
	}

	/** Whether the job is running or waiting. */
	isRunning(jobId: string): boolean {
		const state = this.of(jobId);
		return state === "running" || state === "waiting";
	}

	/**
	 * Whether a job may enter a state. Completion, an abort and expiry are final, and a late report from a run does not
	 * revive a failed job.
	 */
	allows(jobId: string, next: JobState): boolean {
		const state = this.of(jobId);
		if (state === "completed" || state === "aborted" || state === "expired") return next === state;
		if (state === "rejected" || state === "missed") return next !== "failed";
		return !(state === "failed" && next === "waiting");
	}

	/** Takes effect immediately, and is durable when it resolves. */
	async set({ jobId }: { readonly jobId: string }, state: JobState, reason?: string): Promise<void> {
		const createdAt = this.knownSince(jobId) ?? new Date().toISOString();
		const stored: Stored = { state, createdAt, ...(reason === undefined ? {} : { reason }) };
		const isSame = state === this.of(jobId) && reason === this.reasonOf(jobId);
		if (isSame && this.#closed?.get(jobId) !== undefined) return;

		this.#known.set(jobId, stored);
		if (isEnd(state)) this.#endedMs.set(jobId, this.#nowMs());
		await Promise.all([this.#closed?.withdraw(jobId), this.#stored.put(jobId, stored)]);
	}

	/** Leaves a job's state to its note. */
	noteClosed(jobId: string): void {
		this.#known.delete(jobId);
		this.#endedMs.delete(jobId);
	}

	/** Forgets a job, keeping only a marker so that it is never restored. */
	async forget({ jobId }: { readonly jobId: string }): Promise<void> {
		const known = this.#known.get(jobId) ?? { state: "proposed", createdAt: new Date().toISOString() };
		this.#forgotten.add(jobId);
		this.#known.delete(jobId);
		this.#endedMs.delete(jobId);
		await this.#stored.put(jobId, { ...known, forgotten: true });
	}
}
