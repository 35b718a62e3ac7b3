/** Pending change requests and the verdicts received so far. */
import { equalBytes } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { type CharterChain, requireSponsored } from "../charter/chain.ts";
import { type ChangeRequest, requestIdOf, type Verdict, verifyVerdict } from "../charter/changeRequest.ts";
import { MAX_CHANGES } from "../charter/charter.ts";
import { needsHandover, predecessorIn } from "../charter/succession.ts";
import { type Ticket, ticketKey } from "../charter/ticket.ts";
import { JOIN_SLOTS, MAX_JOINS_PER_TICKET, MAX_MOTIONS, MIN_JOIN_SLOTS } from "../constants.ts";
import type { PendingRequest } from "../outputs.ts";
import { approvalsNeededFor, type Verified } from "../version/proposal.ts";
import { Amendments } from "./amendments.ts";
import { hasExpired } from "./expiry.ts";
import { RequestPace } from "./requestPace.ts";

interface Entry {
	readonly request: ChangeRequest;
	readonly verdicts: Map<PeerId, Verdict>;
	/** The number of approvals by current members. */
	approvals: number;
}

/**
 * The pending requests. Each member has its own quota for its requests and invitations, so it cannot crowd
 * out other requests, including its own expulsion.
 */
export class PendingRequests implements Verified {
	readonly amendments = new Amendments();
	readonly #requests = new Map<string, Entry>();
	readonly #pace = new RequestPace();

	/**
	 * Adds a signed request that applies to the chain's head at `createdAt` (ISO 8601).
	 * @returns false if it is already known, superseded by a newer request of its author, or outdated
	 * @throws AlthingError if it does not apply, or `federation.too_many_requests`
	 */
	add(chain: CharterChain, request: ChangeRequest, createdAt: string): boolean {
		const id = requestIdOf(request);
		if (this.#requests.has(id)) return false;
		chain.outcomeOf([request], createdAt);
		if (this.isOutdated(chain, [request], createdAt)) return false;
		if (request.change.kind === "join") this.#requirePlace(chain, request.change.ticket);
		requireSponsored(request);
		const older = this.#rivalOf(request);
		if (older !== undefined && !isNewer(request, older)) return false;
		if (!this.#pace.take(request, Date.parse(createdAt))) throw tooMany("arrived in the last hour");
		if (older !== undefined) this.#requests.delete(requestIdOf(older));
		this.amendments.note(request, chain.lastAmended.version);
		this.#requests.set(id, { request, verdicts: new Map(), approvals: 0 });
		return true;
	}

	/**
	 * Records a verdict. An approval is final. Returns false if the verdict adds nothing, and undefined if its
	 * signature is invalid.
	 */
	judge(chain: CharterChain, verdict: Verdict): boolean | undefined {
		const entry = this.#requests.get(verdict.requestId);
		if (entry === undefined || !chain.hasMember(verdict.member)) return false;
		// A stolen key could otherwise approve its own succession.
		if (verdict.approve && verdict.member === predecessorIn(entry.request)) return false;
		const earlier = entry.verdicts.get(verdict.member);
		if (earlier !== undefined && (earlier.approve || !verdict.approve)) return false;
		if (verdict.federationId !== chain.federationId || !verifyVerdict(verdict)) return undefined;
		entry.verdicts.set(verdict.member, verdict);
		if (verdict.approve) entry.approvals++;
		return true;
	}

	/**
	 * Drops the requests that are decided, expired or superseded at the chain's head. Call it for each new head.
	 * @returns whether any were dropped
	 */
	prune(chain: CharterChain, createdAt: string): boolean {
		let dropped = false;
		for (const [id, entry] of this.#requests) {
			entry.approvals = this.approvalsOn(chain, id).length;
			if (this.#applies(chain, [entry.request], createdAt)) continue;
			this.#requests.delete(id);
			dropped = true;
		}
		return dropped;
	}

	/** Whether one of these changes has expired by `now` (ISO 8601), or they could revert an amendment. */
	isOutdated(chain: CharterChain, changes: readonly ChangeRequest[], now: string): boolean {
		return changes.some((request) => hasExpired(request, now)) || this.amendments.wouldRevert(chain, changes);
	}

	get size(): number {
		return this.#requests.size;
	}

	/** Counts the requests that have all the approvals that consensus needs, without reading their verdicts. */
	countApproved(chain: CharterChain): number {
		let count = 0;
		for (const { request, approvals } of this.#requests.values())
			if (approvals >= approvalsNeededFor(chain, request) && !needsHandover(chain.electorate, request))
				count++;
		return count;
	}

	/** Returns an approved succession that only a handover can certify. */
	handover(chain: CharterChain, now: string): ChangeRequest | undefined {
		for (const { request, approvals } of this.#requests.values()) {
			if (!needsHandover(chain.electorate, request) || approvals < approvalsNeededFor(chain, request))
				continue;
			if (this.#applies(chain, [request], now)) return request;
		}
		return undefined;
	}

	/** Returns the approved requests that together form the next version, ordered by id. */
	ripe(chain: CharterChain, createdAt: string): ChangeRequest[] {
		const chosen: ChangeRequest[] = [];
		for (const { request, approvals, approvalsNeeded } of this.list(chain)) {
			if (approvals.length < approvalsNeeded || chosen.length >= MAX_CHANGES) continue;
			if (needsHandover(chain.electorate, request)) continue;
			// Requests can conflict, such as two amendments, or two joins with the same ticket.
			if (this.#applies(chain, [...chosen, request], createdAt)) chosen.push(request);
		}
		return chosen;
	}

	/** Returns all pending requests, ordered by id. */
	list(chain: CharterChain): PendingRequest[] {
		return [...this.#requests]
			.sort(([a], [b]) => (a < b ? -1 : 1))
			.map(([requestId, { request, verdicts }]) => {
				const current = [...verdicts.values()].filter(({ member }) => chain.hasMember(member));
				return {
					requestId,
					request,
					approvals: current.filter(({ approve }) => approve).map(({ member }) => member),
					rejections: current.filter(({ approve }) => !approve).map(({ member }) => member),
					approvalsNeeded: approvalsNeededFor(chain, request),
				};
			});
	}

	get(requestId: string): ChangeRequest | undefined {
		return this.#requests.get(requestId)?.request;
	}

	/** Whether the peer has asked for a member's seat. */
	isClaimant(peer: PeerId): boolean {
		return [...this.#requests.values()].some(
			({ request }) => request.author === peer && request.change.kind === "succeed",
		);
	}

	hasRequest(request: ChangeRequest): boolean {
		const known = this.get(requestIdOf(request));
		return known !== undefined && equalBytes(known.signature, request.signature);
	}

	hasVerdict({ requestId, member, approve, signature }: Verdict): boolean {
		const known = this.#requests.get(requestId)?.verdicts.get(member);
		return known !== undefined && known.approve === approve && equalBytes(known.signature, signature);
	}

	/** Returns the Unix time in ms of the author's newest open request, or 0 if there is none. */
	newestOf(author: PeerId): number {
		const own = [...this.#requests.values()].filter(({ request }) => request.author === author);
		return Math.max(0, ...own.map(({ request }) => Date.parse(request.requestedAt)));
	}

	verdictsOn(requestId: string): Verdict[] {
		return [...(this.#requests.get(requestId)?.verdicts.values() ?? [])];
	}

	/** Returns the approvals of a request by current members. */
	approvalsOn(chain: CharterChain, requestId: string): Verdict[] {
		return this.verdictsOn(requestId).filter(({ approve, member }) => approve && chain.hasMember(member));
	}

	#applies(chain: CharterChain, changes: readonly ChangeRequest[], createdAt: string): boolean {
		try {
			chain.outcomeOf(changes, createdAt);
			return !this.isOutdated(chain, changes, createdAt);
		} catch {
			return false;
		}
	}

	/**
	 * Limits join requests per ticket and per inviter, because a candidate can create any number of keys but
	 * cannot create tickets.
	 */
	#requirePlace(chain: CharterChain, ticket: Ticket): void {
		const open = [...this.#requests.values()].flatMap(({ request: { change } }) =>
			change.kind === "join" && change.ticket.inviter === ticket.inviter ? [change.ticket] : [],
		);
		const places = Math.max(MIN_JOIN_SLOTS, Math.floor(JOIN_SLOTS / chain.head.members.length));
		const sameTicket = open.filter((other) => ticketKey(other) === ticketKey(ticket));
		if (sameTicket.length >= MAX_JOINS_PER_TICKET) throw tooMany("are pending for this ticket");
		if (open.length >= places) throw tooMany("are pending for this member's invitations");
	}

	/**
	 * Returns the pending request that this one would replace. A member has one request per subject and at most
	 * MAX_MOTIONS subjects besides leaving, and its seat has one claim.
	 */
	#rivalOf(request: ChangeRequest): ChangeRequest | undefined {
		const open = [...this.#requests.values()].map((known) => known.request);
		const predecessor = predecessorIn(request);
		if (predecessor !== undefined) return open.find((known) => predecessorIn(known) === predecessor);

		const own = open.filter(({ author, change }) => author === request.author && change.kind !== "join");
		const same = own.find((known) => questionOf(known) === questionOf(request));
		if (request.change.kind === "join" || request.change.kind === "leave" || same !== undefined) return same;
		const motions = own.filter(({ change }) => change.kind !== "leave");
		if (motions.length < MAX_MOTIONS) return undefined;
		return motions.reduce((oldest, known) => (isNewer(oldest, known) ? known : oldest));
	}
}

function questionOf({ change }: ChangeRequest): string {
	return change.kind === "expel" ? `expel ${change.peer}` : change.kind;
}

function isNewer(a: ChangeRequest, b: ChangeRequest): boolean {
	const [atA, atB] = [Date.parse(a.requestedAt), Date.parse(b.requestedAt)];
	return atA === atB ? requestIdOf(a) > requestIdOf(b) : atA > atB;
}

function tooMany(which: string): AlthingError {
	return new AlthingError("federation.too_many_requests", `Too many requests ${which}; ask again later.`);
}
