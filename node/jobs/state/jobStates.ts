/** Stores each job's state at this node across restarts. */
import { z } from "zod";
import type { JobState } from "../../api/jobs/jobs.ts";
import type { Collection, Store } from "../../store/index.ts";

const storedSchema = z.strictObject({
	state: z.enum(["proposed", "queued", "running", "waiting", "completed", "failed", "aborted", "rejected"]),
	reason: z.string().optional(),
	/** When this node first wrote down its state, by its own clock; in release 0.1 when it was proposed. */
	createdAt: z.string(),
	/** One of too many that their submitter proposed in vain: nothing but this record is kept of it. */
	forgotten: z.boolean().optional(),
});
type Stored = z.infer<typeof storedSchema>;

/** Taken up again by a person alone. */
const STOPPED: readonly JobState[] = ["aborted", "failed"];
/** Nothing is computed for it here any more, unless it is resumed. */
const ENDED = ["completed", "failed", "aborted", "rejected"] as const;

export function isEnd(state: JobState): state is (typeof ENDED)[number] {
	return ENDED.some((end) => end === state);
}

export class JobStates {
	readonly #known = new Map<string, Stored>();
	readonly #forgotten = new Set<string>();
	/** When jobs ended in this process. */
	readonly #endedMs = new Map<string, number>();
	readonly #stored: Collection<Stored>;
	readonly #nowMs: () => number;

	private constructor(store: Pick<Store, "collection">, nowMs: () => number) {
		this.#stored = store.collection("job-standing", storedSchema);
		this.#nowMs = nowMs;
	}

	static async open(store: Pick<Store, "collection">, nowMs: () => number): Promise<JobStates> {
		const states = new JobStates(store, nowMs);
		for await (const [id, known] of states.#stored.entries()) {
			if (known.forgotten) states.#forgotten.add(id);
			else states.#known.set(id, known);
		}
		return states;
	}

	of(jobId: string): JobState {
		return this.#known.get(jobId)?.state ?? "proposed";
	}

	/** By this node's clock (ISO): no later than the job began here. Undefined while it is only proposed. */
	knownSince(jobId: string): string | undefined {
		return this.#known.get(jobId)?.createdAt;
	}

	reasonOf(jobId: string): string | undefined {
		return this.#known.get(jobId)?.reason;
	}

	/** What this organization stopped, or what failed here, stays stopped over a restart. */
	isStopped(jobId: string): boolean {
		return STOPPED.includes(this.of(jobId));
	}

	hasEnded(jobId: string): boolean {
		return isEnd(this.of(jobId));
	}

	/** Undefined for jobs that ended before this process began, or have not. */
	endedMs(jobId: string): number | undefined {
		return this.#endedMs.get(jobId);
	}

	/** Whether {@link forget} was called for it, ever. */
	isForgotten(jobId: string): boolean {
		return this.#forgotten.has(jobId);
	}

	/** Whether it takes part in rounds, or would if it could. */
	isRunning(jobId: string): boolean {
		const state = this.of(jobId);
		return state === "running" || state === "waiting";
	}

	/** Durable when it resolves, and told at once. */
	async set({ jobId }: { readonly jobId: string }, state: JobState, reason?: string): Promise<void> {
		const createdAt = this.knownSince(jobId) ?? new Date().toISOString();
		const stored: Stored = { state, createdAt, ...(reason === undefined ? {} : { reason }) };
		this.#known.set(jobId, stored);
		if (isEnd(state)) this.#endedMs.set(jobId, this.#nowMs());
		await this.#stored.put(jobId, stored);
	}

	/** Nothing of the job is kept but that it is not to be taken up again. */
	async forget({ jobId }: { readonly jobId: string }): Promise<void> {
		const known = this.#known.get(jobId) ?? { state: "proposed", createdAt: new Date().toISOString() };
		this.#forgotten.add(jobId);
		this.#known.delete(jobId);
		this.#endedMs.delete(jobId);
		await this.#stored.put(jobId, { ...known, forgotten: true });
	}
}
