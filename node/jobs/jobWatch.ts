/** Applies to the jobs under way what none of their own events reports: the time, and changes of charter or rules. */

import type { PeerId } from "../../crypto/primitives/identity.ts";
import type { DiskPauses } from "./diskPauses.ts";
import type { HeldStudies } from "./heldStudies.ts";
import type { JobClosing } from "./jobClosing.ts";
import type { JobLauncher } from "./jobLauncher.ts";
import type { JobProgress } from "./jobProgress.ts";
import type { JobsOptions } from "./jobsOptions.ts";
import type { Resumptions } from "./resumptions.ts";
import { organizationOf } from "./runs/jobEvents.ts";
import type { JobRuntime } from "./runtime/jobRuntime.ts";
import type { SharedParts } from "./sharedParts.ts";
import type { StandingShares } from "./standingShares.ts";

const CHECK_MS = 5_000;
/** How long a node that has just started listens before it lets proposals expire. They may have started in time. */
const CATCH_UP_MS = 20_000;

interface Parts
	extends Pick<
		SharedParts,
		"known" | "closed" | "states" | "absences" | "trainerErrors" | "withdrawals" | "shutdown"
	> {
	readonly progress: JobProgress;
	readonly launcher: JobLauncher;
	readonly resumptions: Resumptions;
	readonly shares: StandingShares;
	readonly closing: JobClosing;
	readonly held: HeldStudies;
	readonly diskPauses: DiskPauses;
}

export class JobWatch {
	readonly #options: JobsOptions;
	readonly #parts: Parts;
	readonly #openedMs: number;

	constructor(options: JobsOptions, parts: Parts) {
		this.#options = options;
		this.#parts = parts;
		this.#openedMs = options.nowMs();
	}

	/** @returns a function that stops the periodic checks */
	start(): () => void {
		const { shares, launcher, trainerErrors, known, held } = this.#parts;
		const timer = setInterval(() => {
			void this.checkStalled();
			void trainerErrors.deliver();
			shares.settleEnded();
			for (const job of known.all()) if (job.agreement.isOpen) held.advance(job);
			void this.closeIdle();
			launcher.admitNext();
			launcher.adjustClock();
		}, CHECK_MS);
		return () => clearInterval(timer);
	}

	/** See {@link JobClosing.closeIdle}. */
	closeIdle(): Promise<void> {
		return this.#parts.closing.closeIdle();
	}

	/**
	 * Finds out what stalled jobs lack, resumes those that have their budget or disk space again, and ends those that cannot recover
	 * or have expired. A timer calls it. Never rejects.
	 */
	async checkStalled(): Promise<void> {
		const { known, states, absences, progress, shutdown } = this.#parts;
		const open = known.all().filter(({ jobId }) => !states.hasEnded(jobId));
		const proposed = open.filter(
			({ jobId, agreement }) => states.of(jobId) === "proposed" && agreement.started === undefined,
		);
		await absences.poll([
			...open.filter(({ jobId }) => states.isRunning(jobId)),
			...proposed.map((job) => ({ jobId: job.jobId, run: job.run, participants: listUndecided(job) })),
		]);
		if (shutdown.hasBegun) return;

		const hasCaughtUp = this.#options.nowMs() - this.#openedMs >= CATCH_UP_MS;
		const checks = open.map((job) =>
			job.guard(async () => {
				progress.endHopeless(job);
				await progress.applyDepartures(job);
				if (hasCaughtUp) await progress.applyExpiry(job);
			}),
		);
		await Promise.all(checks);
		await Promise.all(open.map((job) => job.guard(() => this.#resumeIfAffordable(job))));
		await Promise.all(open.map((job) => job.guard(() => this.#resumeIfDiskHasRoom(job))));
	}

	/** Returns, by job id, an organization that has yet to fetch the result of a job that is complete here. Opens no job. */
	async findDelayedMembers(jobIds: readonly string[]): Promise<Map<string, string>> {
		const { known, closed, absences } = this.#parts;
		const delayed = await absences.findDelayed(
			jobIds.map((jobId) => ({
				jobId,
				participants: known.get(jobId)?.participants ?? closed.get(jobId)?.concerned,
			})),
		);
		const charter = this.#options.charter();
		return new Map([...delayed].map(([jobId, peer]) => [jobId, organizationOf(charter, peer)]));
	}

	async #resumeIfDiskHasRoom(job: JobRuntime): Promise<void> {
		const { withdrawals, diskPauses, resumptions, shutdown } = this.#parts;
		if ((await diskPauses.canContinue(job)) && !shutdown.hasBegun && withdrawals.lacksDisk(job.jobId))
			await resumptions.resume(job);
	}

	async #resumeIfAffordable(job: JobRuntime): Promise<void> {
		const { states, withdrawals, resumptions, shutdown } = this.#parts;
		const { jobId } = job;
		const waits = () =>
			!shutdown.hasBegun && states.of(jobId) === "waiting" && withdrawals.lacksBudget(jobId);
		if (waits() && (await this.#options.budgets.allowsRefused(jobId)) && waits())
			await resumptions.resume(job);
	}

	/** Applies the rules and the membership of a new charter version to the jobs under way. */
	charterChanged(): void {
		const { known, progress, shutdown } = this.#parts;
		if (shutdown.hasBegun) return;
		this.applyRules();
		for (const job of known.all()) {
			job.reconsiderStart();
			void job.guard(() => progress.applyDepartures(job));
		}
	}

	/** Fails the jobs under way that may no longer use this organization's records. */
	applyRules(): void {
		const { known, progress, shutdown } = this.#parts;
		if (shutdown.hasBegun) return;
		for (const job of known.all()) void job.guard(() => progress.applyAmendment(job));
	}
}

/** A recipient also asks those who have accepted, to learn whether the proposal has expired there. */
function listUndecided({ askedMembers, agreement, isRecipient, hasExpired }: JobRuntime): readonly PeerId[] {
	if (isRecipient && hasExpired) return askedMembers;
	const decided = new Set(agreement.responses.map(({ peer }) => peer));
	return askedMembers.filter((peer) => !decided.has(peer));
}
