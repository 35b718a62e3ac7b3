/**
 * Closes the ended jobs that nobody uses, and opens them again on demand. To a job and its peers, that is a restart of
 * the node, which any member may do at any time.
 */

import { isDeepStrictEqual } from "node:util";
import { AlthingError } from "../../crypto/error.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import { type JobProposal, proposalAmong } from "../../protocols/agreement/index.ts";
import type { ResolvedSpecification } from "../../src/catalog/specification.ts";
import { traitsOf } from "../../src/catalog/techniques.ts";
import { oneAtATime } from "../api/oneAtATime.ts";
import { isStoreFailure } from "../store/index.ts";
import type { JobLauncher } from "./jobLauncher.ts";
import type { JobReports } from "./jobReports.ts";
import type { JobsOptions } from "./jobsOptions.ts";
import { PeerLeases } from "./peerLeases.ts";
import type { Resumptions } from "./resumptions.ts";
import { agreementKind, specOf } from "./runtime/agreementRecords.ts";
import type { JobRuntime } from "./runtime/jobRuntime.ts";
import type { SharedParts } from "./sharedParts.ts";
import { closedJobOf } from "./state/closedJobs.ts";

/** How long an ended job stays open after its last use. */
const IDLE_MS = 60_000;
/** The runs of this many jobs that ended last stay open anyway, because participants may still lag behind. */
const KEPT_RUNS = 8;
/** Jobs that close together share their writes. */
const CLOSED_AT_ONCE = 32;

interface Parts extends Pick<SharedParts, "known" | "closed" | "states" | "history" | "shutdown"> {
	readonly launcher: JobLauncher;
	readonly reports: JobReports;
	readonly resumptions: Resumptions;
}

export class JobClosing {
	readonly #options: JobsOptions;
	readonly #parts: Parts;
	/** When each job was last asked for, on the monotonic clock. */
	readonly #usedMs = new WeakMap<JobRuntime, number>();
	/** The jobs that are being closed or opened. The promises never reject. */
	readonly #changing = new Map<string, Promise<unknown>>();
	readonly #inTurn = oneAtATime();
	/** Members queue apart, so the operator waits for at most one of their jobs. */
	readonly #membersInTurn = oneAtATime();
	/** Apart, so that the last messages of new jobs do not use up what a lagging member needs for old ones. */
	readonly #leases = { reopened: new PeerLeases(IDLE_MS), neverClosed: new PeerLeases(IDLE_MS) };
	#sweep: Promise<void> | undefined;

	constructor(options: JobsOptions, parts: Parts) {
		this.#options = options;
		this.#parts = parts;
	}

	/** Returns the runtime of a job that is open, and keeps it open for another minute. */
	use(jobId: string): JobRuntime | undefined {
		const job = this.#changing.has(jobId) ? undefined : this.#parts.known.get(jobId);
		if (job !== undefined) this.#usedMs.set(job, this.#options.nowMs());
		return job;
	}

	/** Like {@link use} for a member's message, which keeps an ended job open only within that member's limit. */
	useFor(peer: PeerId, jobId: string): JobRuntime | undefined {
		const { known, closed, states } = this.#parts;
		const job = this.#changing.has(jobId) ? undefined : known.get(jobId);
		if (job === undefined) return undefined;

		const leases = closed.get(jobId) === undefined ? this.#leases.neverClosed : this.#leases.reopened;
		return !states.hasEnded(jobId) || leases.take(peer, jobId, this.#options.nowMs()) ? this.use(jobId) : job;
	}

	/** Like {@link open} for a member's message. Returns undefined at once if that member is at its limit. */
	openFor(peer: PeerId, jobId: string): Promise<JobRuntime | undefined> | undefined {
		if (!this.#leases.reopened.take(peer, jobId, this.#options.nowMs())) return undefined;
		return this.#membersInTurn(() => this.open(jobId));
	}

	/** Whether {@link open} is needed to get the job's runtime. */
	isClosed(jobId: string): boolean {
		const { known, closed } = this.#parts;
		return this.#changing.has(jobId) || (known.get(jobId) === undefined && closed.get(jobId) !== undefined);
	}

	/**
	 * Like {@link use}, and opens a closed job from the journal.
	 * @throws AlthingError `store.corrupt`, `job.unreadable`, `rpc.stopping`
	 */
	async open(jobId: string): Promise<JobRuntime | undefined> {
		while (this.#changing.has(jobId)) await this.#changing.get(jobId);
		if (this.isClosed(jobId)) await this.#change(jobId, () => this.#inTurn(() => this.#reopen(jobId)));
		return this.use(jobId);
	}

	/** Returns a known job's specification, without opening it. @throws AlthingError as {@link open} */
	async specOf(jobId: string): Promise<ResolvedSpecification> {
		return this.#parts.known.get(jobId)?.spec ?? specOf((await this.#read(jobId)).proposal);
	}

	/**
	 * Returns what a job proposes if this organization submitted or accepted it, without opening it or keeping it open. Any
	 * other job must not be served, because a member could name one of this node's own models or programs in it.
	 * @throws AlthingError as {@link open}
	 */
	async findEndorsed(jobId: string): Promise<Pick<JobRuntime, "jobId" | "spec" | "proposal"> | undefined> {
		const { peer } = this.#options.self;
		const job = this.#parts.known.get(jobId);
		if (job !== undefined)
			return job.proposal.submitter === peer || job.agreement.ownResponse?.accept ? job : undefined;

		const summary = this.#parts.closed.get(jobId)?.summary;
		if (summary?.proposer !== peer && summary?.decision !== "accepted") return undefined;

		const { proposal } = await this.#membersInTurn(() => this.#read(jobId));
		return { jobId, proposal, spec: specOf(proposal) };
	}

	async #reopen(jobId: string): Promise<void> {
		const { launcher, closed, history, shutdown } = this.#parts;
		refuseIfStopping(shutdown);
		const { proposal, records } = await this.#read(jobId);

		refuseIfStopping(shutdown);
		const job = launcher.reopen(proposal, records);

		// Rounds are only in the index, whose last writes a power cut may have lost.
		if ((await history.roundsOver(jobId)) < (closed.get(jobId)?.summary.round ?? 0))
			await this.#reconcile(job);
		this.#usedMs.set(job, this.#options.nowMs());
	}

	async #read(jobId: string): Promise<{ proposal: JobProposal; records: readonly Uint8Array[] }> {
		const records = await this.#parts.launcher.recordsOf(agreementKind(jobId));
		const proposal = proposalAmong(records);
		if (proposal !== undefined) return { proposal, records };

		const message = `The journal lacks the proposal of job ${jobId}. Check the node with \`althing doctor\`.`;
		throw new AlthingError("job.unreadable", message, { job: jobId });
	}

	#change(jobId: string, work: () => Promise<void>): Promise<void> {
		const change = work().finally(() => this.#changing.delete(jobId));
		this.#changing.set(jobId, Promise.allSettled([change]));
		return change;
	}

	/** Closes the jobs that are due. A timer calls it. Never rejects. */
	closeIdle(): Promise<void> {
		this.#sweep ??= this.#closeIdle()
			.catch(this.#options.onFatal)
			.finally(() => {
				this.#sweep = undefined;
			});
		return this.#sweep;
	}

	/** Resolves when no job is being closed or opened, so that the store can close. */
	async settled(): Promise<void> {
		await Promise.all([this.#sweep, ...this.#changing.values()]);
	}

	async #closeIdle(): Promise<void> {
		const { known, states, shutdown } = this.#parts;
		const ended = known.all().filter(({ jobId }) => states.hasEnded(jobId));
		const endedMs = ({ jobId }: JobRuntime) => states.endedMs(jobId) ?? -Infinity;
		const kept = ended
			.filter((job) => job.run !== undefined && endedMs(job) > -Infinity)
			.sort((a, b) => endedMs(b) - endedMs(a))
			.slice(0, KEPT_RUNS);

		const candidates = ended.filter((job) => !kept.includes(job));
		for (let at = 0; at < candidates.length && !shutdown.hasBegun; at += CLOSED_AT_ONCE)
			await Promise.all(candidates.slice(at, at + CLOSED_AT_ONCE).map((job) => this.#closeIfDue(job)));
	}

	async #closeIfDue(job: JobRuntime): Promise<void> {
		const { jobId, spec } = job;
		// Every start personalizes a completed job's model, until that has succeeded.
		const personalizes = this.#parts.states.of(jobId) === "completed" && traitsOf(spec).personalizes;
		if (personalizes && !(await this.#options.siteStates.finished(jobId))) return;

		if (this.#isIdle(job) && this.#isSettled(job)) await this.#change(jobId, () => this.#close(job));
	}

	#isIdle(job: JobRuntime): boolean {
		const lastMs = Math.max(
			this.#usedMs.get(job) ?? -Infinity,
			this.#parts.states.endedMs(job.jobId) ?? -Infinity,
		);
		return this.#options.nowMs() - lastMs >= IDLE_MS;
	}

	/** Whether a job has ended, and nothing depends on its runtime. */
	#isSettled(job: JobRuntime): boolean {
		const { known, states, shutdown } = this.#parts;
		const { jobId, agreement, proposal, self } = job;
		if (this.#changing.has(jobId)) return false;
		if (shutdown.hasBegun || known.get(jobId) !== job || !states.hasEnded(jobId)) return false;
		if (job.needsRestart || agreement.isDeciding) return false;
		if (this.#options.approvals?.unsettled().includes(jobId)) return false;

		// Another member's unstarted jobs count toward its limit, which also keeps them few.
		return agreement.started !== undefined || (proposal.submitter === self && !agreement.isOpen);
	}

	/** @throws AlthingError only if the store has failed */
	async #close(job: JobRuntime): Promise<void> {
		const { known, closed, states, reports } = this.#parts;
		const { jobId } = job;
		await job.stop();

		// Start-up has reconciled the jobs that ended before it.
		const isReconciled = states.endedMs(jobId) === undefined || (await this.#reconcile(job));
		const note = closedJobOf(job, await reports.summary(job), states.knownSince(jobId));
		if (!isReconciled || job.needsRestart) closed.keep(note);
		else if (!isDeepStrictEqual(note, closed.get(jobId))) await closed.shelve(note);

		known.delete(jobId);
		states.noteClosed(jobId);
	}

	/** Settles a job's charges and completes its records, as the next start would. @returns whether that succeeded */
	async #reconcile(job: JobRuntime): Promise<boolean> {
		try {
			await this.#parts.resumptions.reconcile(job);
			return true;
		} catch (error) {
			if (isStoreFailure(error)) throw error;
			this.#options.log.error({ job: job.jobId, err: error }, "could not reconcile a job with the journal");
			return false;
		}
	}
}

function refuseIfStopping({ hasBegun }: Parts["shutdown"]): void {
	if (hasBegun)
		throw new AlthingError("rpc.stopping", "The node is shutting down. Try again after it restarts.");
}
