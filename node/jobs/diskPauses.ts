/**
 * Pauses the running jobs when the disk is full, and tells when each can continue. A job is stopped as by a shutdown,
 * before its protocol sees the failed write, and resumes from its journal.
 */

import { AlthingError } from "../../crypto/error.ts";
import { DISK_FULL, describeNeededSpace } from "../api/diskFull.ts";
import { estimateDiskBytes } from "./admission/resourceLimits.ts";
import type { JobsOptions } from "./jobsOptions.ts";
import type { JobRuntime } from "./runtime/jobRuntime.ts";
import type { SharedParts } from "./sharedParts.ts";
import { CrashCounts } from "./state/crashCounts.ts";

/** The wait after a second failure in one round, which doubles with each further one. */
const FIRST_DELAY_MS = 5_000;
const MAX_DELAY_MS = 300_000;

interface Parts extends Pick<SharedParts, "known" | "states" | "withdrawals"> {
	readonly setWaiting: (job: JobRuntime, reason: string) => Promise<void>;
}

interface Pause {
	readonly round: number | undefined;
	readonly delayMs: number;
	readonly sinceMs: number;
}

export class DiskPauses {
	readonly #options: Pick<JobsOptions, "store" | "nowMs">;
	readonly #parts: Parts;
	readonly #last = new WeakMap<JobRuntime, Pause>();

	constructor(options: Pick<JobsOptions, "store" | "nowMs">, parts: Parts) {
		this.#options = options;
		this.#parts = parts;
	}

	/** @returns a function that stops listening */
	start(): () => void {
		const { space } = this.#options.store;
		const pauseAll = (): void => {
			// A job whose run is still opening writes too, and nothing else would pause it.
			for (const job of this.#parts.known.all()) this.pauseIfFull(job);
		};
		// A job that starts on a full disk pauses when its run opens, but an earlier write may wait for space.
		const unsubscribes = [space.onChange(pauseAll), space.onStall(pauseAll)];
		return () => {
			for (const unsubscribe of unsubscribes) unsubscribe();
		};
	}

	/** Returns whether the job was paused. */
	pauseIfFull(job: JobRuntime): boolean {
		return this.#options.store.space.isFull && this.pause(job);
	}

	/** Returns false for a job that is not under way. */
	pause(job: JobRuntime): boolean {
		const { states, withdrawals, setWaiting } = this.#parts;
		const { store, nowMs } = this.#options;
		const { jobId } = job;
		if (!states.isRunning(jobId)) return false;
		if (withdrawals.lacksDisk(jobId)) return true;

		// Free space does not show a quota, nor the disk of temporary files, so a job may be resumed in vain.
		const last = this.#last.get(job);
		const round = job.run?.round ?? last?.round;
		const isRepeated = last !== undefined && last.round === round;
		const delayMs = isRepeated ? Math.min(MAX_DELAY_MS, Math.max(FIRST_DELAY_MS, 2 * last.delayMs)) : 0;
		this.#last.set(job, { round, delayMs, sinceMs: nowMs() });

		const remedy = describeNeededSpace(store.space.findNeededBytes(estimateDiskBytes(job.spec)));
		const reason = `The job is paused, because this node's disk is full. It continues automatically when there is space. ${remedy}`;
		withdrawals.note(jobId, { error: new AlthingError(DISK_FULL, reason), round: Infinity }, nowMs());
		void job.pause();
		void job.guard(async () => {
			// A paused job cannot be the cause of the next crash.
			await Promise.all([setWaiting(job, reason), new CrashCounts(store).clear(jobId)]);
		});
		return true;
	}

	/** Returns, for each job that is paused for lack of space, how much it needs beyond what the node itself does. */
	listWantedBytes(): number[] {
		const { known, states, withdrawals } = this.#parts;
		const paused = known.all().filter(({ jobId }) => states.isRunning(jobId) && withdrawals.lacksDisk(jobId));
		return paused.map(({ spec }) => estimateDiskBytes(spec));
	}

	/** Whether a job is paused, and there is space for it again. */
	async canContinue(job: JobRuntime): Promise<boolean> {
		const { store, nowMs } = this.#options;
		const last = this.#last.get(job);
		if (last === undefined || !this.#parts.withdrawals.lacksDisk(job.jobId)) return false;
		return nowMs() - last.sinceMs >= last.delayMs && store.space.hasRoomFor(estimateDiskBytes(job.spec));
	}
}
