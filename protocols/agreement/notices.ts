/** The members' notices of why they have not accepted a job. They bind nobody, and are not stored. */

import type { PeerId } from "../../crypto/primitives/identity.ts";
import type { Hold, JobResponse, Misfit } from "./messages.ts";

interface NoticedJob {
	readonly responses: ReadonlyMap<PeerId, JobResponse>;
	readonly isRecipient: boolean;
	readonly isOpen: () => boolean;
}

export class Notices {
	readonly #job: NoticedJob;
	readonly holds = new Map<PeerId, Hold>();
	readonly misfits = new Map<PeerId, Misfit>();
	readonly declines = new Map<PeerId, readonly number[]>();

	constructor(job: NoticedJob) {
		this.#job = job;
	}

	/** @returns whether the job takes such a notice from this member */
	addMisfit(peer: PeerId, misfit: Misfit | undefined): boolean {
		if (this.#job.responses.has(peer) || !this.#job.isOpen()) return false;
		if (misfit === undefined) this.misfits.delete(peer);
		else this.misfits.set(peer, misfit);
		return true;
	}

	/** @returns whether the notice is news */
	addHold(peer: PeerId, hold: Hold): boolean {
		const { responses, isRecipient, isOpen } = this.#job;
		if (this.declines.has(peer)) return false;
		// A recipient that was away may hear of a member's refusal before it learns that the rest of the study was approved.
		if (isRecipient && hold.isFinal && responses.get(peer)?.accept === false) {
			this.declines.set(peer, hold.analyses);
			return true;
		}
		if (responses.has(peer) || !isOpen()) return false;

		const isNews = hold.isFinal || !this.holds.has(peer);
		this.holds.set(peer, hold);
		if (hold.isFinal) this.declines.set(peer, hold.analyses);
		return isNews;
	}

	/** Drops the notices that a member's response supersedes. */
	noteResponse({ peer, accept }: JobResponse): void {
		this.holds.delete(peer);
		if (accept) this.misfits.delete(peer);
	}
}
