/** Handles change requests at one member: stores them, forwards them and signs the organization's verdict. */

import { AlthingError } from "#crypto/error.ts";
import type { PeerId, SigningKey } from "#crypto/primitives/identity.ts";
import type { CharterChain } from "../charter/chain.ts";
import {
	type Change,
	type ChangeRequest,
	requestIdOf,
	requireReadable,
	signChangeRequest,
	signVerdict,
	type Verdict,
	verifyChangeRequest,
} from "../charter/changeRequest.ts";
import { MAX_CHANGES } from "../charter/charter.ts";
import { verifyGrant } from "../charter/grant.ts";
import { isLarge } from "../charter/rules.ts";
import { type Ticket, verifyTicket } from "../charter/ticket.ts";
import { blame } from "../faults.ts";
import type { Out } from "../outputs.ts";
import { approvalsNeededFor, type Outline, type Proposal } from "../version/proposal.ts";
import { encodeWriteAhead, type FederationWriteAhead } from "../writeAhead.ts";
import { earliestAmendmentMs } from "./amendments.ts";
import { isClaimedAhead, isPostdated } from "./expiry.ts";
import { Gathering } from "./gathering.ts";
import { PendingRequests } from "./pendingRequests.ts";

/** Decides which requests the organization approves automatically. */
export interface MembershipPolicy {
	autoApprove(request: ChangeRequest): boolean;
}

export interface ApprovalsOptions {
	readonly self: SigningKey;
	readonly policy: MembershipPolicy;
	/** This machine's wall clock, Unix time in ms. */
	readonly unixMs: () => number;
	/** Whether enough members are connected to reach a decision. */
	readonly isQuorumLinked: () => boolean;
}

export class Approvals {
	readonly pending = new PendingRequests();
	/** The ids of all requests that this member has ever stored, including replaced and decided ones. */
	readonly stored = new Set<string>();
	/** Whether this organization approved or rejected a request, by id, including decided ones. */
	readonly answers = new Map<string, boolean>();
	readonly #options: ApprovalsOptions;
	readonly #gathering = new Gathering();
	#hasUnreportedVerdicts = false;

	constructor(options: ApprovalsOptions) {
		this.#options = options;
	}

	/**
	 * Restores the state persisted before a restart, and approves the requests that the policy would have
	 * approved since.
	 */
	restore(out: Out, chain: CharterChain, writeAheads: readonly FederationWriteAhead[], nowMs: number): void {
		const { self, policy } = this.#options;
		for (const writeAhead of writeAheads) {
			if (writeAhead.kind === "request")
				this.#restoreRequest(chain, writeAhead.request, writeAhead.rulesVersion);
			if (writeAhead.kind !== "verdict") continue;
			const { verdict } = writeAhead;
			this.pending.judge(chain, verdict);
			if (verdict.member === self.peer) this.answers.set(verdict.requestId, verdict.approve);
		}
		for (const { requestId, request, approvals, rejections } of this.pending.list(chain)) {
			if ([...approvals, ...rejections].includes(self.peer)) continue;
			if (policy.autoApprove(request)) this.judge(out, chain, requestId, true, nowMs);
		}
	}

	/** Drops the requests that a new charter version makes obsolete. Returns whether any were dropped. */
	prune(chain: CharterChain): boolean {
		return this.pending.prune(chain, this.#createdAt(chain));
	}

	/** Drops expired requests, and reports the pending ones if they have changed since the last report. */
	review(out: Out, chain: CharterChain): void {
		if (this.prune(chain) || this.#hasUnreportedVerdicts)
			out.output({ kind: "pending", requests: this.pending.list(chain) });
		this.#hasUnreportedVerdicts = false;
	}

	/** Notes that a ticket was issued, so a join request may follow. */
	expect(ticket: Ticket, nowMs: number): void {
		this.#gathering.invited(ticket, nowMs);
	}

	/** Starts a new batching window. */
	restartGathering(): void {
		this.#gathering.restart();
	}

	/**
	 * Requests a change on behalf of this organization, and approves it.
	 * @throws AlthingError `federation.invalid_change` | `federation.too_many_requests`, before anything is
	 *   sent
	 */
	ask(chain: CharterChain, change: Change): (out: Out, nowMs: number) => void {
		requireReadable(change);

		const { self } = this.#options;
		const now = this.#createdAt(chain);
		// The newer of two requests on a subject wins, so the time must increase even if the clock went back.
		const earliestMs = change.kind === "rules" ? earliestAmendmentMs(chain) : 0;
		const requestedMs = Math.max(Date.parse(now), this.pending.newestOf(self.peer) + 1, earliestMs);
		const requestedAt = new Date(requestedMs).toISOString();
		const request = signChangeRequest(self, chain.federationId, requestedAt, change);
		this.pending.add(chain, request, now);
		return (out, nowMs) => {
			this.#announce(out, chain, self.peer, request, nowMs);
			if (change.kind !== "leave") this.judge(out, chain, requestIdOf(request), true, nowMs);
		};
	}

	/** Accepts a request that is not yet in the chain, from its author or a forwarding member. */
	receive(out: Out, chain: CharterChain, from: PeerId, request: ChangeRequest, nowMs: number): void {
		const now = this.#createdAt(chain);
		if (this.pending.get(requestIdOf(request)) !== undefined) return;
		if (isClaimedAhead(request, now)) {
			const message = "The request is dated in the future. Check the clocks of both machines.";
			refuse(out, chain, from, request, new AlthingError("federation.invalid_change", message));
			return;
		}
		if (isPostdated(request, now)) return;
		if (!verifyChangeRequest(request)) {
			out.fault(blame(from, "federation.bad_signature", "sent a request whose signature does not match"));
			return;
		}
		try {
			if (!this.pending.add(chain, request, now)) return;
		} catch (error) {
			refuse(out, chain, from, request, error);
			return;
		}
		this.#announce(out, chain, from, request, nowMs);
	}

	/** Issues this organization's verdict. One on a decided request is only stored, for the threshold key. */
	judge(out: Out, chain: CharterChain, requestId: string, approve: boolean, nowMs: number): void {
		const verdict = signVerdict(this.#options.self, chain.federationId, requestId, approve);
		const isDecided = chain.usedRequests.has(requestId);
		const isNews = isDecided ? !this.answers.get(requestId) : this.pending.judge(chain, verdict);
		if (!isNews) return;

		this.answers.set(requestId, approve);
		out.persist(encodeWriteAhead({ kind: "verdict", verdict }));
		if (!isDecided) {
			this.#gathering.news(nowMs);
			out.sendAll(this.#others(chain), { kind: "verdict", verdict });
		}
		out.output({ kind: "pending", requests: this.pending.list(chain) });
	}

	receiveVerdict(out: Out, chain: CharterChain, from: PeerId, verdict: Verdict, nowMs: number): void {
		const outcome = this.pending.judge(chain, verdict);
		if (outcome === undefined) {
			out.fault(blame(from, "federation.bad_signature", "sent a verdict whose signature does not match"));
		}
		if (outcome !== true) return;
		// Persist it: this node may restart before it next meets that member.
		if (!this.#options.isQuorumLinked()) out.persist(encodeWriteAhead({ kind: "verdict", verdict }));
		this.#gathering.news(nowMs);
		// A report lists all approvers, so one for each verdict would cost O(n²).
		if (isLarge(chain.head.rules)) this.#hasUnreportedVerdicts = true;
		else out.output({ kind: "pending", requests: this.pending.list(chain) });
	}

	/** Whether there is something to decide, as far as this member knows. */
	isRipe(chain: CharterChain): boolean {
		return this.pending.countApproved(chain) > 0;
	}

	/** Returns an approved succession that only a handover can certify. */
	handover(chain: CharterChain): ChangeRequest | undefined {
		return this.pending.handover(chain, this.#createdAt(chain));
	}

	/**
	 * Returns the next version, with all approved changes, and its proof.
	 * @returns the time in ms to wait instead, if more requests or approvals may be on their way
	 */
	proposal(chain: CharterChain, nowMs: number): Proposal | { readonly waitMs: number } | undefined {
		const approved = Math.min(MAX_CHANGES, this.pending.countApproved(chain));
		if (approved === 0) return undefined;
		const waitMs = this.#gathering.remainingMs(this.pending.size > approved, nowMs);
		if (waitMs > 0) return { waitMs };
		const createdAt = this.#createdAt(chain);
		const ripe = this.pending.ripe(chain, createdAt);
		return ripe.length === 0 ? undefined : this.#proposalOf(chain, ripe, createdAt);
	}

	/**
	 * Rebuilds a leader's proposal, or returns undefined if this member lacks a request or approvals.
	 * @throws AlthingError if the requests do not form a version
	 */
	rebuilt(chain: CharterChain, { requests, createdAt }: Outline): Proposal | undefined {
		const changes: ChangeRequest[] = [];
		for (const id of requests) {
			const request = this.pending.get(id);
			if (request === undefined) return undefined;
			if (this.pending.approvalsOn(chain, id).length < approvalsNeededFor(chain, request)) return undefined;
			changes.push(request);
		}
		return this.#proposalOf(chain, changes, createdAt);
	}

	#proposalOf(chain: CharterChain, changes: readonly ChangeRequest[], createdAt: string): Proposal {
		const approvals = changes.flatMap((request) =>
			this.pending.approvalsOn(chain, requestIdOf(request)).slice(0, approvalsNeededFor(chain, request)),
		);
		return { charter: chain.successor(changes, createdAt), approvals };
	}

	/** Persists and forwards a new request, and applies the approval policy. */
	#announce(out: Out, chain: CharterChain, from: PeerId, request: ChangeRequest, nowMs: number): void {
		this.stored.add(requestIdOf(request));
		this.#gathering.news(nowMs);
		if (request.change.kind === "join") this.#gathering.arrived(request.change.ticket);
		const rulesVersion = this.pending.amendments.rulesVersionOf(request);
		out.persist(encodeWriteAhead({ kind: "request", request, ...(rulesVersion && { rulesVersion }) }));
		// The first recipient broadcasts it, and gossip reaches the members that it misses.
		if (from === request.author) out.sendAll(this.#others(chain), { kind: "request", request });
		if (this.#options.policy.autoApprove(request)) this.judge(out, chain, requestIdOf(request), true, nowMs);
		out.output({ kind: "pending", requests: this.pending.list(chain) });
	}

	#restoreRequest(chain: CharterChain, request: ChangeRequest, rulesVersion: number | undefined): void {
		this.stored.add(requestIdOf(request));
		if (rulesVersion !== undefined) this.pending.amendments.note(request, rulesVersion);
		try {
			this.pending.add(chain, request, this.#createdAt(chain));
		} catch (error) {
			// It no longer applies.
			if (!(error instanceof AlthingError)) throw error;
		}
	}

	#createdAt(chain: CharterChain): string {
		return chain.dateAt(this.#options.unixMs());
	}

	#others(chain: CharterChain): PeerId[] {
		return chain.electorate.members.filter((peer) => peer !== this.#options.self.peer);
	}
}

/** Sends a refusal to a candidate with a valid ticket or grant of this federation. Other peers get no answer. */
function refuse(out: Out, chain: CharterChain, from: PeerId, request: ChangeRequest, error: unknown): void {
	if (from !== request.author || !(error instanceof AlthingError) || !hasSponsor(chain, request)) return;
	const reason = error.message.slice(0, 512);
	out.send(from, { kind: "refusal", requestId: requestIdOf(request), code: error.code, reason });
}

function hasSponsor({ federationId, usedPeers }: CharterChain, { change, author }: ChangeRequest): boolean {
	if (change.kind === "succeed")
		return (
			usedPeers.has(change.grant.predecessor) &&
			verifyGrant(change.grant, { federationId, successor: author })
		);
	if (change.kind !== "join" || change.ticket.federationId !== federationId) return false;
	return verifyTicket(change.ticket) && usedPeers.has(change.ticket.inviter);
}
