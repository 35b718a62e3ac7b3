/**
 * The membership state machine: one node's part in changing the charter, as a member or a candidate.
 * README.md has the threat model, and docs/reference/protocol/membership.md the rules.
 *
 * A member stores requests, verdicts and consensus statements until the next version is decided, and gossips
 * them to linked members that lack them. A quorum therefore never has to be online at the same time.
 */
import { equalBytes } from "../../crypto/encoding/cbor.ts";
import { AlthingError, messageOf } from "../../crypto/error.ts";
import type { PeerId, SigningKey } from "../../crypto/primitives/identity.ts";
import type { Effects, Machine, RandomBytes } from "../contract.ts";
import { EffectCollector } from "../effects.ts";
import { GossipPace } from "../gossipPace.ts";
import type { MembershipPolicy } from "./approval/approvals.ts";
import { Approvals } from "./approval/approvals.ts";
import { hasExpired } from "./approval/expiry.ts";
import { Candidate, type CandidateAnswer, type Claim } from "./candidate.ts";
import type { ChainLink, CharterChain } from "./charter/chain.ts";
import { type Change, type ChangeRequest, requestIdOf, signChangeRequest } from "./charter/changeRequest.ts";
import { charterHash, memberOf } from "./charter/charter.ts";
import type { Declaration } from "./charter/declaration.ts";
import { isLarge, type Rules } from "./charter/rules.ts";
import { needsHandover, predecessorIn } from "./charter/succession.ts";
import { formatTicket, issueTicket, requireUsable, type Ticket } from "./charter/ticket.ts";
import { CharterDecision } from "./charterDecision.ts";
import { DECISION_TICK_MS, GOSSIP_MS } from "./constants.ts";
import { blame } from "./faults.ts";
import { Handover } from "./handover.ts";
import { Links } from "./links.ts";
import type { FederationMessage, StatusMessage } from "./messages.ts";
import type { FederationOutput, Out, PendingRequest } from "./outputs.ts";
import { chainPiece, followLinks, lastMembershipOf, statusGap, statusOf } from "./sync.ts";
import { decodeWriteAhead, encodeWriteAhead, type FederationWriteAhead, versionOf } from "./writeAhead.ts";

type Step = Effects<FederationMessage, never, FederationOutput, Uint8Array>;

export interface MembershipInit {
	readonly self: SigningKey;
	/** The verified chain of this node; undefined for a node that belongs to no federation yet. */
	readonly chain: CharterChain | undefined;
	/** Makes a restored node without a chain ask for its predecessor's seat. */
	readonly claim?: Claim | undefined;
	readonly policy: MembershipPolicy;
	/** Every record this machine ever asked to persist, in order. */
	readonly writeAheads: readonly Uint8Array[];
	readonly random: RandomBytes;
	/** This machine's wall clock, as Unix time in ms. It may be wrong or jump. */
	readonly unixMs: () => number;
}

const GOSSIP = "gossip";
const GATHER = "gather";
const TICK = "tick";

export class Membership implements Machine<FederationMessage, never, never, FederationOutput> {
	readonly #self: SigningKey;
	readonly #random: RandomBytes;
	readonly #unixMs: () => number;
	readonly #approvals: Approvals;
	/** The write-ahead records of undecided versions. */
	#journal: FederationWriteAhead[];
	readonly #pace = new GossipPace();
	readonly #links: Links;
	/** Undefined until this node is a member. */
	#chain: CharterChain | undefined;
	#candidate: Candidate | undefined;
	readonly #claim: Claim | undefined;
	#decision: CharterDecision | undefined;
	#handover: Handover | undefined;
	#isTicking = false;

	/** @throws AlthingError `federation.corrupt_promise` */
	constructor(init: MembershipInit) {
		this.#self = init.self;
		this.#random = init.random;
		this.#unixMs = init.unixMs;
		this.#links = new Links(init.self.peer, init.random);
		this.#chain = init.chain;
		this.#claim = init.claim;
		this.#journal = init.writeAheads.map(decodeWriteAhead);
		this.#approvals = new Approvals({ ...init, isQuorumLinked: () => this.#isQuorumLinked() });
	}

	/** The verified chain; undefined while this node belongs to no federation. */
	get chain(): CharterChain | undefined {
		return this.#chain;
	}

	/** Id of this node's own request to join, while it waits. */
	get joining(): string | undefined {
		return this.#candidate === undefined ? undefined : requestIdOf(this.#candidate.request);
	}

	/** Whether this member has signed FINAL for the next version, which rules out a handover in its place. */
	get hasFinalized(): boolean {
		return this.#decision?.hasFinalized === true;
	}

	/** Whether this member has consented to a handover that the other members have yet to complete. */
	get isBound(): boolean {
		return this.#handover?.isBound === true;
	}

	/** See {@link Approvals.stored}. */
	get storedRequests(): ReadonlySet<string> {
		return this.#approvals.stored;
	}

	/** Returns whether this organization approved a request, or undefined if it has not answered. */
	answerTo(requestId: string): boolean | undefined {
		return this.#approvals.answers.get(requestId);
	}

	/** Requests waiting for approval. */
	pending(): PendingRequest[] {
		return this.#chain === undefined ? [] : this.#approvals.pending.list(this.#chain);
	}

	start(nowMs: number): Step {
		return this.#step(nowMs, (out) => {
			const writeAheads = this.#journal;
			for (const writeAhead of writeAheads) {
				if (writeAhead.kind === "joining" && this.#chain === undefined)
					this.#candidate = new Candidate(writeAhead.request, this.#self.peer, this.#claim);
			}
			if (this.#chain !== undefined) {
				this.#open(out, this.#chain);
				if (this.#decision !== undefined) this.#approvals.restore(out, this.#chain, writeAheads, nowMs);
			}
			this.#gossip(out);
		});
	}

	/** Reports that the link to a peer is up or down. */
	linked(peer: PeerId, isUp: boolean, nowMs: number): Step {
		return this.#step(nowMs, (out) => {
			this.#links.set(peer, isUp);
			const [chain, decision] = [this.#chain, this.#decision];
			if (!isUp || decision === undefined || !chain?.hasMember(peer) || !this.#links.greets(chain)) return;
			this.#sendStatus(out, peer, true);
			if (!this.isBound) decision.greet(out, peer);
		});
	}

	receive(from: PeerId, message: FederationMessage, nowMs: number): Step {
		return this.#step(nowMs, (out) => {
			const [chain, decision] = [this.#chain, this.#decision];
			if (chain === undefined) this.#receiveAsCandidate(out, from, message);
			else if (!chain.hasMember(from) || decision === undefined)
				this.#receiveFromOutside(out, chain, from, message, nowMs);
			else this.#receiveFromMember(out, chain, decision, from, message, nowMs);
		});
	}

	#receiveFromMember(
		out: Out,
		chain: CharterChain,
		decision: CharterDecision,
		from: PeerId,
		message: FederationMessage,
		nowMs: number,
	): void {
		switch (message.kind) {
			case "request":
				this.#onRequest(out, chain, from, message.request, nowMs);
				break;
			case "verdict":
				this.#approvals.receiveVerdict(out, chain, from, message.verdict, nowMs);
				break;
			case "decision":
			case "proposal":
				if (!this.isBound) this.#onDecision(out, chain, decision, from, message);
				break;
			case "consent":
				this.#handover?.receive(out, from, message);
				break;
			case "proposal_request": {
				const proposal = decision.proposalOf(message.hash);
				if (proposal !== undefined) out.send(from, { kind: "proposal", proposal });
				break;
			}
			case "status":
				this.#onStatus(out, chain, from, message);
				break;
			case "chain_request":
				this.#sendChain(out, chain, from, message.fromVersion, chain.head.version);
				break;
			case "chain":
				this.#onChain(out, chain, from, message.links);
				break;
			case "refusal":
				break;
		}
	}

	expired(timerId: string, nowMs: number): Step {
		return this.#step(nowMs, (out) => {
			if (timerId === GOSSIP) this.#gossip(out);
			if (timerId === TICK) {
				this.#isTicking = false;
				if (!this.isBound) this.#decision?.tick(out, nowMs);
			}
		});
	}

	/** This state machine never requests work. */
	completed(): Step {
		return {};
	}

	/**
	 * Requests admission to the ticket's federation, and retries until it answers.
	 * @throws AlthingError `federation.already_member` | `federation.ticket_expired` | `federation.bad_ticket`
	 */
	requestJoin(ticket: Ticket, declaration: Declaration, nowMs: number): Step {
		if (this.#chain !== undefined) {
			throw new AlthingError(
				"federation.already_member",
				`This node already belongs to "${this.#chain.head.federation}".`,
			);
		}
		requireUsable(ticket, declaration.organization, this.#unixMs());
		return this.#step(nowMs, (out) => {
			const requestedAt = new Date(this.#unixMs()).toISOString();
			const change = { kind: "join", ticket, declaration } as const;
			const request = signChangeRequest(this.#self, ticket.federationId, requestedAt, change);
			this.#candidate = new Candidate(request, this.#self.peer);
			out.persist(encodeWriteAhead({ kind: "joining", request }));
			this.#gossip(out);
		});
	}

	/** Approves a pending or decided request. @throws AlthingError `federation.unknown_request` | `federation.not_member` */
	approve(requestId: string, nowMs: number): Step {
		return this.#judge(requestId, true, nowMs);
	}

	/**
	 * Rejects a pending request. It stays open for the other members.
	 * @throws the errors of {@link approve}
	 */
	reject(requestId: string, nowMs: number): Step {
		return this.#judge(requestId, false, nowMs);
	}

	/** Leaves the federation once a quorum has certified the version without this node. @throws `federation.not_member` | `federation.invalid_change` */
	leave(nowMs: number): Step {
		const { joinedVersion } = this.#membership();
		return this.#request({ kind: "leave", joinedVersion }, nowMs);
	}

	/** Asks the others to expel a member. @throws `federation.not_member` | `federation.member_not_found` */
	expel(peer: PeerId, reason: string, nowMs: number): Step {
		this.#membership();
		const subject = memberOf((this.#chain as CharterChain).head, peer);
		if (subject === undefined) {
			throw new AlthingError(
				"federation.member_not_found",
				`${peer} is not a member and cannot be expelled.`,
				{
					peer,
				},
			);
		}
		return this.#request({ kind: "expel", peer, joinedVersion: subject.joinedVersion, reason }, nowMs);
	}

	/** Asks the others to replace the rules in force. The request lapses if they change first. @throws `federation.not_member` */
	changeRules(rules: Rules, nowMs: number): Step {
		this.#membership();
		return this.#request({ kind: "rules", rules }, nowMs);
	}

	/**
	 * Issues a ticket for one organization. Nothing is sent: the text must be delivered out of band.
	 * @throws AlthingError `federation.not_member` | `federation.bad_ticket`
	 */
	invite(
		invitation: {
			readonly organization: string;
			readonly expiresInMs: number;
			readonly addresses: readonly string[];
		},
		nowMs: number,
	): { readonly ticket: Ticket; readonly text: string } {
		this.#membership();
		const chain = this.#chain as CharterChain;
		const content = {
			federation: chain.head.federation,
			federationId: chain.federationId,
			organization: invitation.organization,
			expiresAt: new Date(this.#unixMs() + invitation.expiresInMs).toISOString(),
			addresses: [...invitation.addresses],
		};
		const ticket = issueTicket(this.#self, content, this.#random);
		this.#approvals.expect(ticket, nowMs);
		return { ticket, text: formatTicket(ticket) };
	}

	#judge(requestId: string, approve: boolean, nowMs: number): Step {
		this.#membership();
		// Another member could consent to a second request on the strength of this approval, and neither would complete.
		if (approve && this.isBound && this.#approvals.pending.get(requestId)?.change.kind === "succeed")
			return {};
		if (this.#approvals.pending.get(requestId) === undefined && !this.#chain?.usedRequests.has(requestId)) {
			throw new AlthingError(
				"federation.unknown_request",
				`No request ${requestId} is pending on this node.`,
				{
					requestId,
				},
			);
		}
		return this.#step(nowMs, (out) =>
			this.#approvals.judge(out, this.#chain as CharterChain, requestId, approve, nowMs),
		);
	}

	#request(change: Change, nowMs: number): Step {
		const announce = this.#approvals.ask(this.#chain as CharterChain, change);
		return this.#step(nowMs, (out) => announce(out, nowMs));
	}

	#step(nowMs: number, work: (out: Out) => void): Step {
		const out: Out = new EffectCollector();
		work(out);
		this.#advance(out, nowMs);
		return out.effects();
	}

	/** Does whatever the state allows: adopt a version, propose the next one, or wait for it. */
	#advance(out: Out, nowMs: number): void {
		for (;;) {
			const [chain, decision] = [this.#chain, this.#decision];
			if (chain === undefined || decision === undefined) return;
			const link = this.#handOver(out, chain, decision)
				? this.#handover?.link
				: this.#decide(out, chain, decision, nowMs);
			if (link === undefined) return;
			this.#adopt(out, chain.extend(link));
		}
	}

	/** Consents to a handover that is due, and returns whether this member is bound to one. */
	#handOver(out: Out, chain: CharterChain, decision: CharterDecision): boolean {
		if (this.isBound) return true;

		const awaited = this.#handover?.awaited.find((one) => this.answerTo(requestIdOf(one)) === true);
		const request = awaited ?? this.#approvals.handover(chain);
		if (request === undefined || predecessorIn(request) === this.#self.peer) return false;
		if (decision.hasFinalized || decision.link !== undefined) return false;

		this.#handover?.consent(out, request);
		return true;
	}

	/** Takes this member's part in consensus, and returns the next link once it is decided. */
	#decide(out: Out, chain: CharterChain, decision: CharterDecision, nowMs: number): ChainLink | undefined {
		if (decision.link === undefined) this.#propose(out, chain, decision, nowMs);
		if (decision.link === undefined) this.#keepTime(out, chain, decision);
		return decision.link;
	}

	#propose(out: Out, chain: CharterChain, decision: CharterDecision, nowMs: number): void {
		if (!decision.leads) return;
		const next = this.#approvals.proposal(chain, nowMs);
		if (next === undefined) return;
		if ("waitMs" in next) out.timer(GATHER, next.waitMs);
		else decision.propose(out, next);
	}

	/** Runs the leader timeout while there is something to decide. */
	#keepTime(out: Out, chain: CharterChain, decision: CharterDecision): void {
		if (!decision.isOpen && !this.#approvals.isRipe(chain)) {
			decision.sleep();
			return;
		}
		// Without a quorum, only the absence timeout applies, and it is measured in hours.
		if (!this.#isTicking) out.timer(TICK, this.#isQuorumLinked() ? DECISION_TICK_MS : 10 * DECISION_TICK_MS);
		this.#isTicking = true;
	}

	/** Adopts a longer chain. */
	#adopt(out: Out, chain: CharterChain): void {
		const before = this.#chain;
		this.#open(out, chain);
		out.output({ kind: "charter", chain });
		out.output({ kind: "pending", requests: this.pending() });
		if (before === undefined || memberOf(before.head, this.#self.peer) === undefined) return;
		if (memberOf(chain.head, this.#self.peer) !== undefined) return;
		const expulsion = chain.head.changes.find(
			({ change }) => change.kind === "expel" && change.peer === this.#self.peer,
		)?.change;
		const expelledFor = expulsion?.kind === "expel" ? expulsion.reason : undefined;
		const successor = chain.head.changes.find(
			(request) => predecessorIn(request) === this.#self.peer,
		)?.author;
		out.output({ kind: "left", version: chain.head.version, expelledFor, ...(successor && { successor }) });
	}

	/** Starts consensus on the version after the chain's head, restoring any persisted records for it. */
	#open(out: Out, chain: CharterChain): void {
		this.#chain = chain;
		this.#candidate = undefined;
		this.#approvals.prune(chain);
		this.#approvals.restartGathering();
		this.#journal = this.#journal.filter((writeAhead) => (versionOf(writeAhead) ?? 0) > chain.head.version);
		this.#decision = undefined;
		this.#handover = undefined;
		if (memberOf(chain.head, this.#self.peer) === undefined) return;

		this.#handover = new Handover(this.#self, chain, this.#journal);
		this.#decision = new CharterDecision({
			self: this.#self,
			chain,
			journal: this.#journal,
			verified: this.#approvals.pending,
			isOutdated: (changes) =>
				this.#approvals.pending.isOutdated(chain, changes, chain.dateAt(this.#unixMs())),
			unixMs: this.#unixMs,
			isLinked: (peer) => this.#links.has(peer),
			isQuorumLinked: () => this.#isQuorumLinked(),
			draw: () => this.#links.draw(chain),
		});
		if (!this.#handover.isBound) this.#decision.resume(out);
	}

	#isQuorumLinked(): boolean {
		return this.#chain !== undefined && this.#links.reachQuorum(this.#chain);
	}

	#onRequest(out: Out, chain: CharterChain, from: PeerId, request: ChangeRequest, nowMs: number): void {
		if (request.federationId !== chain.federationId) return;
		if (!chain.usedRequests.has(requestIdOf(request)))
			this.#approvals.receive(out, chain, from, request, nowMs);
		// A candidate that keeps asking after its admission has not learned of it.
		else if (from === request.author) this.#sendChain(out, chain, from, 1, chain.head.version);
	}

	#onDecision(
		out: Out,
		chain: CharterChain,
		decision: CharterDecision,
		from: PeerId,
		message: Extract<FederationMessage, { kind: "decision" | "proposal" }>,
	): void {
		if (message.kind === "decision" && message.version !== decision.version) {
			if (message.version > decision.version)
				out.send(from, { kind: "chain_request", fromVersion: decision.version });
			else if (message.message.asks) this.#sendChain(out, chain, from, message.version, chain.head.version);
			return;
		}
		try {
			if (message.kind === "proposal") decision.learn(out, message.proposal);
			else {
				decision.receive(out, from, message.message, message.proposal);
				const outline = decision.missing.length > 0 ? message.outline : undefined;
				const rebuilt = outline && this.#approvals.rebuilt(chain, outline);
				if (rebuilt !== undefined) decision.learn(out, rebuilt);
			}
		} catch (error) {
			const what = `sent an invalid proposal: ${messageOf(error)}`;
			out.fault(blame(from, "federation.invalid_proposal", what));
			return;
		}
		if (message.kind !== "decision") return;
		for (const hash of decision.missing)
			out.send(from, { kind: "proposal_request", version: decision.version, hash });
	}

	#onStatus(out: Out, chain: CharterChain, from: PeerId, theirs: StatusMessage): void {
		const { version } = chain.head;
		if (theirs.version > version) {
			out.send(from, { kind: "chain_request", fromVersion: version + 1 });
		} else if (theirs.version < version) {
			this.#sendChain(out, chain, from, theirs.version + 1, version);
		} else if (!equalBytes(theirs.charter, charterHash(chain.head))) {
			this.#sendChain(out, chain, from, version, version);
		} else {
			const { send, lacksHere } = statusGap(chain, this.#approvals.pending, theirs);
			for (const message of send) out.send(from, message);
			if (lacksHere && theirs.asks) this.#sendStatus(out, from, false);
		}
	}

	#onChain(out: Out, chain: CharterChain, from: PeerId, links: readonly ChainLink[]): void {
		if (links.some((link) => this.#disowns(chain, link))) {
			out.fault(blame(from, "federation.invalid_chain", "gave this node's seat to a request that is void"));
			return;
		}

		const longer = followLinks(out, chain, { from, links }, this.hasFinalized);
		if (longer === chain) return;
		this.#adopt(out, longer);
		// One version of a large federation can fill a piece.
		if (links.length > 1 || isLarge(longer.head.rules))
			out.send(from, { kind: "chain_request", fromVersion: longer.head.version + 1 });
	}

	/** A grant cannot be revoked, so a partner could keep one from a trial of a backup, and use it against the running node. */
	#disowns(chain: CharterChain, { charter }: ChainLink): boolean {
		const [request] = charter.changes;
		if (charter.version <= chain.head.version || request === undefined) return false;
		if (predecessorIn(request) !== this.#self.peer || !needsHandover(chain.electorate, request)) return false;
		return (
			this.answerTo(requestIdOf(request)) === false ||
			hasExpired(request, new Date(this.#unixMs()).toISOString())
		);
	}

	/** A peer outside the charter may only ask to join or for a seat or, if it is a former member, learn how it left. */
	#receiveFromOutside(
		out: Out,
		chain: CharterChain,
		from: PeerId,
		message: FederationMessage,
		nowMs: number,
	): void {
		if (this.#decision === undefined) {
			// This node has been removed, and may itself be the one that is behind.
			if (message.kind === "chain") this.#onChain(out, chain, from, message.links);
			return;
		}
		if (message.kind === "request" && message.request.author === from) {
			const { kind } = message.request.change;
			if (kind === "join" || kind === "succeed") this.#onRequest(out, chain, from, message.request, nowMs);
			return;
		}
		if (message.kind === "chain" && this.#approvals.pending.isClaimant(from)) {
			this.#onChain(out, chain, from, message.links.slice(0, 1));
			return;
		}
		const removedIn = lastMembershipOf(chain, from) + 1;
		if (removedIn === 1) return;
		if (message.kind === "status") this.#sendChain(out, chain, from, message.version + 1, removedIn);
		if (message.kind === "chain_request") this.#sendChain(out, chain, from, message.fromVersion, removedIn);
	}

	#receiveAsCandidate(out: Out, from: PeerId, message: FederationMessage): void {
		let answer: CandidateAnswer | undefined;
		try {
			answer = this.#candidate?.receive(message);
		} catch (error) {
			out.fault(blame(from, "federation.invalid_chain", `sent an invalid chain: ${messageOf(error)}`));
			return;
		}
		if (answer === undefined) return;
		if (answer.kind === "refused") {
			out.output({ kind: "refused", by: from, code: answer.code, reason: answer.reason });
		} else if (answer.kind === "more") {
			out.send(from, { kind: "chain_request", fromVersion: answer.fromVersion });
		} else {
			this.#open(out, answer.chain);
			out.output({ kind: "charter", chain: answer.chain });
			out.output({ kind: "joined", version: answer.chain.head.version });
		}
	}

	#gossip(out: Out): void {
		const chain = this.#chain;
		if (chain === undefined) {
			this.#renewClaim(out);
			if (this.#candidate === undefined) return;
			for (const message of this.#candidate.retry()) out.sendAll(this.#candidate.peers, message);
		} else {
			if (this.#decision === undefined) return;
			this.#approvals.review(out, chain);
			const version = this.#approvals.pending.size === 0 ? chain.head.version : undefined;
			for (const peer of this.#pace.turn(() => this.#links.draw(chain), version))
				this.#sendStatus(out, peer, true);
		}
		out.timer(GOSSIP, (chain === undefined && this.#candidate?.retryMs) || GOSSIP_MS);
	}

	/** Signs a restored node's request, and again whenever it has expired. */
	#renewClaim(out: Out): void {
		const [claim, now] = [this.#claim, new Date(this.#unixMs()).toISOString()];
		if (claim === undefined || this.#candidate?.isStale(now) === false) return;

		const request = signChangeRequest(this.#self, claim.federationId, now, claim.change);
		this.#candidate = new Candidate(request, this.#self.peer, claim);
		out.persist(encodeWriteAhead({ kind: "joining", request }));
	}

	#sendStatus(out: Out, to: PeerId, asks: boolean): void {
		const [chain, decision] = [this.#chain, this.#decision];
		if (chain === undefined || decision === undefined) return;
		out.send(to, statusOf(chain, this.#approvals.pending, asks));
		this.#handover?.repeat(out, to);
	}

	#sendChain(out: Out, chain: CharterChain, to: PeerId, fromVersion: number, toVersion: number): void {
		const links = chainPiece(chain, fromVersion, toVersion);
		if (links.length > 0) out.send(to, { kind: "chain", links });
	}

	#membership() {
		const member = this.#chain && memberOf(this.#chain.head, this.#self.peer);
		if (member === undefined) {
			throw new AlthingError(
				"federation.not_member",
				"This node is not a member of a federation. Create or join one first.",
			);
		}
		return member;
	}
}
