/** The members' verified responses to a job and their revealed nonces, and whom a start therefore awaits or includes. */

import type { PeerId } from "../../crypto/primitives/identity.ts";
import type { AgreementOutput, JobAgreementOptions } from "./contract.ts";
import type { JobResponse, JobStart, NonceReveal } from "./messages.ts";
import { acceptancesNeeded, namedMembers, type StartRules } from "./validity.ts";

export class Answers {
	readonly #options: JobAgreementOptions;
	readonly responses = new Map<PeerId, JobResponse>();
	/** Each member's latest reveal. A late member reveals its nonce again for each start that it wants to join. */
	readonly reveals = new Map<PeerId, NonceReveal>();
	/** The number of responses that accept. */
	acceptances = 0;

	constructor(options: JobAgreementOptions) {
		this.#options = options;
	}

	/** Adds a member's only response. */
	add(response: JobResponse): void {
		if (response.accept) this.acceptances++;
		this.responses.set(response.peer, response);
	}

	/**
	 * Yields the members that the first start waits for under `waitFor`: those that have not answered, and those that
	 * accepted and have not revealed their nonce.
	 * @param seen the members that have been connected, which `waitFor: connected` awaits through their restarts
	 */
	*listAwaited(seen: ReadonlySet<PeerId>): Generator<PeerId, undefined> {
		const { electorate, self, hasLeft } = this.#options;
		const waitFor = this.#waitFor;
		const mayAnswer = (peer: PeerId) => waitFor !== "connected" || peer === self.peer || seen.has(peer);
		for (const peer of waitFor === "connected" ? electorate.members : this.required) {
			const response = this.responses.get(peer);
			const isDue = response === undefined ? mayAnswer(peer) : response.accept && !this.reveals.has(peer);
			if (isDue && !hasLeft?.(peer)) yield peer;
		}
	}

	get #waitFor(): StartRules["waitFor"] {
		const bound = this.#options.boundTo?.();
		return bound === undefined ? this.#options.waitFor : [...bound];
	}

	get #named(): readonly PeerId[] {
		return this.#options.boundTo?.() ?? namedMembers(this.#options);
	}

	/** The members whose answers the job requires. */
	get required(): readonly PeerId[] {
		return this.#waitFor === "all" ? this.#options.electorate.members : this.#named;
	}

	/** A voter must hold the signed refusal of each required member that a start leaves out, or know that it has left. */
	omitsRequired({ participants }: JobStart): boolean {
		const present = new Set(participants.map(({ response }) => response.peer));
		const bound = this.#options.boundTo?.();
		if (bound !== undefined) return present.symmetricDifference(new Set(bound)).size > 0;

		const isExcused = (peer: PeerId) =>
			this.responses.get(peer)?.accept === false || this.#options.hasLeft?.(peer) === true;
		return this.required.some((peer) => !present.has(peer) && !isExcused(peer));
	}

	/** Returns why the job can no longer start, if too many members or a named one have refused. */
	findRefusal(): AgreementOutput | undefined {
		return this.#refusalByNamed() ?? this.#refusalByCount();
	}

	#refusalByNamed(): AgreementOutput | undefined {
		const { nameOf = (peer) => peer, hasLeft, electorate } = this.#options;
		for (const peer of this.#named) {
			const response = this.responses.get(peer);
			const isGone = hasLeft?.(peer) || !electorate.members.includes(peer);
			if (!isGone && response?.accept !== false) continue;
			const why = isGone ? "is not a member of the federation" : `refused: ${response?.reason}`;
			return { kind: "refused", reason: `the job needs ${nameOf(peer)}, which ${why}`, isByNamed: true };
		}
		return undefined;
	}

	#refusalByCount(): AgreementOutput | undefined {
		const needed = acceptancesNeeded(this.#options);
		const refusals = this.responses.size - this.acceptances;
		if (this.#options.electorate.members.length - refusals >= needed) return undefined;
		const { nameOf = (peer) => peer } = this.#options;
		const reasons = [...this.responses.values()].flatMap(({ peer, accept, reason }) =>
			accept ? [] : `${nameOf(peer)}: ${reason}`,
		);
		return {
			kind: "refused",
			reason: `${refusals} ${refusals === 1 ? "member" : "members"} refused, ${needed} must accept: ${reasons.join("; ")}`,
		};
	}

	/**
	 * Returns the members that have accepted and revealed for the next generation but do not participate yet.
	 */
	*listReady(
		generation: number,
		participants: ReadonlySet<PeerId>,
	): Generator<JobStart["participants"][number], undefined> {
		for (const [peer, reveal] of this.reveals) {
			if ((reveal.generation ?? 0) !== generation || participants.has(peer)) continue;
			if (this.#options.boundTo?.()?.includes(peer) === false) continue;
			const response = this.responses.get(peer);
			if (response?.accept && !this.#options.hasLeft?.(peer)) yield { response, reveal };
		}
	}
}
