/** The commands and queries that the RPC and the rest of the node have for the jobs of one federation. */

import { encodeCanonical } from "../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../crypto/error.ts";
import { randomBytes } from "../../crypto/primitives/random.ts";
import { jobIdOf, signProposal } from "../../protocols/agreement/index.ts";
import { charterHash } from "../../protocols/federation/index.ts";
import type { NamedMember } from "../../src/audit/memberNames.ts";
import type { ResolvedSpecification } from "../../src/catalog/specification.ts";
import type { ResolvedJobSpec } from "../../src/techniques/training/job/jobSpec.ts";
import { isOpenTraining } from "../../src/techniques/training/job/openTraining.ts";
import type { CallContext, Caller } from "../api/call.ts";
import type { JsonObject } from "../api/common.ts";
import { isFinal } from "../api/jobs/jobEnds.ts";
import type { JobService } from "../api/jobs/jobService.ts";
import type { JobCheck, JobStatus } from "../api/jobs/jobStatus.ts";
import type { JobDetail, JobState, JobSummary, SubmittedJob } from "../api/jobs/jobs.ts";
import type { CodeReview } from "../api/jobs/trainers.ts";
import { rosterOf } from "../federation/roster.ts";
import type { BeaconOccasion } from "../threshold/requests/jobBeacons.ts";
import { DEFAULT_ABORT_REASON } from "./abortReason.ts";
import { addReopeningAdvice } from "./admission/budgetOutlook.ts";
import { exactDisclosureOf } from "./admission/charterFloor.ts";
import { mayHavePart } from "./admission/partRules.ts";
import type { Claim } from "./admission/standing.ts";
import { partsIn } from "./admission/studyNotes.ts";
import type { StudyTrials } from "./admission/studyTrials.ts";
import { assembleJobs, type JobParts } from "./assembly.ts";
import type { JobsOptions } from "./jobsOptions.ts";
import type { JobWatch } from "./jobWatch.ts";
import type { KnownJobs } from "./knownJobs.ts";
import type { Wishes } from "./plannedDraft.ts";
import type { ProposedTraining } from "./protocols.ts";
import { jobDisclosure } from "./runtime/jobDisclosure.ts";
import type { JobRuntime } from "./runtime/jobRuntime.ts";
import { detectOwnDeparture } from "./runtime/ownDeparture.ts";
import type { StandingShares } from "./standingShares.ts";
import { heldView, withPartResults } from "./status/heldViews.ts";
import { judgeDraft, ownRefusal } from "./status/jobCheck.ts";
import { showsMetrics } from "./status/jobViews.ts";
import { withBrokenLinks } from "./status/linkNotices.ts";
import { schemaFitOf } from "./status/schemaFit.ts";
import type { JobUse } from "./tasks/jobUse.ts";

export class Jobs implements Omit<JobService, "check"> {
	readonly known: KnownJobs;
	readonly trials: StudyTrials;
	readonly watch: JobWatch;
	readonly shares: StandingShares;
	readonly #options: JobsOptions;
	readonly #parts: JobParts;

	private constructor(options: JobsOptions, parts: JobParts) {
		this.known = parts.known;
		this.trials = parts.trials;
		this.watch = parts.watch;
		this.shares = parts.shares;
		this.#options = options;
		this.#parts = parts;
	}

	/** Restores the journal's jobs that are not closed. */
	static async open(options: JobsOptions): Promise<Jobs> {
		return new Jobs(options, await assembleJobs(options));
	}

	/** See {@link Shutdown.drain}. */
	drain(deadlineMs: number): Promise<string[]> {
		return this.#parts.shutdown.drain(this.known.all(), deadlineMs);
	}

	stop(): Promise<void> {
		return this.#parts.stop();
	}

	/** False once this node has left the federation or was expelled. */
	get isMember(): boolean {
		return detectOwnDeparture(this.#options) === undefined;
	}

	/** The members that a new job can name. */
	get roster(): NamedMember[] {
		return rosterOf(this.#options.charter());
	}

	/** Returns a job's state. An unknown job counts as `proposed`. */
	findState(jobId: string): JobState {
		return this.#parts.states.of(jobId);
	}

	/** Whether a job is in the state `waiting`. */
	isStalled(jobId: string): boolean {
		return this.#parts.states.of(jobId) === "waiting";
	}

	/** Returns each job's use of the worker threads, and the queued jobs. */
	load(): { readonly uses: readonly JobUse[]; readonly queued: readonly string[] } {
		return { uses: this.#parts.work.uses.all(), queued: this.#parts.slots.queue };
	}

	listWantedDiskBytes(): number[] {
		return this.#parts.diskPauses.listWantedBytes();
	}

	/** Returns the state with this hash (hex) from a running job's memory, even if it is missing on disk. */
	state(hash: string): Uint8Array | undefined {
		for (const { run } of this.known.all()) {
			const state = run?.held?.(hash);
			if (state !== undefined) return state;
		}
		return undefined;
	}

	/** See {@link DueModels.flush}. */
	recordNewestModels(prefix: string): Promise<void> {
		return this.#parts.dueModels.flush(prefix);
	}

	/** Whether a beacon may be drawn: this node knows that the job's start, or the round's sum, is decided. */
	isDue({ jobId, round }: BeaconOccasion): boolean {
		const job = this.known.get(jobId);
		if (round === undefined)
			return job?.agreement.started !== undefined || this.#parts.closed.get(jobId)?.hasStarted === true;
		return job?.run?.isDecided?.(round) === true;
	}

	/**
	 * Returns a job that is under way, or has just ended. For any other, use {@link open}.
	 * @throws AlthingError `job.ended`, and as {@link KnownJobs.idOf}
	 */
	find(prefix: string): JobRuntime {
		const jobId = this.known.idOf(prefix);
		return this.#parts.closing.use(jobId) ?? this.#refuseEnded(jobId);
	}

	/**
	 * Returns any job. Its runtime is valid for a minute after the job has ended or was last asked for.
	 * @throws AlthingError as {@link KnownJobs.idOf} and {@link JobClosing.open}
	 */
	async open(prefix: string): Promise<JobRuntime> {
		return (await this.#parts.closing.open(this.known.idOf(prefix))) ?? this.find(prefix);
	}

	/** See {@link JobClosing.specOf}. */
	specOf(jobId: string): Promise<ResolvedSpecification> {
		return this.#parts.closing.specOf(jobId);
	}

	async submit(params: { spec: JsonObject }, context?: CallContext): Promise<SubmittedJob> {
		const { drafts, decisions, launcher, reports, shutdown } = this.#parts;
		shutdown.refuseNewJobs();
		const { self, federationId, budgets } = this.#options;
		const charter = this.#options.charter();
		const draft = await drafts.draftFor(context?.caller, params.spec, charter);
		const { spec: resolved } = draft;
		// A trainer may have loaded for an hour. A caller who has left would submit the job a second time.
		if (context?.signal.aborted && (resolved as Partial<ResolvedJobSpec>).model?.kind === "trainer")
			throw new AlthingError(
				"rpc.cancelled",
				"The job was not submitted, because the client canceled the request or disconnected.",
			);
		const refusal = await ownRefusal(draft, decisions);
		const notices = [...draft.notices, ...(refusal.notices ?? [])];
		const unconfirmed = this.#options.unconfirmed?.();
		if (unconfirmed !== undefined) notices.push(unconfirmed);
		for (const notice of notices) this.#options.log.warn(notice);
		const proposal = signProposal(self, {
			federationId,
			charterHash: charterHash(charter),
			spec: encodeCanonical(resolved as never),
			createdAt: new Date().toISOString(),
			nonce: randomBytes(16),
		});
		if (draft.token !== undefined) await budgets.recordSubmitter(jobIdOf(proposal), draft.token);
		if (draft.isFromAdmin && exactDisclosureOf(resolved) !== undefined)
			await this.#parts.notes.add(jobIdOf(proposal), { isFromAdmin: true });
		shutdown.refuseNewJobs();
		const job = launcher.open(proposal, [], context?.caller);
		return {
			...(await reports.summary(job)),
			disclosure: jobDisclosure(job, self.peer),
			...refusal,
			...(draft.notes?.length && { notes: draft.notes }),
			...(draft.planned && { plan: draft.planned }),
			...(notices.length === 0 ? {} : { notices }),
		};
	}

	/** Returns this organization's verdict on a draft, with its cost. Throws as {@link submit} does. */
	async judge(spec: JsonObject, caller?: Caller, wishes?: Wishes): Promise<JobCheck> {
		const { budgets, charter, datasets, offersOf } = this.#options;
		const draft = await this.#parts.drafts.draftFor(caller, spec, charter(), wishes);
		const schemas = offersOf && schemaFitOf(draft, { own: datasets.get(draft.spec.data.set), offersOf });
		const check = await judgeDraft(draft, this.#parts.decisions);
		const asked = { dataset: draft.spec.data.set, at: new Date().toISOString() };
		const problems = check.problems.map((problem) => ({
			...problem,
			message: addReopeningAdvice({ code: problem.code, reason: problem.message }, budgets.ledger, asked),
		}));
		return { ...check, problems, ...(schemas && { schemas }) };
	}

	async keys(...[params, { caller }]: Parameters<JobService["keys"]>): ReturnType<JobService["keys"]> {
		const { spec } =
			"job" in params
				? await this.open(params.job)
				: await this.#parts.drafts.draft(params.spec, this.#options.charter());
		return this.#parts.keyChecks.report(spec, caller.role, "job" in params);
	}

	async plan({ spec, ...given }: Parameters<JobService["plan"]>[0]): ReturnType<JobService["plan"]> {
		return this.#parts.protocols.compared(await this.#completed(spec), given);
	}

	/** See {@link Protocols.training}. */
	async training(spec: JsonObject): Promise<ProposedTraining | undefined> {
		return this.#parts.protocols.training(await this.#completed(spec));
	}

	/** Returns a job with its members' peer ids and its schema, and with the planner's model if it names none. */
	async #completed(spec: JsonObject): Promise<JsonObject> {
		if (isOpenTraining(spec))
			return (await this.#parts.drafts.draft(spec, this.#options.charter())).planned!.job;
		return this.#parts.drafts.complete(spec, this.#options.charter()).job;
	}

	/** Returns the jobs that need approval, or consent to continue. */
	waitingForPerson(): JobRuntime[] {
		const { states, decisions } = this.#parts;
		return this.known
			.all()
			.filter(
				(job) =>
					!states.hasEnded(job.jobId) && (job.awaitsAgreement || decisions.byPolicy.isLeftToPerson(job)),
			);
	}

	/** Returns a job that awaits approval as a standing approval sees it. */
	claimOf(params: { job: string }): Claim | undefined {
		const job = this.known.get(this.known.idOf(params.job));
		return job && this.#parts.decisions.byPolicy.isLeftToPerson(job)
			? this.#parts.decisions.byPolicy.claimOf(job)
			: undefined;
	}

	async list(): Promise<JobSummary[]> {
		const closed = this.known.closed().map(({ summary }) => summary);
		const open = await Promise.all(this.known.all().map((job) => this.#parts.reports.summary(job)));
		return [...closed, ...open, ...this.#parts.setAside.list()].sort((a, b) =>
			a.createdAt < b.createdAt ? 1 : -1,
		);
	}

	async show(params: { job: string }, context?: CallContext): Promise<JobDetail> {
		const job = await this.open(params.job);
		const detail = await this.#parts.reports.show(job, context?.caller);
		const held = heldView(job, this.#parts);
		if (held === undefined) return detail;
		if (held.partState !== "completed" || !mayHavePart(job)) return { ...detail, held };

		const part = await this.#parts.reports.show(await this.open(held.part!), context?.caller);
		return withPartResults({ ...detail, held }, job.spec, part);
	}

	/** See {@link TravelingCode.review}. */
	async code(params: { job: string }): Promise<CodeReview | undefined> {
		return this.#parts.code.review(await this.open(params.job));
	}

	async status(params: { job: string }, context?: CallContext): Promise<JobStatus> {
		const jobId = this.known.idOf(params.job);
		const closed = this.known.get(jobId) === undefined ? this.#parts.closed.get(jobId) : undefined;
		if (closed !== undefined && this.#parts.notes.of(jobId).part === undefined) return closed.summary;

		const job = await this.open(params.job);
		const status = await this.#parts.reports.status(job, context?.caller);
		const held = heldView(job, this.#parts);
		return withBrokenLinks({ ...status, ...(held && { held }) }, this.#options.brokenLinks?.() ?? []);
	}

	async rounds(params: { job: string; first: number }): ReturnType<JobService["rounds"]> {
		return this.#parts.reports.rounds(await this.open(params.job), params.first);
	}

	async showsMetrics(params: { job: string }, { caller }: Pick<CallContext, "caller">): Promise<boolean> {
		return showsMetrics((await this.open(params.job)).spec, caller.role);
	}

	async approve(params: Parameters<JobService["approve"]>[0], context?: CallContext): Promise<JobSummary> {
		const { states, departures, proposals, decisions, reports } = this.#parts;
		const job = await this.open(params.job);
		// An approval would use up quotas for nothing.
		if (states.of(job.jobId) === "failed") departures.requireNone(job);
		if (states.of(job.jobId) === "aborted") await proposals.answer(job);
		if (params.without === undefined) await decisions.byPerson.approve(job, context?.caller);
		else await decisions.byPerson.approveWithout(job, params.without, context?.caller);

		// Declined analyses are compared with other studies until their own has ended.
		if (params.without === undefined) void this.#parts.shares.reconsiderStudies();
		return reports.summary(job);
	}

	async reject(
		params: { job: string; reason?: string | undefined },
		context?: CallContext,
	): Promise<JobSummary> {
		const job = await this.open(params.job);
		await this.#parts.decisions.byPerson.reject(job, params.reason, context?.caller);
		return this.#parts.reports.summary(job);
	}

	/**
	 * Aborts a job for good. It ends everywhere if this is the submitter, or a participant that the job cannot do without. Any
	 * other organization only withdraws.
	 */
	async abort(
		params: { job: string; reason?: string | undefined },
		context?: CallContext,
	): Promise<JobSummary> {
		const reason = params.reason ?? DEFAULT_ABORT_REASON;
		const caller = context?.caller;
		const [only, ...others] = this.known.matching(params.job);
		if (only !== undefined && others.length === 0 && this.#parts.setAside.matching(only).length > 0) {
			this.#requireOpen({ jobId: only });
			return this.#parts.setAside.abort(only, reason, caller);
		}

		const job = await this.open(params.job);
		this.#requireOpen(job);

		const endsForAll = job.agreement.mayAbort(job.self);
		if (endsForAll) job.abort(reason);
		// The state changes before anything is awaited, so that no concurrent call can resume the job.
		await Promise.all([
			endsForAll || this.#parts.decisions.responses.respond(job, false, reason, { by: "person", caller }),
			job.pause(),
			this.#parts.progress.setState(job, "aborted", reason, { caller }),
		]);

		for (const { job: part } of partsIn(this.#parts.notes.of(job.jobId)))
			if (this.known.has(part) && !this.#parts.states.hasEnded(part))
				await this.abort({ job: part, reason }, context);
		return this.#parts.reports.summary(job);
	}

	async continue(params: { job: string }): Promise<JobSummary> {
		const job = await this.open(params.job);
		if (!job.agree()) {
			const message = `job ${params.job} is not waiting for consent to continue. Check its state with \`althing job show ${params.job}\``;
			throw new AlthingError("job.not_waiting", message, { job: job.jobId });
		}
		await this.#parts.progress.setState(job, "running");
		return this.#parts.reports.summary(job);
	}

	/** Restarts a waiting or failed job from its journal. */
	async resume(params: { job: string }): Promise<JobSummary> {
		this.#parts.shutdown.refuseNewJobs();
		const job = await this.open(params.job);
		await this.#parts.resumptions.resume(job);
		return this.#parts.reports.summary(job);
	}

	#requireOpen(job: Pick<JobRuntime, "jobId">): void {
		if (isFinal(this.#parts.states.of(job.jobId))) this.#refuseEnded(job.jobId);
	}

	#refuseEnded(jobId: string): never {
		const state = this.#parts.states.of(jobId);
		throw new AlthingError("job.ended", `job ${jobId} is already ${state}`, { job: jobId, state });
	}
}
