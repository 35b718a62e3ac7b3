/** The jobs of one federation on this node: receives proposals, creates their runtimes and handles the RPC's commands. */

import { z } from "zod";
import { decodeCanonical, encodeCanonical } from "../../crypto/encoding/cbor.ts";
import { AlthingError, hasCode } from "../../crypto/error.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import { randomBytes } from "../../crypto/primitives/random.ts";
import {
	decodeAgreementMessage,
	type JobProposal,
	jobIdOf,
	signProposal,
	verifyProposal,
} from "../../protocols/agreement/index.ts";
import { type Charter, charterHash, memberOf } from "../../protocols/federation/index.ts";
import type { NamedMember } from "../../src/audit/memberNames.ts";
import { traitsOf } from "../../src/catalog/techniques.ts";
import { withPeerIds } from "../../src/jobs/keys/memberKeys.ts";
import { type CallContext, type Caller, tokenHolderOf } from "../api/call.ts";
import type { JsonObject } from "../api/common.ts";
import type { JobService } from "../api/jobs/jobService.ts";
import type { JobCheck, JobStatus } from "../api/jobs/jobStatus.ts";
import type { JobDetail, JobState, JobSummary, SubmittedJob } from "../api/jobs/jobs.ts";
import type { CodeReview } from "../api/jobs/trainers.ts";
import { RESTART_COMMANDS } from "../api/restartText.ts";
import { peerNamed, rosterOf } from "../federation/roster.ts";
import { isExcused } from "../network/excuses.ts";
import { messageIn } from "../network/longMessages.ts";
import { MAX_ANNOUNCEMENT_BYTES } from "../network/port.ts";
import type { BeaconOccasion } from "../threshold/requests/jobBeacons.ts";
import { limitsTokens } from "./admission/budgetOutlook.ts";
import { KeyChecks } from "./admission/keyChecks.ts";
import { requireMinimumRecords } from "./admission/minimumRecords.ts";
import { hasRoom, outdated, type UnstartedJob } from "./admission/proposalLimits.ts";
import { type Claim, hasStartedWith } from "./admission/standing.ts";
import { StartingParameters } from "./admission/startingParameters.ts";
import { StudyTrials } from "./admission/studyTrials.ts";
import { SupersededProposals } from "./admission/supersededProposals.ts";
import { TravelingCode } from "./admission/travelingCode.ts";
import { noSuchJob } from "./formerJobs.ts";
import { JobDecisions } from "./jobDecisions.ts";
import { JobDrafts } from "./jobDrafts.ts";
import { JobProgress, ROUNDS_TOPIC } from "./jobProgress.ts";
import { JobReports } from "./jobReports.ts";
import type { JobsOptions } from "./jobsOptions.ts";
import { JournalRecovery } from "./journalRecovery.ts";
import { type ProposedTraining, Protocols } from "./protocols.ts";
import { restoreJobs } from "./restoreJobs.ts";
import { RoundsInFlight } from "./roundsInFlight.ts";
import { organizationOf } from "./runs/jobEvents.ts";
import { channelOf } from "./runs/run.ts";
import { Runs } from "./runs/runs.ts";
import { settlementOf } from "./runs/settlement.ts";
import { type Absence, Absences } from "./runtime/absences.ts";
import { AttendedClock } from "./runtime/attendedClock.ts";
import { Departures } from "./runtime/departures.ts";
import { exactResultsBefore, otherExactJobs } from "./runtime/exactResults.ts";
import { hasExactResult, jobDisclosure } from "./runtime/jobDisclosure.ts";
import { JobRuntime } from "./runtime/jobRuntime.ts";
import { JobSlots } from "./runtime/jobSlots.ts";
import { StartBeacons } from "./runtime/startBeacons.ts";
import { Withdrawals } from "./runtime/withdrawals.ts";
import { JobEntries } from "./state/auditEntries.ts";
import { JobStates } from "./state/jobStates.ts";
import { MemberAnswers } from "./state/memberAnswers.ts";
import { RecordKeeping } from "./state/recordKeeping.ts";
import { RoundHistory } from "./state/roundHistory.ts";
import { SetAsideJobs } from "./state/setAsideJobs.ts";
import { UnreadJobs } from "./state/unreadJobs.ts";
import { CoordinatorWaits } from "./status/coordinatorWaits.ts";
import { type Draft, judgeDraft, ownRefusal } from "./status/jobCheck.ts";
import { showsMetrics } from "./status/jobViews.ts";
import { lostFilesOf } from "./status/lostFiles.ts";
import { schemaFitOf } from "./status/schemaFit.ts";
import type { JobUse } from "./tasks/jobUse.ts";
import { LocalWork } from "./tasks/localWork.ts";

const SLOT_PATIENCE = { firstRoundMs: 5_000, anyRoundMs: 120_000 };
const SLOT_CHECK_MS = 5_000;
/** How long a node that has just started listens before it lets proposals expire. They may have started in time. */
const CATCH_UP_MS = 20_000;
/** A job in these states cannot be resumed or aborted. A `missed` one may still run, and its submitter can abort it. */
const FINAL: readonly JobState[] = ["completed", "aborted", "rejected", "expired"];
const roundAnnouncementSchema = z.strictObject({ jobId: z.string().max(64), round: z.int().min(0) });

export class Jobs implements Omit<JobService, "check"> {
	readonly #options: JobsOptions;
	readonly #jobs = new Map<string, JobRuntime>();
	readonly #resuming = new Map<JobRuntime, Promise<void>>();
	#dropped: Promise<unknown> = Promise.resolve();
	#settling: Promise<unknown> = Promise.resolve();
	readonly #states: JobStates;
	readonly #history: RoundHistory;
	readonly #answers: MemberAnswers;
	readonly #work: LocalWork;
	readonly #keyChecks: KeyChecks;
	readonly #restored = Promise.withResolvers<void>();
	readonly trials: StudyTrials;
	readonly #protocols: Protocols;
	readonly #runs: Runs;
	readonly #slots: JobSlots;
	readonly #departures: Departures;
	readonly #absences: Absences;
	readonly #superseded = new SupersededProposals();
	readonly #withdrawals = new Withdrawals();
	readonly #keeping: RecordKeeping;
	readonly #entries: JobEntries;
	readonly #progress: JobProgress;
	readonly #decisions: JobDecisions;
	readonly #unsubscribe: (() => void)[] = [];
	readonly #starting: StartingParameters;
	readonly #code: TravelingCode;
	readonly #startBeacons: StartBeacons;
	readonly #waits: CoordinatorWaits;
	readonly #recovery: JournalRecovery;
	readonly #reports: JobReports;
	readonly #drafts: JobDrafts;
	readonly #unread: UnreadJobs;
	readonly #setAside: SetAsideJobs;
	readonly #clock = new AttendedClock();
	readonly #openedMs: number;
	#stopping = false;
	#inFlight: RoundsInFlight | undefined;

	private constructor(options: JobsOptions, states: JobStates, history: RoundHistory) {
		this.#options = options;
		this.#openedMs = options.nowMs();
		this.#states = states;
		this.#history = history;
		this.#unread = new UnreadJobs(options.log);
		this.#setAside = new SetAsideJobs(options.store.audit, states);
		this.#answers = new MemberAnswers(options.store);
		const { running, taskSeconds } = options.limits;
		this.#work = new LocalWork({ ...options, taskTimeoutMs: taskSeconds * 1000 });
		this.#keyChecks = new KeyChecks(options.datasets, options.self.peer);
		const othersOf = (job: Pick<JobRuntime, "spec">) => otherExactJobs(job, ...this.#exactJobs());
		this.trials = new StudyTrials(options, othersOf, this.#restored.promise);
		this.#protocols = new Protocols(options, this.#work);
		this.#runs = new Runs(this.#work, options.of);
		this.#slots = new JobSlots(running, SLOT_PATIENCE);
		this.#starting = new StartingParameters({ ...options, models: options.startingModels });
		this.#code = new TravelingCode(options);
		this.#startBeacons = new StartBeacons(options.store, options.beacons);
		this.#waits = new CoordinatorWaits(options);
		this.#keeping = new RecordKeeping(options.store, options.budgets);
		this.#entries = new JobEntries(options);
		this.#absences = new Absences(options);
		this.#departures = new Departures(this.#runs, this.#absences);
		this.#progress = new JobProgress(options, {
			departures: this.#departures,
			states,
			history,
			answers: this.#answers,
			slots: this.#slots,
			keeping: this.#keeping,
			entries: this.#entries,
			work: this.#work,
			runs: this.#runs,
			withdrawals: this.#withdrawals,
			requireResult: (job) => this.#reports.requireResult(job),
			onProposed: (job) => this.#answer(job),
			onEnded: (job) => this.#onEnded(job),
		});
		this.#decisions = new JobDecisions(options, {
			work: this.#work,
			starting: this.#starting,
			code: this.#code,
			keyChecks: this.#keyChecks,
			trials: this.trials,
			progress: this.#progress,
			entries: this.#entries,
			exactResults: (job) => exactResultsBefore(job, ...this.#exactJobs()),
			mayRun: (jobId) => this.#mayRun(jobId),
		});
		this.#recovery = new JournalRecovery(options, {
			history: this.#history,
			runs: this.#runs,
			keeping: this.#keeping,
			states: this.#states,
			entries: this.#entries,
		});
		this.#reports = new JobReports(options, {
			history: this.#history,
			states: this.#states,
			answers: this.#answers,
			decisions: this.#decisions,
			waits: this.#waits,
			slots: this.#slots,
			clock: this.#clock,
			progress: this.#progress,
		});
		this.#drafts = new JobDrafts(options, {
			protocols: this.#protocols,
			decisions: this.#decisions,
			work: this.#work,
		});
	}

	/** Restores every job in the journal. */
	static async open(options: JobsOptions): Promise<Jobs> {
		const { store, nowMs } = options;
		const jobs = new Jobs(options, await JobStates.open(store, nowMs), new RoundHistory(store, options.of));
		jobs.#unsubscribe.push(() => jobs.#clock.stop());

		const unrecovered = await jobs.#recovery.recover();
		await jobs.#work.deleteFilesOfEnded((jobId) => jobs.#states.hasEnded(jobId));
		await restoreJobs(options, {
			states: jobs.#states,
			history: jobs.#history,
			slots: jobs.#slots,
			setAside: jobs.#setAside,
			unrecovered,
			take: (proposal, records) => jobs.#take(proposal, records),
			listen: () => jobs.#listen(),
		});
		jobs.#restoreCommitments();
		jobs.#restored.resolve();
		return jobs;
	}

	/** Counts the costs of accepted jobs. Planning them takes time, so new releases wait and the node's start does not. */
	#restoreCommitments(): void {
		const restoring = [...this.#jobs.values()].map((job) => this.#restoreCommitment(job));
		this.#options.budgets.commitments.awaitRestoring(Promise.all(restoring));
	}

	/** Never rejects, because the job meets the same error when it starts. */
	async #restoreCommitment(job: JobRuntime): Promise<void> {
		const { jobId, agreement } = job;
		if (!agreement.ownResponse?.accept || !this.#mayRun(jobId)) return;

		await this.#decisions.restoreCommitment(job).catch((error: unknown) => {
			this.#options.log.debug({ job: jobId, err: error }, "could not plan an accepted job");
		});
	}

	#mayRun(jobId: string): boolean {
		const job = this.#jobs.get(jobId);
		if (job === undefined || this.#stopping || this.#states.hasEnded(jobId)) return false;
		return job.participates || job.agreement.isOpen;
	}

	#listen(): void {
		const { network } = this.#options;
		this.#unsubscribe.push(
			network.onMessage("agreement/", (from, channel, packet) => {
				const job = this.#jobs.get(channel.slice("agreement/".length));
				if (job !== undefined) job.receiveAgreement(from, packet);
				// The submitter resends a dropped proposal.
				else if (!this.#stopping) this.#receiveUnknown(from, messageIn(packet));
			}),
			...this.#runs.channels.map((prefix) =>
				network.onMessage(prefix, (from, channel, packet) => {
					this.#jobs.get(channel.slice(prefix.length))?.receive(from, packet, channel);
				}),
			),
			this.#starting.serve((jobId) => this.#jobs.get(jobId)),
			this.#code.serve((jobId) => this.#jobs.get(jobId)),
			this.#waits.serve((jobId) => this.#jobs.get(jobId)),
			this.#absences.serve((jobId, asker) => this.#ownAbsence(jobId, asker)),
			network.onAnnouncement(ROUNDS_TOPIC, (from, body) => this.#receiveRoundAnnouncement(from, body)),
			network.onPeerChange((peer, connected) => {
				for (const job of this.#jobs.values()) {
					job.connectivity(peer, connected);
					void job.guard(() => this.#progress.noteReach(job));
				}
			}),
		);
		const slotCheck = setInterval(() => {
			void this.checkStalled();
			this.#settleShares();
			this.#admitNext();
			if ([...this.#jobs.values()].some((job) => this.#needsClock(job))) this.#clock.start();
			else this.#clock.stop();
		}, SLOT_CHECK_MS);
		this.#unsubscribe.push(() => clearInterval(slotCheck));
	}

	/** A proposal that waits for people has no timeouts. */
	#needsClock({ jobId, agreement }: JobRuntime): boolean {
		return this.#states.of(jobId) === "proposed" ? agreement.isDeciding : !this.#states.hasEnded(jobId);
	}

	/**
	 * Finds out what stalled jobs lack, resumes those that have their budget again, and ends those that cannot recover
	 * or have expired. A timer calls it. Never rejects.
	 */
	async checkStalled(): Promise<void> {
		const open = [...this.#jobs.values()].filter(({ jobId }) => !this.#states.hasEnded(jobId));
		await this.#absences.poll(open.filter(({ jobId }) => this.#states.isRunning(jobId)));
		if (this.#stopping) return;

		const hasCaughtUp = this.#nowMs - this.#openedMs >= CATCH_UP_MS;
		const checks = open.map((job) =>
			job.guard(async () => {
				this.#progress.endHopeless(job);
				await this.#progress.applyDepartures(job);
				if (hasCaughtUp) await this.#progress.applyExpiry(job);
			}),
		);
		await Promise.all(checks);
		await Promise.all(open.map((job) => job.guard(() => this.#resumeIfAffordable(job))));
	}

	async #resumeIfAffordable({ jobId }: JobRuntime): Promise<void> {
		const waits = () =>
			!this.#stopping && this.#states.of(jobId) === "waiting" && this.#withdrawals.lacksBudget(jobId);
		if (waits() && (await this.#options.budgets.allowsRefused(jobId)) && waits())
			await this.resume({ job: jobId });
	}

	#ownAbsence(jobId: string, asker: PeerId): Absence | undefined {
		const job = this.#jobs.get(jobId);
		const state = this.#states.of(jobId);
		// Members with slower clocks may have started the job, unknown to this one.
		if (state === "expired") return job && memberOf(job.charter, asker) && "aborted";

		const participants = job?.participants ?? this.#setAside.participantsOf(jobId);
		if (!participants?.includes(asker)) return undefined;
		if (state === "aborted" || state === "failed") return state;
		return this.#withdrawals.has(jobId) ? "withdrawn" : undefined;
	}

	/**
	 * Stops starting new work and lets the current rounds finish.
	 * @returns as {@link RoundsInFlight.finish}
	 */
	drain(deadlineMs: number): Promise<string[]> {
		this.#stopping = true;
		this.#inFlight = new RoundsInFlight(this.#jobs.values(), this.#states, this.#options.log);
		return this.#inFlight.finish(deadlineMs);
	}

	async stop(): Promise<void> {
		this.#stopping = true;
		for (const unsubscribe of this.#unsubscribe) unsubscribe();
		this.#startBeacons.stop();
		this.trials.stop();
		await Promise.all([...this.#jobs.values()].map((job) => job.stop()));
		await this.#progress.settled();
		await Promise.all([this.#dropped, this.#settling]);
	}

	/** Applies the rules and the membership of a new charter version to the jobs under way. */
	charterChanged(): void {
		if (this.#stopping) return;
		this.applyRules();
		for (const job of this.#jobs.values()) {
			job.charterChanged();
			void job.guard(() => this.#progress.applyDepartures(job));
		}
	}

	/** Fails the jobs under way that may no longer use this organization's records. */
	applyRules(): void {
		if (this.#stopping) return;
		for (const job of this.#jobs.values()) void job.guard(() => this.#progress.applyAmendment(job));
	}

	/** The members that a new job can name. */
	get roster(): NamedMember[] {
		return rosterOf(this.#options.charter());
	}

	get running(): number {
		return [...this.#jobs.keys()].filter((jobId) => this.#states.isRunning(jobId)).length;
	}

	/** Whether a job is in the state `waiting`. */
	isStalled(jobId: string): boolean {
		return this.#states.of(jobId) === "waiting";
	}

	/** Returns each job's use of the worker threads, and the queued jobs. */
	load(): { readonly uses: readonly JobUse[]; readonly queued: readonly string[] } {
		return { uses: this.#work.uses.all(), queued: this.#slots.queue };
	}

	/** Returns the state with this hash (hex) from a running job's memory, even if it is missing on disk. */
	state(hash: string): Uint8Array | undefined {
		for (const { run } of this.#jobs.values()) {
			const state = run?.held?.(hash);
			if (state !== undefined) return state;
		}
		return undefined;
	}

	/** Whether a beacon may be drawn: this node knows that the job's start, or the round's sum, is decided. */
	isDue({ jobId, round }: BeaconOccasion): boolean {
		const job = this.#jobs.get(jobId);
		if (round === undefined) return job?.agreement.started !== undefined;
		return job?.run?.isDecided?.(round) === true;
	}

	/** Returns the ids of the jobs that used a dataset. */
	using(dataset: string): string[] {
		const restored = [...this.#jobs.values()].map(({ jobId, spec }) => ({
			id: jobId,
			dataset: spec.data.set,
		}));
		return [...restored, ...this.#setAside.list()]
			.filter((job) => job.dataset === dataset)
			.map(({ id }) => id);
	}

	/** The dataset of each job that has started with this organization's records and has an exact disclosure. */
	datasetsWithExactResults(): string[] {
		const restored = [...this.#jobs.values()].filter(hasExactResult).map((job) => job.spec.data.set);
		return [...restored, ...this.#setAside.withExactResults().map(({ dataset }) => dataset)];
	}

	/** Returns the ids of a dataset's jobs that {@link abort} would stop. */
	abortable(dataset: string): string[] {
		return this.using(dataset).filter((jobId) => !FINAL.includes(this.#states.of(jobId)));
	}

	/** Whether any job id starts with this prefix. */
	has(prefix: string): boolean {
		return this.#matching(prefix).length > 0;
	}

	#matching(prefix: string): string[] {
		return [
			...[...this.#jobs.keys()].filter((jobId) => jobId.startsWith(prefix)),
			...this.#setAside.matching(prefix),
		];
	}

	/**
	 * Returns the job whose id starts with this prefix.
	 * @throws AlthingError `job.not_found` unless exactly one matches, or `job.upgrade_needed`
	 */
	find(prefix: string): JobRuntime {
		const exact = this.#jobs.get(prefix);
		if (exact !== undefined) return exact;
		const found = [...this.#jobs.values()].filter((job) => job.jobId.startsWith(prefix));
		const [only] = found;
		if (only === undefined) {
			this.#setAside.refuse(prefix);
			this.#unread.refuse(prefix);
		}
		if (only === undefined || found.length > 1) throw noSuchJob(prefix, found.length);
		return only;
	}

	async submit(params: { spec: JsonObject }, context?: CallContext): Promise<SubmittedJob> {
		this.#refuseWhileStopping();
		const { self, federationId, budgets } = this.#options;
		const charter = this.#options.charter();
		const draft = await this.#draftBy(context?.caller, params.spec, charter);
		const { spec: resolved } = draft;
		const refusal = await ownRefusal(draft, this.#decisions);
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
		this.#refuseWhileStopping();
		const job = this.#take(proposal, [], context?.caller);
		return {
			...(await this.#reports.summary(job)),
			disclosure: jobDisclosure(job, self.peer),
			...refusal,
			...(notices.length === 0 ? {} : { notices }),
		};
	}

	/**
	 * Drafts a job for its caller, whose token's limits apply to a job that is charged.
	 * @throws AlthingError `rpc.forbidden` for a sign-in, which would escape the limit on the same person's token
	 */
	async #draftBy(caller: Caller | undefined, spec: JsonObject, charter: Charter): Promise<Draft> {
		const draft = await this.#drafts.draft(spec, charter);
		if (caller === undefined || draft.plan.total.length === 0) return draft;

		const needsToken =
			caller.role !== "admin" && limitsTokens(this.#options.budgets.ledger, draft.spec.data.set);
		return { ...draft, token: needsToken ? tokenHolderOf(caller) : caller.tokenName };
	}

	/** Returns this organization's verdict on a draft, with its cost. Throws as {@link submit} does. */
	async judge(spec: JsonObject, caller?: Caller): Promise<JobCheck> {
		const { charter, datasets, offersOf } = this.#options;
		const draft = await this.#draftBy(caller, spec, charter());
		const schemas = offersOf && schemaFitOf(draft, { own: datasets.get(draft.spec.data.set), offersOf });
		return { ...(await judgeDraft(draft, this.#decisions)), ...(schemas && { schemas }) };
	}

	async keys(...[params, { caller }]: Parameters<JobService["keys"]>): ReturnType<JobService["keys"]> {
		const { spec } =
			"job" in params
				? this.find(params.job)
				: await this.#drafts.draft(params.spec, this.#options.charter());
		return this.#keyChecks.report(spec, caller.role, "job" in params);
	}

	#exactJobs() {
		const { budgets, former } = this.#options;
		const { jobs = [], unreadable = [] } = former?.withExactResults() ?? {};
		const known = {
			ledger: budgets.ledger,
			setAside: [...unreadable, ...this.#setAside.withExactResults()],
			knownSince: (jobId: string) => this.#states.knownSince(jobId) ?? former?.knownSince(jobId),
		};
		return [[...jobs, ...this.#jobs.values()], known] as const;
	}

	async plan({ spec, ...given }: Parameters<JobService["plan"]>[0]): ReturnType<JobService["plan"]> {
		return this.#protocols.compared(this.#withPeerIds(spec), given);
	}

	/** See {@link Protocols.training}. */
	async training(spec: JsonObject): Promise<ProposedTraining | undefined> {
		return this.#protocols.training(this.#withPeerIds(spec));
	}

	#withPeerIds(spec: JsonObject): JsonObject {
		return withPeerIds(spec, (text) => peerNamed(this.roster, text));
	}

	/** Returns the jobs that need approval, or consent to continue. */
	waitingForPerson(): JobRuntime[] {
		return [...this.#jobs.values()].filter(
			(job) =>
				!this.#states.hasEnded(job.jobId) && (job.awaitsAgreement || this.#decisions.isLeftToPerson(job)),
		);
	}

	/** Accepts the waiting jobs that a standing approval now covers, in the order of their arrival. Never rejects. */
	async reconsider(): Promise<void> {
		const undecided = [...this.#jobs.values()].filter(({ agreement }) => agreement.ownResponse === undefined);
		for (const job of undecided)
			if (!this.#stopping && !this.#states.hasEnded(job.jobId))
				await job.guard(() => this.#decisions.reconsider(job));
	}

	/** Returns a job that awaits approval as a standing approval sees it. */
	claimOf(params: { job: string }): Claim | undefined {
		const job = this.find(params.job);
		return this.#decisions.isLeftToPerson(job) ? this.#decisions.claimOf(job) : undefined;
	}

	/** Settles the shares of standing approvals whose jobs can no longer run. */
	#settleShares(): void {
		const { approvals } = this.#options;
		if (approvals === undefined || this.#stopping) return;

		for (const job of approvals.unsettled().flatMap((jobId) => this.#jobs.get(jobId) ?? [])) {
			const hasStarted = hasStartedWith(job.self, job.agreement) || this.#isCompleted(job);
			const mayResume = this.#states.of(job.jobId) === "failed" && (hasStarted || job.agreement.isOpen);
			// A closed agreement is not enough: this node may yet learn that the job started before it expired.
			if (!this.#states.hasEnded(job.jobId) || mayResume) continue;

			const settled = job.guard(() => approvals.settle(job, hasStarted));
			this.#settling = Promise.all([this.#settling, settled]);
			if (!hasStarted) void settled.then(() => this.reconsider());
		}
	}

	completed(): JobRuntime[] {
		return [...this.#jobs.values()].filter((job) => this.#isCompleted(job));
	}

	async list(): Promise<JobSummary[]> {
		const summaries = await Promise.all([...this.#jobs.values()].map((job) => this.#reports.summary(job)));
		return [...summaries, ...this.#setAside.list()].sort((a, b) => (a.createdAt < b.createdAt ? 1 : -1));
	}

	async show(params: { job: string }, context?: CallContext): Promise<JobDetail> {
		const job = this.find(params.job);
		return this.#withLostFiles(await this.#reports.show(job), job, context);
	}

	/** See {@link TravelingCode.review}. */
	async code(params: { job: string }): Promise<CodeReview | undefined> {
		return this.#code.review(this.find(params.job));
	}

	async status(params: { job: string }, context?: CallContext): Promise<JobStatus> {
		const job = this.find(params.job);
		return this.#withLostFiles(await this.#reports.status(job), job, context);
	}

	/** Names the files that a job lacks, to the operator alone. The stored reason has no paths. */
	async #withLostFiles<View extends JobSummary>(
		view: View,
		job: JobRuntime,
		context?: CallContext,
	): Promise<View> {
		const lacksFiles = this.#withdrawals.lacksFiles(job.jobId) || hasCode(job.lastError, "data.changed");
		if (!lacksFiles || context?.caller.role !== "admin" || view.reason === undefined) return view;
		const files = await lostFilesOf(this.#options.datasets, job);
		return files === undefined ? view : { ...view, reason: `${files}. ${view.reason}` };
	}

	async rounds(params: { job: string; first: number }): ReturnType<JobService["rounds"]> {
		return this.#reports.rounds(this.find(params.job), params.first);
	}

	async showsMetrics(params: { job: string }, { caller }: Pick<CallContext, "caller">): Promise<boolean> {
		return showsMetrics(this.find(params.job).spec, caller.role);
	}

	/** Answers by policy, or with the refusal that an abort could not send while the job was set aside or had failed. */
	async #answer(job: JobRuntime): Promise<void> {
		if (this.#states.of(job.jobId) !== "aborted") return this.#decisions.decide(job);
		if (job.needsRestart) return;
		await this.#decisions.respond(job, false, this.#states.reasonOf(job.jobId) ?? "", { by: "person" });
	}

	async approve(params: { job: string }, context?: CallContext): Promise<JobSummary> {
		const job = this.find(params.job);
		// An approval would use up quotas for nothing.
		if (this.#states.of(job.jobId) === "failed") this.#departures.requireNone(job);
		if (this.#states.of(job.jobId) === "aborted") await this.#answer(job);
		await this.#decisions.approve(job, context?.caller);
		return this.#reports.summary(job);
	}

	async reject(
		params: { job: string; reason?: string | undefined },
		context?: CallContext,
	): Promise<JobSummary> {
		const job = this.find(params.job);
		await this.#decisions.reject(job, params.reason, context?.caller);
		return this.#reports.summary(job);
	}

	/**
	 * Aborts a job for good. It ends everywhere if this is the submitter, or a participant that the job cannot do without. Any
	 * other organization only withdraws.
	 */
	async abort(
		params: { job: string; reason?: string | undefined },
		context?: CallContext,
	): Promise<JobSummary> {
		const reason = params.reason ?? "aborted by its operator";
		const caller = context?.caller;
		const [only, ...others] = this.#matching(params.job);
		if (only !== undefined && others.length === 0 && !this.#jobs.has(only)) {
			this.#requireOpen({ jobId: only });
			return this.#setAside.abort(only, reason, caller);
		}

		const job = this.find(params.job);
		this.#requireOpen(job);

		const endsForAll = job.agreement.mayAbort(job.self);
		if (endsForAll) job.abort(reason);
		// The state changes before anything is awaited, so that no concurrent call can resume the job.
		await Promise.all([
			endsForAll || this.#decisions.respond(job, false, reason, { by: "person", caller }),
			job.pause(),
			this.#progress.setState(job, "aborted", reason, { caller }),
		]);
		return this.#reports.summary(job);
	}

	async continue(params: { job: string }): Promise<JobSummary> {
		const job = this.find(params.job);
		if (!job.agree()) {
			const message = `job ${params.job} is not waiting for consent to continue. Check its state with \`althing job show\``;
			throw new AlthingError("job.not_waiting", message, { job: job.jobId });
		}
		await this.#progress.setState(job, "running");
		return this.#reports.summary(job);
	}

	/** Restarts a waiting or failed job from its journal. Concurrent calls share one restart. */
	async resume(params: { job: string }): Promise<JobSummary> {
		this.#refuseWhileStopping();
		const job = this.find(params.job);
		if (!this.#resuming.has(job))
			this.#resuming.set(
				job,
				this.#restart(job).finally(() => this.#resuming.delete(job)),
			);
		await this.#resuming.get(job);
		return this.#reports.summary(job);
	}

	async #restart(job: JobRuntime): Promise<void> {
		this.#requireResumable(job);
		const state = this.#states.of(job.jobId);
		if (state !== "waiting" && state !== "failed") return;

		if (state === "failed") await this.#requireMembers(job);

		await job.pause();
		await job.settled();
		if (this.#states.of(job.jobId) === "failed") await this.#reconcile(job);
		// The job may have started while it was halted.
		if (job.participates) await this.#entries.logStart(job);
		// The job may have been aborted in the meantime.
		this.#requireResumable(job);

		const started = job.participates;
		if (started && this.#slots.enter(job, this.#nowMs)) await this.#takeUp(job);
		else {
			job.unpause();
			await this.#progress.setState(job, started ? "queued" : "proposed");
			await this.#restoreCommitment(job);
			if (job.agreement.ownResponse === undefined) await job.guard(() => this.#decisions.decide(job));
		}
	}

	/** @throws AlthingError `job.ended` if the job failed because a member is gone for good */
	async #requireMembers({ jobId }: JobRuntime): Promise<void> {
		const [ended] = await this.#options.store.audit.latest(1, { types: ["job.ended"], job: jobId });
		if (ended?.facts.code !== "job.member_gone") return;

		const message = `job ${jobId} cannot be resumed. ${this.#states.reasonOf(jobId)}`;
		throw new AlthingError("job.ended", message, { job: jobId, state: "failed" });
	}

	/** Completes the records of a round that was certified just before the job failed. */
	async #reconcile(job: JobRuntime): Promise<void> {
		const { jobId, spec } = job;
		const kind = this.#runs.of(spec);
		const written = await this.#recordsOf(channelOf(kind, jobId));
		if (written.length > 0) await this.#recovery.recoverJob(jobId, kind, written, settlementOf(spec));
	}

	/** @throws AlthingError `job.ended` */
	#requireResumable({ jobId, agreement, needsRestart }: JobRuntime): void {
		const state = this.#states.of(jobId);
		const facts = { job: jobId, state };
		if (FINAL.includes(state) || agreement.aborted !== undefined || agreement.ownResponse?.accept === false)
			throw new AlthingError(
				"job.ended",
				`job ${jobId} is ${state} and cannot be resumed. Submit a new job instead`,
				facts,
			);
		if (needsRestart)
			throw new AlthingError(
				"job.ended",
				`job ${jobId} must be restored from the journal. Restart the node (${RESTART_COMMANDS}), then resume it`,
				facts,
			);
	}

	/** Runs a job that has a slot. Never rejects. */
	async #takeUp(job: JobRuntime): Promise<void> {
		try {
			job.unpause();
			await this.#progress.setState(job, "running");
			await job.resume();
		} catch (error) {
			await job.fail(error);
		}
	}

	async #recordsOf(kind: string): Promise<readonly Uint8Array[]> {
		const records: Uint8Array[] = [];
		for await (const record of this.#options.store.journal.replay(kind)) records.push(record.body);
		return records;
	}

	/** Starts the queued jobs that get a slot. */
	#admitNext(): void {
		if (this.#stopping) return;
		for (const id of this.#slots.next(this.#nowMs)) {
			const job = this.#jobs.get(id);
			if (job !== undefined && !job.paused) void this.#takeUp(job);
		}
	}

	get #nowMs(): number {
		return this.#options.nowMs();
	}

	#refuseWhileStopping(): void {
		if (!this.#stopping) return;
		throw new AlthingError(
			"rpc.stopping",
			"The node is shutting down and cannot start a job. Try again after it restarts.",
		);
	}

	#requireOpen(job: Pick<JobRuntime, "jobId">): void {
		const state = this.#states.of(job.jobId);
		if (FINAL.includes(state)) {
			throw new AlthingError("job.ended", `job ${job.jobId} is already ${state}`, { job: job.jobId, state });
		}
	}

	/**
	 * Creates and opens the runtime of a proposal.
	 * @param caller the submitter, if the job was submitted on this node
	 */
	#take(proposal: JobProposal, agreementRecords: readonly Uint8Array[], caller?: Caller): JobRuntime {
		const options = this.#options;
		const charter = options.charterByHash(proposal.charterHash);
		if (charter === undefined) {
			throw new AlthingError(
				"job.unknown_charter",
				"the job refers to a charter version that this node has not received yet. Try again after the node has caught up",
			);
		}
		const jobId = jobIdOf(proposal);
		// Started only when there is a job, because it wakes the node ten times a second.
		this.#clock.start();
		const job = new JobRuntime(
			proposal,
			{
				self: options.self,
				network: options.network,
				log: options.log.child({ job: jobId.slice(0, 12) }),
				nowMs: options.nowMs,
				attendedMs: () => this.#clock.nowMs(),
				charter,
				currentCharter: options.charter,
				beacons: options.beacons,
				startBeacon: (start) => this.#startBeacons.draw(start),
				characteristics: options.characteristics,
				timing: options.timing,
				gatherMs: options.gatherMs,
				resultsDirectory: options.resultsDirectory,
				journal: options.store.journal,
				recordsOf: (kind) => this.#recordsOf(kind),
				startingParameters: (runtime) => this.#starting.fetch(runtime),
				requireMinimumRecords: (runtime) => requireMinimumRecords(runtime, options.datasets),
				blobs: options.store.blobs,
				plan: (spec, who) =>
					// A completed job is planned only for display, so the current limits do not apply.
					this.#states.of(jobId) === "completed"
						? this.#work.plan(spec, who, proposal.submitter)
						: this.#decisions.planAndCommit(jobId, spec, who, proposal.submitter),
				admitted: (runtime) =>
					!this.#stopping &&
					(this.#slots.holds(runtime.jobId) || (this.#isCompleted(runtime) && !this.#isOver(runtime))),
				isOver: (runtime) => this.#isOver(runtime),
				runs: this.#runs,
				onEvent: (runtime, event) => {
					if (this.#needsClock(runtime) && !this.#stopping) this.#clock.start();
					if (event.kind === "agreement" && event.output.kind === "started") this.#offerAgain(runtime);
					this.#inFlight?.check(runtime);
					return this.#progress.onEvent(runtime, event);
				},
				onFatal: options.onFatal,
			},
			{
				agreement: agreementRecords,
				run: this.#runs.prefixes.flatMap((prefix) => options.records.get(prefix + jobId) ?? []),
			},
			{ paused: this.#states.isStopped(jobId) },
		);
		this.#jobs.set(jobId, job);
		if (["completed", "expired", "missed"].includes(this.#states.of(jobId))) job.agreement.end();
		// Not awaited: the proposal is journaled after this entry, and before any message about the job is sent.
		if (agreementRecords.length === 0) void job.guard(() => this.#entries.logProposal(job, caller));
		job.open();
		return job;
	}

	#isCompleted({ jobId }: JobRuntime): boolean {
		return this.#states.of(jobId) === "completed";
	}

	/** Whether nothing is left to do. A completed job may still have to personalize its model. */
	#isOver(job: JobRuntime): boolean {
		return this.#isCompleted(job) && !traitsOf(job.spec).personalizes;
	}

	#receiveUnknown(from: PeerId, body: Uint8Array): void {
		const { log, federationId, network } = this.#options;
		try {
			const message = decodeAgreementMessage(body);
			if (message.kind !== "proposal") return;
			const { proposal } = message;
			if (proposal.federationId !== federationId || !verifyProposal(proposal)) {
				log.warn({ peer: from }, "dropped a job proposal that failed verification");
				return;
			}
			const jobId = jobIdOf(proposal);
			if (this.has(jobId) || this.#states.isForgotten(jobId) || this.#options.former?.has(jobId)) return;
			const charter = this.#options.charterByHash(proposal.charterHash);
			const current = this.#options.charter();
			const isSuperseded = charter !== undefined && charter.version < current.version - 1;
			if (isSuperseded && !this.#superseded.vouch(from, jobId, current)) {
				log.warn({ peer: from }, "dropped a job proposal under a superseded charter");
				return;
			}
			// Limits are per submitter, and keys are free to create. Each accepted proposal adds an audit entry.
			if (charter !== undefined && memberOf(charter, proposal.submitter) === undefined) {
				log.warn({ peer: from }, "dropped a job proposal from a non-member");
				return;
			}
			if (!hasRoom(this.#unstartedOf(proposal.submitter), this.#nowMs)) {
				log.warn(
					{ peer: from, submitter: proposal.submitter },
					"dropped a job proposal because its submitter has too many unstarted jobs",
				);
				return;
			}
			this.#takeProposed(from, proposal);
		} catch (error) {
			if (!isExcused(network, from, error)) log.warn({ peer: from, err: error }, "dropped a job message");
		}
	}

	/** @throws AlthingError as {@link #take} does, unless a newer build sent a job that this one cannot read */
	#takeProposed(from: PeerId, proposal: JobProposal): void {
		try {
			this.#take(proposal, []);
		} catch (error) {
			if (!hasCode(error, "job.invalid") || !this.#options.network.versions?.excuses(from)) throw error;
			this.#unread.note(jobIdOf(proposal), organizationOf(this.#options.charter(), proposal.submitter));
		}
	}

	/** Returns a member's unstarted jobs, oldest first. */
	#unstartedOf(submitter: PeerId): UnstartedJob[] {
		return [...this.#jobs.values()]
			.filter(
				({ proposal, agreement }) => proposal.submitter === submitter && agreement.started === undefined,
			)
			.map(({ jobId, arrivedMs }) => {
				const atMs = this.#states.of(jobId) === "expired" ? arrivedMs : this.#states.endedMs(jobId);
				return { jobId, ...(this.#states.hasEnded(jobId) ? { ended: { atMs } } : {}) };
			});
	}

	/** Forgets a job, keeping only a marker so that it is never restored. */
	#drop(jobId: string): void {
		const job = this.#jobs.get(jobId);
		if (job === undefined) return;
		this.#jobs.delete(jobId);
		const forgotten = job.guard(async () => {
			await Promise.all([job.stop(), this.#states.forget(job), this.#answers.forget(jobId)]);
		});
		this.#dropped = Promise.all([this.#dropped, forgotten]);
	}

	/** Handles a coordinator's announcement of a certified round. A lagging node requests the result. */
	#receiveRoundAnnouncement(from: PeerId, body: Uint8Array): void {
		let announced: z.infer<typeof roundAnnouncementSchema>;
		try {
			announced = roundAnnouncementSchema.parse(decodeCanonical(body, MAX_ANNOUNCEMENT_BYTES));
		} catch (error) {
			this.#options.log.warn({ peer: from, err: error }, "dropped a malformed announcement");
			return;
		}
		this.#jobs.get(announced.jobId)?.catchUpToRound(from, announced.round);
	}

	/** Call when a job is no longer proposed. If it is this node's, the others have room for one that they dropped. */
	#offerAgain({ proposal: { submitter }, self }: JobRuntime): void {
		if (submitter !== self) return;
		for (const { jobId, ended } of this.#unstartedOf(self))
			if (ended === undefined) this.#jobs.get(jobId)?.offerAgain();
	}

	/** Gives the job's slot to the next job, and prunes its submitter's ended proposals. */
	#onEnded(job: JobRuntime): void {
		const { submitter } = job.proposal;
		if (job.agreement.started === undefined) this.#offerAgain(job);
		this.#admitNext();
		this.#settleShares();
		if (submitter !== this.#options.self.peer)
			for (const id of outdated(this.#unstartedOf(submitter))) this.#drop(id);
	}
}
