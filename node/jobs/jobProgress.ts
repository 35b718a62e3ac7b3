/** Handles the events of running jobs: stores their states, records their rounds and manages their slots. */

import { encodeCanonical, toHex } from "../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../crypto/error.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import { traitsOf } from "../../src/catalog/techniques.ts";
import { minuteText } from "../../src/compliance/sentences.ts";
import { metricsText } from "../../src/techniques/training/evaluation/metricText.ts";
import type { Caller } from "../api/call.ts";
import type { JsonObject } from "../api/common.ts";
import { isDiskFull } from "../api/diskFull.ts";
import { JOB_EVALUATED_EVENT } from "../api/eventTypes.ts";
import type { Hindrance } from "../api/jobs/jobCause.ts";
import { isEnd } from "../api/jobs/jobEnds.ts";
import type { JobState, RoundView } from "../api/jobs/jobs.ts";
import type { Budgets, JobSpending } from "../budget/budgets.ts";
import type { Logger } from "../logging/logger.ts";
import type { NodeMetrics } from "../logging/metrics.ts";
import type { Network } from "../network/port.ts";
import { describeAbort } from "./abortReason.ts";
import { withCohortRule } from "./admission/charterFloor.ts";
import { hasStartedWith } from "./admission/standing.ts";
import { endsJobForAll, endsJobHere, jobErrorOf } from "./runs/failures.ts";
import { agreementEvent, type JobEventData, organizationOf, restartEvent } from "./runs/jobEvents.ts";
import type { FinishedRound, RoundModel } from "./runs/run.ts";
import type { Runs } from "./runs/runs.ts";
import { type CurrentRulesOptions, refusalByCurrentRules } from "./runtime/currentRules.ts";
import type { Departures } from "./runtime/departures.ts";
import type { JobRuntime } from "./runtime/jobRuntime.ts";
import type { JobSlots } from "./runtime/jobSlots.ts";
import { detectOwnDeparture } from "./runtime/ownDeparture.ts";
import type { JobEvent } from "./runtime/surroundings.ts";
import type { Withdrawals } from "./runtime/withdrawals.ts";
import type { JobEntries } from "./state/auditEntries.ts";
import type { ClosedJobs } from "./state/closedJobs.ts";
import type { DueModels } from "./state/dueModels.ts";
import { type JobStates, MISSED } from "./state/jobStates.ts";
import type { MemberAnswers } from "./state/memberAnswers.ts";
import type { RecordKeeping } from "./state/recordKeeping.ts";
import type { RoundHistory } from "./state/roundHistory.ts";
import { roundViewOf, withKnownEpsilon } from "./status/jobViews.ts";
import type { ResultSplits } from "./status/resultSplits.ts";
import type { LocalWork } from "./tasks/localWork.ts";

export interface JobProgressOptions extends CurrentRulesOptions {
	readonly self: { readonly peer: PeerId };
	readonly network: Pick<Network, "announce">;
	readonly budgets: Budgets;
	readonly log: Logger;
	readonly metrics: NodeMetrics;
	readonly nowMs: () => number;
	readonly publish: (event: { type: string; job?: string; data: JsonObject }) => void;
	/** Called with each model that is recorded, and again after a restart. */
	readonly onRound: (job: JobRuntime, model: RoundModel, epsilonSpent: number) => Promise<void>;
}

/** The stores and services that all jobs share. */
interface Parts {
	readonly states: JobStates;
	readonly closed: ClosedJobs;
	readonly history: RoundHistory;
	readonly answers: MemberAnswers;
	readonly slots: JobSlots;
	readonly keeping: RecordKeeping;
	readonly entries: JobEntries;
	readonly work: LocalWork;
	readonly runs: Runs;
	readonly departures: Departures;
	readonly withdrawals: Withdrawals;
	readonly splits: ResultSplits;
	readonly dueModels: DueModels;
	/** See diskPauses.ts. */
	readonly diskPauses: Readonly<Record<"pause" | "pauseIfFull", (job: JobRuntime) => boolean>>;
	/** Throws if a job's result cannot be presented. */
	readonly requireResult: (job: JobRuntime) => Promise<void>;
	/** Called when a job is proposed and needs a decision. */
	readonly onProposed: (job: JobRuntime) => Promise<void>;
	/** Called when a job has ended and released its slot. */
	readonly onEnded: (job: JobRuntime) => void;
}

interface Cause {
	readonly code?: string;
	readonly caller?: Caller | undefined;
}

/** Gossip topic on which coordinators announce certified rounds. */
export const ROUNDS_TOPIC = "rounds";
/**
 * The minimum time between a job's announcements. Every member verifies and forwards each one, but only a
 * lagging node needs them.
 */
const ANNOUNCEMENT_PAUSE_MS = 2000;
const JOINABLE = "the job has started without this organization; approve it to join from a later round";

export class JobProgress {
	readonly #options: JobProgressOptions;
	readonly #parts: Parts;
	/** Jobs that are waiting only for participants to reconnect, with the reason that was given. */
	readonly #outOfReach = new Map<string, string>();
	/** The time of each job's last announcement. */
	readonly #announcedMs = new Map<string, number>();
	/** Jobs that are waiting for members that have stopped, with the reason that was given. */
	readonly #lacking = new Map<string, string>();
	/** Writes the records of each job's last round, unless that has begun. */
	readonly #recorders = new Map<string, () => Promise<void>>();
	/** The changes of state that are still being written. */
	readonly #changes = new Set<Promise<void>>();

	constructor(options: JobProgressOptions, parts: Parts) {
		this.#options = options;
		this.#parts = parts;
	}

	async onEvent(job: JobRuntime, event: JobEvent): Promise<void> {
		const { log, metrics } = this.#options;
		const { states, keeping, withdrawals } = this.#parts;
		switch (event.kind) {
			case "fault": {
				const { peer, code, message, proof } = event.fault;
				log.warn({ job: job.jobId, peer, code }, message);
				metrics.faults.inc({ code });
				this.#publish(job, { type: "job.fault", data: { peer, code, message, proof } });
				return;
			}
			case "failed":
				await this.#recordFailure(job, event.error);
				return;
			case "agreement":
				await this.#onAgreement(job, event.output);
				return;
			case "takenUp": {
				withdrawals.forget(job.jobId);
				if (this.#parts.diskPauses.pauseIfFull(job)) return;

				const isCompleted = states.of(job.jobId) === "completed";
				const refusal = isCompleted ? undefined : await refusalByCurrentRules(job, this.#options);
				if (refusal === undefined) await this.#parts.entries.logDataUse(job);
				else void job.fail(refusal);
				return;
			}
			case "told":
				this.#publish(job, event.event);
				return;
			case "retry":
				metrics.retries.inc();
				withdrawals.noteFailedAttempt(job.jobId);
				this.endHopeless(job);
				if (event.reason !== undefined && states.of(job.jobId) === "running")
					await this.setState(job, "waiting", event.reason);
				return;
			case "restarted":
				metrics.retries.inc();
				await this.#parts.entries.logRestart(job, event);
				this.#publish(job, restartEvent(job.charter, event));
				return;
			case "waits":
				await this.setState(job, "waiting", event.reason);
				return;
			case "continues":
				withdrawals.forgetThroughRound(job.jobId, event.round);
				if (states.of(job.jobId) === "waiting" && !withdrawals.has(job.jobId))
					await this.setState(job, "running");
				// A round can be certified without a participant that the next one needs.
				if (traitsOf(job.spec).fixedSet) await this.noteReach(job);
				return;
			case "withdrawn":
				await this.#onWithdrawn(job, event);
				return;
			case "rejoined":
				withdrawals.forgetThroughRound(job.jobId, event.round);
				return;
			case "split":
				this.#parts.splits.note(job, event.split);
				return;
			case "paid":
				await keeping.recordRelease(
					job,
					{ metrics: {}, seconds: 0 },
					event.payment,
					await keeping.spendingOf(job),
				);
				return;
			case "round":
				await this.#onRound(job, event);
				return;
			case "restored":
				await this.#onRestored(job, event);
				return;
			case "done":
				await this.#onDone(job, event.failure);
				return;
		}
	}

	async #onRestored(
		job: JobRuntime,
		{ model, session }: Extract<JobEvent, { kind: "restored" }>,
	): Promise<void> {
		const { keeping, history, dueModels } = this.#parts;
		const { jobId } = job;
		const { round, stateHash } = model;
		await dueModels.record(jobId, () => this.#recordRestored(job, model));

		// Recovery has completed the history from the journal.
		const view = await history.at(jobId, round);
		if (session !== undefined && view !== undefined)
			await keeping.recoverAttendance(job, view, { ...session, stateHash });
	}

	/** Makes the journal's last model available after a crash, because the job's run may never open again. */
	async recoverModel(job: JobRuntime, model: RoundModel): Promise<void> {
		const { states, dueModels } = this.#parts;
		if (traitsOf(job.spec).model?.isRecordedAfter === undefined || states.hasEnded(job.jobId)) return;
		// A recipient follows the rounds without their states.
		if (job.isRecipient) return;
		await dueModels.holdBack(job.jobId, toHex(model.stateHash), () => this.#recordRestored(job, model));
	}

	async #recordRestored(job: JobRuntime, model: RoundModel): Promise<void> {
		const { spec, jobId } = job;
		const spending = await this.#parts.keeping.spendingAt(
			{ dataset: spec.data.set, jobId, round: model.round },
			traitsOf(spec).promise,
		);
		await this.#options.onRound(job, this.#selectCommonMetrics(job, model), spending?.epsilon ?? 0);
	}

	async #onWithdrawn(
		job: JobRuntime,
		{ code, reason, round }: Extract<JobEvent, { kind: "withdrawn" }>,
	): Promise<void> {
		const error = new AlthingError(code, reason);
		if (endsJobForAll(code)) return job.abort(reason);
		if (endsJobHere(code, traitsOf(job.spec).fixedSet === true)) return void job.fail(error);

		this.#parts.withdrawals.note(job.jobId, { error, round }, this.#options.nowMs());
		await this.setState(job, "waiting", reason);
	}

	/** A job without a result fails, but keeps its run, because lagging participants may still need it. */
	async #onDone(job: JobRuntime, failure: AlthingError | undefined): Promise<void> {
		if (failure !== undefined) return this.#recordFailure(job, failure);
		// A run that is being stopped has no result to check. If the job is resumed, it reports again.
		if (job.paused) return;
		try {
			if (this.#parts.states.of(job.jobId) !== "completed") await this.#parts.requireResult(job);
		} catch (error) {
			return this.#recordFailure(job, error);
		}

		// A closed job's run reports again whenever it is opened.
		if (this.#parts.closed.get(job.jobId)?.summary.state !== "completed")
			await this.setState(job, "completed");
		// Not awaited, because the others may still need this participant to answer.
		void job.guard(() => this.#finish(job));
	}

	async #recordFailure(job: JobRuntime, error: unknown): Promise<void> {
		if (isDiskFull(error) && this.#parts.diskPauses.pause(job)) {
			this.#options.log.warn(
				{ job: job.jobId, err: error },
				"the job is paused, because there was not enough disk space for a write",
			);
			return;
		}
		this.#options.log.error({ job: job.jobId, err: error }, "the job failed on this node");

		const { code, message } = jobErrorOf(error);
		const answers = code === "job.missing_participant" ? await this.#parts.answers.of(job) : [];
		const refusals = [...answers].flatMap(([peer, { accept, reason }]) =>
			accept ? [] : `${organizationOf(job.charter, peer)} refused the job: ${reason.replace(/\.$/, "")}.`,
		);
		await this.setState(job, "failed", [...refusals, message].join(" "), { code });
	}

	/**
	 * Changes a job's state. Durable when it resolves.
	 * @param cause why the job ended, for the audit log
	 */
	setState(job: JobRuntime, state: JobState, reason?: string, cause: Cause = {}): Promise<void> {
		const change = this.#change(job, state, reason, cause).finally(() => this.#changes.delete(change));
		this.#changes.add(change);
		return change;
	}

	/** Resolves when the changes of state that have begun and the newest models are written, so that the store can close. */
	async settled(): Promise<void> {
		await Promise.allSettled(this.#changes);
		await this.#parts.dueModels.flush();
	}

	async #change(job: JobRuntime, state: JobState, given: string | undefined, cause: Cause): Promise<void> {
		const { states, slots, keeping, entries, departures, withdrawals, onEnded } = this.#parts;
		// Any other reason would promise that the job resumes.
		const reason = (state === "waiting" ? this.shortfall(job)?.message : undefined) ?? given;
		if (!states.allows(job.jobId, state) || (state === "running" && withdrawals.lacksDisk(job.jobId))) return;

		const ends = isEnd(state) && states.of(job.jobId) !== state;
		// The state takes effect before it is written. A job that stayed queued meanwhile could get a slot and start again.
		if (isEnd(state)) slots.leave(job.jobId);
		// A postponed release must enter the log before the end does. Its run awaits the records, and reports a failure.
		if (ends)
			this.#recorders
				.get(job.jobId)?.()
				.catch(() => undefined);
		await Promise.all([
			ends && entries.logEnd(job, { state, code: cause.code }, cause.caller),
			states.set(job, state, reason),
		]);
		// An expired job stays closed if the clock is set back.
		if (state === "completed" || state === "expired") job.endAgreement();
		if (states.hasEnded(job.jobId)) {
			// A run that is still stopping would take its resources again.
			if (job.paused && state === "aborted") await job.pause();
			if (ends) await this.#keepLastModel(job);
			this.#forget(job.jobId);
			withdrawals.forget(job.jobId);
			departures.forget(job.jobId);
			onEnded(job);
		}
		await keeping.recordJob(job, state, state === "completed" ? new Date().toISOString() : undefined);
		const data = { state, ...(reason === undefined ? {} : { reason }) };
		this.#publish(job, { type: "job.state", data });
	}

	async #keepLastModel(job: JobRuntime): Promise<void> {
		await this.#parts.dueModels.flush(job.jobId);
		// Only the next round's decision certifies a round, and an hour of training may come before it.
		const model = job.paused ? job.uncertifiedModel : undefined;
		if (model === undefined) return;

		try {
			const spending = await this.#parts.keeping.spendingOf(job);
			await this.#recordModel(job, this.#selectCommonMetrics(job, model), spending?.epsilon ?? 0);
		} catch (error) {
			this.#options.log.error(
				{ job: job.jobId, err: error },
				"could not keep the model of the job's last round",
			);
		}
	}

	/** Ends a proposal whose time has run out. A job that has started goes on, without further joiners. */
	async applyExpiry(job: JobRuntime): Promise<void> {
		const { expiryMs = 0, agreement } = job;
		if (!job.hasExpired || this.#parts.states.of(job.jobId) !== "proposed") return;
		// The job may have started while its recipient was away, so that node's own clock proves nothing.
		if (job.isRecipient && (agreement.started !== undefined || !this.#parts.departures.isUnstartable(job)))
			return;
		if (agreement.started !== undefined) {
			// Its budget and its share of a standing approval are freed, so a later generation must not make it run.
			if (!hasStartedWith(job.self, agreement))
				await Promise.all([job.pause(), this.setState(job, "missed", MISSED)]);
			return;
		}

		const reason = `the proposal expired at ${minuteText(new Date(expiryMs).toISOString())}. To run the job, submit it again`;
		await Promise.all([job.pause(), this.setState(job, "expired", reason)]);
	}

	/** Ends a started job that the rules in force refuse. A job that has not started is checked when it does. */
	async applyAmendment(job: JobRuntime): Promise<void> {
		const isUnderWay = () => job.participates && !this.#parts.states.hasEnded(job.jobId);
		if (!isUnderWay()) return;
		const refusal = await refusalByCurrentRules(job, this.#options);
		if (refusal !== undefined && isUnderWay()) await job.fail(refusal);
	}

	/** Ends a job whose contribution failed, if the others cannot complete a round without this node. */
	endHopeless(job: JobRuntime): void {
		const { withdrawals } = this.#parts;
		if (!withdrawals.has(job.jobId)) return;
		const nowMs = this.#options.nowMs();
		const busy = [...(job.run?.wait?.()?.busy?.keys() ?? [])];
		if (busy.some((peer) => peer !== job.self)) withdrawals.noteProgress(job.jobId, nowMs);

		const failure = withdrawals.failure(job.jobId, job.spec.aggregation, nowMs);
		if (failure !== undefined) void job.fail(failure);
	}

	/** Names the members that a job needs and lacks. What this organization can remedy itself comes before others' absences. */
	shortfall(job: JobRuntime): Hindrance | undefined {
		const { departures, withdrawals } = this.#parts;
		if (withdrawals.lacksDisk(job.jobId)) return departures.notice(job) ?? this.ownHindrance(job);

		const hasOwnCause = withdrawals.has(job.jobId) || job.awaitsAgreement;
		return departures.notice(job) ?? (hasOwnCause ? undefined : departures.absenceNotice(job));
	}

	/** Returns why this organization does not contribute to the job's round, such as a spent budget. */
	ownHindrance({ jobId, self }: JobRuntime): Hindrance | undefined {
		const message = this.#parts.withdrawals.reasonOf(jobId);
		if (message === undefined) return undefined;
		const code = this.#parts.withdrawals.lacksDisk(jobId) ? "disk_full" : "no_contribution";
		return { cause: { code, members: [self] }, message };
	}

	/** Names the participants that a running job needs, and at which it is queued. The job's state stays as it is. */
	queuedElsewhere(job: JobRuntime): Hindrance | undefined {
		return this.#parts.departures.queueNotice(job);
	}

	/** Lets a job continue without absent members, makes it wait for them, or fails it if they are gone for good. */
	async applyDepartures(job: JobRuntime): Promise<void> {
		const { states, departures } = this.#parts;
		const { jobId } = job;
		if (states.hasEnded(jobId)) return;
		const ownDeparture = detectOwnDeparture(this.#options);
		if (ownDeparture !== undefined) return job.fail(ownDeparture);

		const { departed } = job;
		if (departed.length > 0) job.run?.leaveOut?.(departed);
		const failure = departures.failure(job, this.#options.nowMs());
		if (failure !== undefined) return job.fail(failure);
		if (!states.isRunning(jobId)) return;

		const notice = this.shortfall(job)?.message;
		const given = this.#lacking.get(jobId);
		if (notice !== undefined) {
			this.#lacking.set(jobId, notice);
			if (states.reasonOf(jobId) !== notice) await this.setState(job, "waiting", notice);
			return;
		}
		if (this.#lacking.delete(jobId) && states.reasonOf(jobId) === given) await this.setState(job, "running");
		// No link changes for a job that opens while its participants are away.
		await this.noteReach(job);
	}

	/** Marks a job as waiting while too few participants are connected, and as running when they are back. */
	async noteReach(job: JobRuntime): Promise<void> {
		const id = job.jobId;
		const state = this.#parts.states.of(id);
		const reason = job.outOfReach()?.reason;
		const given = this.#outOfReach.get(id);
		const isOutdated = state === "waiting" && given !== reason && given === this.#parts.states.reasonOf(id);
		if (reason !== undefined && (state === "running" || isOutdated)) {
			this.#outOfReach.set(id, reason);
			await this.setState(job, "waiting", reason);
		} else if (reason === undefined && this.#outOfReach.delete(id) && state === "waiting") {
			if (!this.#parts.withdrawals.has(id) && !job.awaitsAgreement) await this.setState(job, "running");
		}
	}

	async #onAgreement(
		job: JobRuntime,
		output: Extract<JobEvent, { kind: "agreement" }>["output"],
	): Promise<void> {
		const event = agreementEvent(job.charter, job.spec.name, output);
		if (event !== undefined) this.#publish(job, event);
		switch (output.kind) {
			case "proposed":
				await this.#parts.onProposed(job);
				return;
			case "response":
				await this.#parts.answers.note(output.response);
				return;
			case "started":
				await this.#onStarted(job, output.generation);
				return;
			case "missed":
				if (this.#parts.states.of(job.jobId) === "proposed") await this.setState(job, "missed", MISSED);
				return;
			case "refused": {
				const { acceptancesNeeded, ownResponse } = job.agreement;
				const isOwnQuery = "query" in job.spec && job.proposal.submitter === job.self;
				const canAskAlone = isOwnQuery && !job.isRecipient && ownResponse?.accept !== false;
				const reason = output.isByNamed
					? output.reason
					: withCohortRule(output.reason, job.charter, acceptancesNeeded, canAskAlone);
				await this.setState(job, "rejected", reason);
				return;
			}
			case "aborted": {
				// Any participant can end a job with a fixed set.
				const by = traitsOf(job.spec).fixedSet ? organizationOf(job.charter, output.by) : undefined;
				await this.setState(job, "aborted", describeAbort(output.reason, by));
				return;
			}
		}
	}

	async #onStarted(job: JobRuntime, generation: number): Promise<void> {
		const { states, slots, entries } = this.#parts;
		const mayRun = !states.hasEnded(job.jobId) || (states.of(job.jobId) === "missed" && !job.paused);
		if (job.isInvolved && mayRun) await entries.logStart(job);
		const state = states.of(job.jobId);
		// This organization withdrew between its approval and the start, and the others would wait for it.
		if (state === "aborted" && traitsOf(job.spec).fixedSet) job.abort("it withdrew before the start");
		// A later generation: more members have joined.
		if (generation > 0 && state !== "proposed" && state !== "missed") return;
		if (job.isInvolved) {
			if (!job.paused && state !== "completed")
				await this.setState(job, slots.enter(job, this.#options.nowMs()) ? "running" : "queued");
			return;
		}
		if (state !== "proposed") return;
		if (!job.agreement.isOpen) await this.setState(job, "missed", MISSED);
		else if (states.reasonOf(job.jobId) !== JOINABLE) await this.setState(job, state, JOINABLE);
	}

	async #onRound(
		job: JobRuntime,
		{ finished, postpone }: Extract<JobEvent, { kind: "round" }>,
	): Promise<void> {
		const { slots, withdrawals, keeping } = this.#parts;
		slots.noteProgress(job.jobId, this.#options.nowMs());
		withdrawals.forgetThroughRound(job.jobId, finished.round);

		const spending = await keeping.spendingOf(job);
		let recorded: Promise<void> | undefined;
		const record = () => (recorded ??= this.#recordRound(job, finished, spending));
		this.#recorders.set(job.jobId, record);
		await (postpone === undefined ? record() : postpone(record));
	}

	async #recordRound(
		job: JobRuntime,
		certified: FinishedRound,
		spending: JobSpending | undefined,
	): Promise<void> {
		const { self } = this.#options;
		const { keeping, entries, history, work } = this.#parts;
		const metrics = work.selectMetrics(job, certified.metrics);
		const finished = { ...this.#selectCommonMetrics(job, certified), metrics };
		const { round, outcome, usage, stateHash } = finished;
		const { rounds: mostRounds } = traitsOf(job.spec);
		const rounds = finished.endsJob ? round + 1 : mostRounds;
		// The final evaluation is a release like any other, but does not count as a round.
		const isEvaluation = round === rounds;
		// A round may be reported after its job has stopped running.
		const isModelDue =
			(traitsOf(job.spec).model?.isRecordedAfter?.(round + 1) ?? true) ||
			this.#parts.states.of(job.jobId) !== "running";
		const epsilonSpent = spending?.epsilon ?? 0;
		const view: RoundView = withKnownEpsilon(job, roundViewOf(finished, epsilonSpent));

		// These records share their writes. The journal keeps the release first, and a restart completes the others.
		await Promise.all([
			entries.logRelease(job, certified, epsilonSpent),
			isEvaluation
				? keeping.recordRelease(job, { ...finished, seconds: usage.seconds }, finished.payment, spending)
				: keeping.recordRound(job, finished, spending),
			traitsOf(job.spec).localMetrics
				? history.putUncertified(job.jobId, view)
				: history.put(job.jobId, view),
			finished.lacksState || this.#recordModel(job, finished, epsilonSpent, isModelDue),
		]);

		if (!isEvaluation) this.#measure(finished);
		if (usage.coordinator === self.peer) this.#announceRound(job.jobId, round, round + 1 >= rounds);
		const { cpuSeconds } = usage;
		const progress = job.run?.progress?.();
		const data = {
			...view,
			outcome,
			stateHash: toHex(stateHash),
			cpuSeconds,
			rounds,
			...(progress && { progress }),
		};
		this.#publish(job, isEvaluation ? evaluatedEvent(view) : { type: "job.round", data });
	}

	#selectCommonMetrics<Model extends RoundModel>(job: JobRuntime, model: Model): Model {
		return { ...model, commonMetrics: this.#parts.work.selectMetrics(job, model.commonMetrics) };
	}

	/** Personalizes the model after the last round. A failure changes nothing, and the next startup retries. */
	async #finish(job: JobRuntime): Promise<void> {
		try {
			if (await job.run?.finish?.()) {
				const message =
					"this organization's personalized model is ready; see `althing model show` for its metrics";
				this.#publish(job, { type: "job.personal", data: { message } });
			}
		} catch (error) {
			const { log } = this.#options;
			log.error({ job: job.jobId, err: error }, "could not finish this organization's personalized model");
		}
		this.#forget(job.jobId);
	}

	#recordModel(job: JobRuntime, model: RoundModel, epsilonSpent: number, isDue = true): Promise<void> {
		const { dueModels } = this.#parts;
		const record = () => this.#options.onRound(job, model, epsilonSpent);
		return isDue
			? dueModels.record(job.jobId, record)
			: dueModels.holdBack(job.jobId, toHex(model.stateHash), record);
	}

	#forget(jobId: string): void {
		const { work, runs } = this.#parts;
		this.#announcedMs.delete(jobId);
		this.#lacking.delete(jobId);
		this.#recorders.delete(jobId);
		Promise.all([runs.forget(jobId), work.forget(jobId)]).catch((error: unknown) =>
			this.#options.log.error({ job: jobId, err: error }, "could not release an ended job's resources"),
		);
	}

	#measure({ outcome, usage }: FinishedRound): void {
		const { metrics } = this.#options;
		metrics.rounds.inc({ outcome });
		metrics.roundSeconds.observe(usage.seconds);
		metrics.roundBytes.inc({ direction: "sent" }, usage.bytesSent);
		metrics.roundBytes.inc({ direction: "received" }, usage.bytesReceived);
	}

	#announceRound(jobId: string, round: number, isLast: boolean): void {
		const { network, log, nowMs } = this.#options;
		if (!isLast && nowMs() - (this.#announcedMs.get(jobId) ?? -Infinity) < ANNOUNCEMENT_PAUSE_MS) return;
		this.#announcedMs.set(jobId, nowMs());
		network.announce(ROUNDS_TOPIC, encodeCanonical({ jobId, round })).catch((error: unknown) => {
			// The announcement is only a hint: members also learn of the round from other messages.
			log.debug({ err: error }, "a round could not be announced");
		});
	}

	#publish(job: JobRuntime, event: JobEventData): void {
		this.#options.publish({ ...event, job: job.jobId });
	}
}

function evaluatedEvent(view: RoundView): JobEventData {
	const message = `final model: ${metricsText(view) ?? "no metrics"}`;
	return { type: JOB_EVALUATED_EVENT, data: { ...view, message } };
}
