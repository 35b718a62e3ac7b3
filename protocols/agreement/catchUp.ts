/** Exchanges decided starts between members, so that whichever is behind catches up. */

import type { PeerId } from "../../crypto/primitives/identity.ts";
import { ReplyQuota } from "../replyQuota.ts";
import type { Collector, JobAgreementOptions } from "./contract.ts";
import type { CertifiedStart } from "./messages.ts";
import type { StartDecision } from "./startDecision.ts";
import { StartFetch } from "./startFetch.ts";

interface KnownStarts extends Pick<JobAgreementOptions, "proposal" | "isLarge" | "random"> {
	readonly starts: readonly CertifiedStart[];
	/** Whether the job is closed to joiners, according to this node or f + 1 others. */
	readonly isOver: () => boolean;
	/** Whether this member helps to decide no further start. */
	readonly isClosed: () => boolean;
	/** Asks for a tick. */
	readonly keepTime: (out: Collector) => void;
}

export class CatchUp {
	readonly #job: KnownStarts;
	readonly #shownStarts = new ReplyQuota(1);
	#fetch = new StartFetch();

	constructor(job: KnownStarts) {
		this.#job = job;
	}

	get #generation(): number {
		return this.#job.starts.length;
	}

	get isFetching(): boolean {
		return this.#fetch.isPending;
	}

	/** Call when the next start has arrived or was decided. */
	endFetch(): void {
		this.#fetch = new StartFetch();
	}

	tick(out: Collector, nowMs: number): void {
		const holder = this.#fetch.next(nowMs, this.#job.random);
		if (holder !== undefined) this.requestStart(out, holder);
	}

	/** Sends a member the starts that it lacks, or requests those that we lack. */
	bringUp(out: Collector, peer: PeerId, generation: number): void {
		if (this.#job.isLarge && generation !== this.#generation) {
			if (generation > this.#generation) this.fetchFrom(out, peer);
			else this.stateGeneration(out, peer);
			if (this.#job.isOver() && this.#generation > 0) out.send(peer, { kind: "over" });
			return;
		}
		for (const started of this.#job.starts.slice(generation)) out.send(peer, { kind: "start", ...started });
		if (generation > this.#generation) this.stateGeneration(out, peer);
		else if (this.#job.isClosed() && this.#generation > 0) out.send(peer, { kind: "over" });
	}

	/** Tells a member how many starts this one has, so that whichever of the two is behind catches up. */
	stateGeneration(out: Collector, peer: PeerId): void {
		out.send(peer, { kind: "proposal", proposal: this.#job.proposal, generation: this.#generation });
	}

	/** Queues a member that claims to hold the next start. */
	fetchFrom(out: Collector, holder: PeerId): void {
		this.#fetch.offered(holder);
		this.#job.keepTime(out);
	}

	requestStart(out: Collector, holder: PeerId): void {
		out.send(holder, { kind: "start_request", generation: this.#generation });
	}

	/** Answers a request for a whole start. @param undecided the consensus instance of the next generation */
	answerRequest(
		out: Collector,
		peer: PeerId,
		generation: number,
		undecided: StartDecision,
		nowMs: number,
	): void {
		if (generation > this.#generation || !this.#shownStarts.take(peer, generation, nowMs)) return;
		const started = this.#job.starts[generation];
		if (started === undefined) undecided.show(peer, out);
		else {
			out.send(peer, { kind: "start", ...started });
			this.bringUp(out, peer, generation + 1);
		}
	}
}
