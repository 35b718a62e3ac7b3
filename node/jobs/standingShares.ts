/** Lets waiting jobs take a share of a standing approval, and settles the shares of the jobs that have ended. */

import { isCurrentProposal } from "../../protocols/agreement/index.ts";
import { traitsOf } from "../../src/catalog/techniques.ts";
import { hasStartedWith } from "./admission/standing.ts";
import { partsIn } from "./admission/studyNotes.ts";
import { isTried } from "./admission/triedJobs.ts";
import type { JobDecisions } from "./decisions/index.ts";
import type { JobsOptions } from "./jobsOptions.ts";
import type { SharedParts } from "./sharedParts.ts";

interface Parts extends Pick<SharedParts, "known" | "states" | "shutdown" | "notes"> {
	readonly decisions: JobDecisions;
}

export class StandingShares {
	readonly #options: JobsOptions;
	readonly #parts: Parts;
	#settling: Promise<unknown> = Promise.resolve();

	constructor(options: JobsOptions, parts: Parts) {
		this.#options = options;
		this.#parts = parts;
	}

	/** Accepts the held jobs that are no longer flagged. Never rejects. */
	async reconsiderStudies(): Promise<void> {
		await this.reconsider(this.#parts.known.all().filter(isTried));
	}

	/** Accepts the waiting jobs that a standing approval now covers, in the order of their arrival. Never rejects. */
	async reconsider(jobs = this.#parts.known.all()): Promise<void> {
		const { states, decisions, shutdown } = this.#parts;
		const undecided = jobs.filter(({ agreement }) => agreement.ownResponse === undefined);
		const loading: Promise<void>[] = [];
		for (const job of undecided) {
			if (shutdown.hasBegun || states.hasEnded(job.jobId)) continue;
			const decided = job.guard(() => decisions.byPolicy.reconsider(job));
			// A job's code may load for an hour, which must not hold up the other jobs.
			if (traitsOf(job.spec).code === undefined) await decided;
			else loading.push(decided);
		}
		await Promise.all(loading);
	}

	/** Settles the shares of standing approvals whose jobs can no longer run. */
	settleEnded(): void {
		const { known, states, shutdown } = this.#parts;
		const { approvals } = this.#options;
		if (approvals === undefined || shutdown.hasBegun) return;

		for (const job of approvals.unsettled().flatMap((jobId) => known.get(jobId) ?? [])) {
			const hasStarted = hasStartedWith(job.self, job.agreement) || states.of(job.jobId) === "completed";
			const mayRun = hasStarted ? isCurrentProposal(job.proposal) : job.agreement.isOpen;
			const mayResume = states.of(job.jobId) === "failed" && mayRun;
			// A closed agreement is not enough: this node may yet learn that the job started before it expired.
			if (!states.hasEnded(job.jobId) || mayResume) continue;

			const settled = job.guard(() =>
				approvals.settle(job, hasStarted, partsIn(this.#parts.notes.of(job.jobId))),
			);
			this.#settling = Promise.all([this.#settling, settled]);
			if (!hasStarted) void settled.then(() => this.reconsider());
		}
	}

	/** Resolves when the settlements that have begun are written, so that the store can close. */
	async settled(): Promise<void> {
		await this.#settling;
	}
}
