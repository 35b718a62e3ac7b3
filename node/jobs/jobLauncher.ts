/** Creates a job's runtime, connected to this node's data, budget and network, and runs it when it gets a slot. */

import { AlthingError } from "../../crypto/error.ts";
import { type JobProposal, jobIdOf } from "../../protocols/agreement/index.ts";
import { traitsOf } from "../../src/catalog/techniques.ts";
import type { Caller } from "../api/call.ts";
import { requireMinimumRecords } from "./admission/minimumRecords.ts";
import { requireSameRecords } from "./admission/partRules.ts";
import type { JobDecisions } from "./decisions/index.ts";
import type { JobProgress } from "./jobProgress.ts";
import type { JobsOptions } from "./jobsOptions.ts";
import { removedRunOf } from "./runs/removedRun.ts";
import { JobRuntime } from "./runtime/jobRuntime.ts";
import type { SharedParts } from "./sharedParts.ts";

interface Parts extends SharedParts {
	readonly decisions: JobDecisions;
	readonly progress: JobProgress;
	/** Called when a job's start is certified. */
	readonly onStarted: (job: JobRuntime) => void;
	/** Called for each output of a job's agreement. */
	readonly onAgreement: (job: JobRuntime) => void;
}

export class JobLauncher {
	readonly #options: JobsOptions;
	readonly #parts: Parts;

	constructor(options: JobsOptions, parts: Parts) {
		this.#options = options;
		this.#parts = parts;
	}

	/**
	 * Creates and opens the runtime of a proposal.
	 * @param caller the submitter, if the job was submitted on this node
	 */
	open(proposal: JobProposal, agreementRecords: readonly Uint8Array[], caller?: Caller): JobRuntime {
		const { runs, clock, entries } = this.#parts;
		const jobId = jobIdOf(proposal);
		const run = runs.prefixes.flatMap((prefix) => this.#options.records.get(prefix + jobId) ?? []);
		const job = this.#create(proposal, { agreement: agreementRecords, run });

		// Started only when there is a job, because it wakes the node ten times a second.
		clock.start();
		// Not awaited: the proposal is journaled after this entry, and before any message about the job is sent.
		if (agreementRecords.length === 0) void job.guard(() => entries.logProposal(job, caller));
		job.open();
		return job;
	}

	/** Creates the runtime of a closed job. Its run reads its own records, if it is needed. */
	reopen(proposal: JobProposal, agreementRecords: readonly Uint8Array[]): JobRuntime {
		const job = this.#create(proposal, { agreement: agreementRecords, run: undefined });
		// The records do not say that others have refused or finished the job.
		if (this.#parts.closed.get(job.jobId)?.isOpen === false) job.agreement.end();

		job.reopen();
		return job;
	}

	#create(proposal: JobProposal, records: ConstructorParameters<typeof JobRuntime>[2]): JobRuntime {
		const { states, runs, clock, shutdown, notes } = this.#parts;
		const options = this.#options;
		const charter = options.charterByHash(proposal.charterHash);
		if (charter === undefined) {
			throw new AlthingError(
				"job.unknown_charter",
				"the job refers to a charter version that this node has not received yet. Try again after the node has caught up",
			);
		}
		const jobId = jobIdOf(proposal);
		const job = new JobRuntime(
			proposal,
			{
				self: options.self,
				network: options.network,
				log: options.log.child({ job: jobId.slice(0, 12) }),
				nowMs: options.nowMs,
				attendedMs: () => clock.nowMs(),
				charter,
				currentCharter: options.charter,
				beacons: options.beacons,
				startBeacon: (start) => this.#parts.startBeacons.draw(start),
				characteristics: options.characteristics,
				timing: options.timing,
				gatherMs: options.gatherMs,
				resultsDirectory: options.resultsDirectory,
				journal: options.store.journal,
				recordsOf: (kind) => this.recordsOf(kind),
				startingParameters: (runtime) => this.#parts.starting.fetch(runtime),
				boundTo: () => notes.of(notes.wholeOf(jobId)).part?.members,
				isFromAdmin: (id) => notes.of(id).isFromAdmin === true,
				declinedAnalyses: () => notes.of(jobId).declined?.analyses,
				requireRecords: async (runtime) => {
					requireSameRecords(runtime, notes, options.datasets);
					await requireMinimumRecords(runtime, options.datasets);
				},
				blobs: options.store.blobs,
				plan: (spec, who) =>
					// A completed job is planned only for display, so the current limits do not apply.
					states.of(jobId) === "completed"
						? this.#parts.work.plan(spec, who, proposal.submitter)
						: this.#parts.decisions.costs.planAndCommit(jobId, spec, who, proposal.submitter),
				admitted: (runtime) => !shutdown.hasBegun && this.#isAdmitted(runtime),
				isOver: (runtime) => this.#isOver(runtime),
				runs,
				removedRun: () => removedRunOf(options.store, jobId, states.of(jobId) === "completed"),
				onEvent: (runtime, event) => {
					if (this.#needsClock(runtime) && !shutdown.hasBegun) clock.start();
					if (event.kind === "agreement" && event.output.kind === "started") this.#parts.onStarted(runtime);
					if (event.kind === "agreement") this.#parts.onAgreement(runtime);
					shutdown.check(runtime);
					return this.#parts.progress.onEvent(runtime, event);
				},
				onFatal: options.onFatal,
			},
			records,
			{ paused: states.isStopped(jobId) },
		);
		this.#parts.known.add(job);
		if (["completed", "expired", "missed"].includes(states.of(jobId))) job.agreement.end();
		return job;
	}

	#isAdmitted(job: JobRuntime): boolean {
		const { slots, states } = this.#parts;
		if (job.isRecipient) return states.isRunning(job.jobId);
		return slots.holds(job.jobId) || (this.#isCompleted(job) && !this.#isOver(job));
	}

	#isCompleted({ jobId }: JobRuntime): boolean {
		return this.#parts.states.of(jobId) === "completed";
	}

	/** Whether nothing is left to do. A completed job may still have to personalize its model, unless it was closed. */
	#isOver(job: JobRuntime): boolean {
		const wasClosed = this.#parts.closed.get(job.jobId) !== undefined;
		return this.#isCompleted(job) && (wasClosed || !traitsOf(job.spec).personalizes);
	}

	/** Runs the attended clock only while some job has timeouts. */
	adjustClock(): void {
		const { known, clock } = this.#parts;
		if (known.all().some((job) => this.#needsClock(job))) clock.start();
		else clock.stop();
	}

	/** A proposal that waits for people has no timeouts. */
	#needsClock({ jobId, agreement }: JobRuntime): boolean {
		const { states } = this.#parts;
		return states.of(jobId) === "proposed" ? agreement.isDeciding : !states.hasEnded(jobId);
	}

	/** Starts the queued jobs that get a slot. */
	admitNext(): void {
		const { known, slots, shutdown } = this.#parts;
		if (shutdown.hasBegun) return;
		for (const id of slots.next(this.#options.nowMs())) {
			const job = known.get(id);
			if (job !== undefined && !job.paused) void this.takeUp(job);
		}
	}

	/** Runs a job that has a slot. Never rejects. */
	async takeUp(job: JobRuntime): Promise<void> {
		try {
			job.unpause();
			await this.#parts.progress.setState(job, "running");
			await job.resume();
		} catch (error) {
			await job.fail(error);
		}
	}

	async recordsOf(kind: string): Promise<readonly Uint8Array[]> {
		const records = await Array.fromAsync(this.#options.store.journal.replay(kind), ({ body }) => body);
		return records;
	}
}
