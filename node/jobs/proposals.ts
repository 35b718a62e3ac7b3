/** Admits and answers other members' proposals, and keeps each member's unstarted jobs within their limit. */

import type { PeerId } from "../../crypto/primitives/identity.ts";
import {
	decodeAgreementMessage,
	isCurrentProposal,
	jobIdOf,
	verifyProposal,
} from "../../protocols/agreement/index.ts";
import { memberOf } from "../../protocols/federation/index.ts";
import { traitsOf } from "../../src/catalog/techniques.ts";
import { hasRoom, outdated } from "./admission/proposalLimits.ts";
import { SupersededProposals } from "./admission/supersededProposals.ts";
import type { JobDecisions } from "./decisions/index.ts";
import type { JobLauncher } from "./jobLauncher.ts";
import type { JobsOptions } from "./jobsOptions.ts";
import type { JobRuntime } from "./runtime/jobRuntime.ts";
import type { SharedParts } from "./sharedParts.ts";

interface Parts extends Pick<SharedParts, "known" | "closed" | "states" | "answers"> {
	readonly decisions: JobDecisions;
	readonly launcher: JobLauncher;
}

export class Proposals {
	readonly #options: JobsOptions;
	readonly #parts: Parts;
	readonly #superseded = new SupersededProposals();
	#underWay: Promise<unknown> = Promise.resolve();

	constructor(options: JobsOptions, parts: Parts) {
		this.#options = options;
		this.#parts = parts;
	}

	/** Handles an agreement message about a job that has no runtime here. */
	receive(from: PeerId, body: Uint8Array): void {
		const { known, states } = this.#parts;
		const { log, federationId } = this.#options;
		try {
			const message = decodeAgreementMessage(body);
			if (message.kind !== "proposal") return;
			const { proposal } = message;
			if (proposal.federationId !== federationId || !verifyProposal(proposal)) {
				log.warn({ peer: from }, "dropped a job proposal that failed verification");
				return;
			}
			if (!isCurrentProposal(proposal)) {
				log.warn({ peer: from }, "dropped a job proposal for another protocol version");
				return;
			}
			const jobId = jobIdOf(proposal);
			if (known.has(jobId) || states.isForgotten(jobId) || this.#options.former?.has(jobId)) return;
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
			if (!hasRoom(known.unstartedOf(proposal.submitter), this.#options.nowMs())) {
				log.warn(
					{ peer: from, submitter: proposal.submitter },
					"dropped a job proposal because its submitter has too many unstarted jobs",
				);
				return;
			}
			this.#parts.decisions.byPolicy.noteArrival(this.#parts.launcher.open(proposal, []));
		} catch (error) {
			log.warn({ peer: from, err: error }, "dropped a job message");
		}
	}

	/** Answers by policy, or with the refusal that an abort could not send while the job was set aside or had failed. */
	async answer(job: JobRuntime): Promise<void> {
		const { states, decisions } = this.#parts;
		if (job.isRecipient) return;
		if (states.of(job.jobId) !== "aborted") return this.#decide(job);
		if (job.needsRestart) return;
		await decisions.responses.respond(job, false, states.reasonOf(job.jobId) ?? "", { by: "person" });
	}

	/** A job's code may load for an hour, during which its agreement must go on, so that an abort still arrives. */
	async #decide(job: JobRuntime): Promise<void> {
		const decided = this.#parts.decisions.byPolicy.decide(job);
		if (traitsOf(job.spec).code === undefined) return decided;
		this.#underWay = Promise.all([this.#underWay, job.guard(() => decided)]).then(() => {});
	}

	/** Call when a job is no longer proposed. If it is this node's, the others have room for one that they dropped. */
	offerAgain({ proposal: { submitter }, self }: JobRuntime): void {
		const { known } = this.#parts;
		if (submitter !== self) return;
		for (const { jobId, ended } of known.unstartedOf(self))
			if (ended === undefined) known.get(jobId)?.offerAgain();
	}

	/** Forgets the oldest of another member's ended proposals. */
	prune(submitter: PeerId): void {
		if (submitter === this.#options.self.peer) return;
		for (const id of outdated(this.#parts.known.unstartedOf(submitter))) this.#drop(id);
	}

	/** Forgets a job, keeping only a marker so that it is never restored. */
	#drop(jobId: string): void {
		const { known, closed, states, answers } = this.#parts;
		const job = known.get(jobId);
		if (job === undefined) return;
		known.delete(jobId);
		const forgotten = job.guard(async () => {
			await Promise.all([job.stop(), states.forget(job), answers.forget(jobId)]);
			await closed.shelveForgotten(jobId);
		});
		this.#underWay = Promise.all([this.#underWay, forgotten]);
	}

	/** Resolves when the pruned jobs are forgotten and the decisions are over, so that the store can close. */
	async settled(): Promise<void> {
		await this.#underWay;
	}
}
