/**
 * Runs BFT consensus on the next charter version, in the slot `charter/<version>`. The membership machine
 * delivers its messages.
 */

import { toHex } from "../../crypto/encoding/cbor.ts";
import type { PeerId, SigningKey } from "../../crypto/primitives/identity.ts";
import {
	Decision,
	type DecisionMessage,
	type DecisionSink,
	keyOf,
	Pace,
	restoredState,
	type SignedStatement,
} from "../decision/index.ts";
import { type ChainLink, type CharterChain, charterSlot } from "./charter/chain.ts";
import { type Charter, charterHash } from "./charter/charter.ts";
import { isLarge } from "./charter/rules.ts";
import { CLOCK_TOLERANCE_MS, PAUSE_MS } from "./constants.ts";
import type { Out } from "./outputs.ts";
import { Patience } from "./version/patience.ts";
import {
	checkProposal,
	leadersOf,
	outlineOf,
	type Proposal,
	restoredProposal,
	type Verified,
} from "./version/proposal.ts";
import { encodeWriteAhead, type FederationWriteAhead, versionOf } from "./writeAhead.ts";

export interface CharterDecisionOptions {
	readonly self: SigningKey;
	/** The chain whose newest version lists the deciding members. */
	readonly chain: CharterChain;
	/** This member's write-ahead records for this and later versions. New ones are appended. */
	readonly journal: FederationWriteAhead[];
	readonly verified: Verified;
	/** Whether a version's changes have expired or could revert an amendment. This member does not vote for such a version. */
	readonly isOutdated: (changes: Charter["changes"]) => boolean;
	/** This machine's wall clock, Unix time in ms. */
	readonly unixMs: () => number;
	readonly isLinked: (peer: PeerId) => boolean;
	/** Whether enough members are connected to reach a decision. */
	readonly isQuorumLinked: () => boolean;
	/** Returns a random sample of linked members, to which all statements are gossiped. */
	readonly draw: () => readonly PeerId[];
}

export class CharterDecision {
	readonly version: number;
	readonly #options: CharterDecisionOptions;
	readonly #decision: Decision;
	readonly #pace: Pace;
	readonly #patience: Patience;
	/** Validated proposals by hex charter hash. */
	readonly #proposals = new Map<string, Proposal>();
	#offer: Proposal | undefined;

	constructor(options: CharterDecisionOptions) {
		const { self, chain } = options;
		this.#options = options;
		this.version = chain.head.version + 1;
		const writeAheads = options.journal.filter((writeAhead) => versionOf(writeAhead) === this.version);
		const kept = writeAheads.flatMap((writeAhead) => (writeAhead.kind === "decision" ? [writeAhead] : []));
		for (const { proposal } of kept)
			if (proposal !== undefined) this.#hold(restoredProposal(chain, proposal));
		const slot = charterSlot(chain.federationId, this.version);
		const leaders = leadersOf(chain);
		const state = restoredState(
			self,
			slot,
			kept.map((writeAhead) => writeAhead.kept),
		);
		this.#decision = new Decision(
			{
				self,
				slot,
				electorate: chain.electorate,
				leaderOf: (iteration) => leaders[iteration % leaders.length] as PeerId,
				isAcceptable: (value) => this.#isAcceptable(value),
				offer: () => (this.#offer === undefined ? undefined : charterHash(this.#offer.charter)),
			},
			state,
		);
		const starts = writeAheads.flatMap((writeAhead) => (writeAhead.kind === "iteration" ? [writeAhead] : []));
		this.#patience = new Patience(starts.at(-1));
		this.#pace = new Pace({
			pauseMs: PAUSE_MS,
			isOver: (_, factor) => this.#patience.isOver(factor),
			lostBefore: [...state.own.values()].filter(({ skip }) => skip).length,
			passesOnTo: options.draw,
		});
	}

	/**
	 * Whether there is a valid proposal or certificate to act on. Other messages do not start the timeout. Nor does an
	 * outdated proposal: it is never decided, so the timeout would keep doubling.
	 */
	get isOpen(): boolean {
		const { certificate, notarized } = this.#decision;
		if (certificate !== undefined || notarized !== undefined) return true;
		return [...this.#proposals.values()].some(({ charter }) => !this.#options.isOutdated(charter.changes));
	}

	/** Whether it is this member's turn to propose. */
	get leads(): boolean {
		return this.#decision.leads && this.#decision.isFree && !this.#decision.hasVoted;
	}

	/** The next link of the chain, once it is certified and known here. */
	get link(): ChainLink | undefined {
		const { certificate, value } = this.#decision;
		const charter = value && this.#proposals.get(toHex(value))?.charter;
		if (certificate === undefined) return undefined;
		return charter && { charter, founding: null, certificate };
	}

	/** Whether this member has signed FINAL. It then waits for the decision and ignores legacy certificates. */
	get hasFinalized(): boolean {
		return [...this.#decision.state.own.values()].some(({ final }) => final !== undefined);
	}

	/** Sets the proposal that this member makes when it leads. */
	propose(out: Out, proposal: Proposal): void {
		this.#offer = proposal;
		this.#hold(proposal);
		this.reconsider(out);
	}

	/** Reevaluates proposals after something that their validity depends on may have changed. */
	reconsider(out: Out): void {
		this.#decision.reconsider(this.#sink(out));
	}

	/** Restores the statements that other members made before a restart. */
	resume(out: Out): void {
		const statements = this.#options.journal.flatMap((writeAhead) =>
			writeAhead.kind === "heard" && writeAhead.version === this.version ? [writeAhead.signed] : [],
		);
		const message = { iteration: 0, asks: false, statements, certificates: [] };
		this.#decision.receive(this.#options.self.peer, message, this.#sink(out));
	}

	/**
	 * @throws AlthingError `federation.invalid_proposal`, after the message's statements have been processed
	 */
	receive(out: Out, from: PeerId, message: DecisionMessage, proposal: Proposal | undefined): void {
		const fresh = message.statements.filter((signed) => !this.#hasHeard(signed));
		this.#decision.receive(from, message, this.#sink(out));
		// Persist the statements, because this member may restart before it next meets their authors.
		if (this.#decision.certificate === undefined && !this.#options.isQuorumLinked())
			for (const signed of fresh)
				if (this.#hasHeard(signed)) this.#write(out, { kind: "heard", version: this.version, signed });
		if (proposal !== undefined) this.learn(out, proposal);
	}

	/**
	 * Accepts the proposal behind a value if it was requested. Only values that a leader proposed or a quorum
	 * voted for are kept.
	 * @throws AlthingError `federation.invalid_proposal`
	 */
	learn(out: Out, proposal: Proposal): void {
		const key = toHex(charterHash(proposal.charter));
		if (!this.missing.some((value) => toHex(value) === key)) return;
		this.#hold(checkProposal(this.#options.chain, proposal, this.#options.verified));
		this.reconsider(out);
	}

	/** The currently relevant values whose charter this member does not have. */
	get missing(): Uint8Array[] {
		const { value, notarized, proposed } = this.#decision;
		return [value, notarized, ...proposed].filter(
			(wanted) => wanted !== undefined && !this.#proposals.has(toHex(wanted)),
		) as Uint8Array[];
	}

	/** Returns the proposal with this hash, if it is known. */
	proposalOf(value: Uint8Array): Proposal | undefined {
		return this.#proposals.get(toHex(value));
	}

	/** Sends the state of the instance to a newly linked member. */
	greet(out: Out, peer: PeerId): void {
		if (this.isOpen) this.#decision.repeat(this.#sink(out), [peer]);
	}

	/** Advances time. Call this every DECISION_TICK_MS while there is something to decide. */
	tick(out: Out, nowMs: number): void {
		const { isLinked, isQuorumLinked, unixMs } = this.#options;
		const { iteration, leader } = this.#decision;
		const start = this.#patience.look(
			iteration,
			{ monotonicMs: nowMs, unixMs: unixMs() },
			{ toQuorum: isQuorumLinked(), toLeader: this.#decision.leads || isLinked(leader) },
		);
		if (start !== undefined) {
			this.#write(out, { kind: "iteration", version: this.version, ...start });
		}
		this.#pace.tick(this.#decision, this.#sink(out), nowMs);
		this.reconsider(out);
	}

	sleep(): void {
		this.#patience.sleep();
	}

	#hasHeard({ by, statement }: SignedStatement): boolean {
		const tallies = this.#decision.state.heard.get(statement.iteration);
		return tallies?.get(keyOf(statement))?.signatures.has(by) === true;
	}

	#write(out: Out, writeAhead: FederationWriteAhead): void {
		this.#options.journal.push(writeAhead);
		out.persist(encodeWriteAhead(writeAhead));
	}

	#hold(proposal: Proposal): void {
		this.#proposals.set(toHex(charterHash(proposal.charter)), proposal);
	}

	#isAcceptable(value: Uint8Array): boolean {
		const proposal = this.#proposals.get(toHex(value));
		if (proposal === undefined || !this.#isDated(proposal.charter)) return false;
		return !this.#options.isOutdated(proposal.charter.changes);
	}

	/**
	 * A version dated far ahead would delay all later ones. Clocks differ, though, so the tolerance grows with
	 * each iteration until no member's clock can block the decision.
	 */
	#isDated({ createdAt }: Charter): boolean {
		const { chain, unixMs } = this.#options;
		const latestMs = unixMs() + CLOCK_TOLERANCE_MS * 4 ** this.#decision.iteration;
		return createdAt === chain.head.createdAt || Date.parse(createdAt) <= latestMs;
	}

	#sink(out: Out): DecisionSink {
		const { version } = this;
		return {
			persist: (kept) => {
				const votedFor =
					"statement" in kept && kept.statement.kind === "vote" ? kept.statement.value : undefined;
				const proposal = votedFor && this.proposalOf(votedFor);
				this.#write(out, { kind: "decision", version, kept, ...(proposal && { proposal }) });
			},
			send: (to, message, proposed) => {
				const proposal = proposed && this.proposalOf(proposed);
				const { rules } = this.#options.chain.head;
				const content = proposal && (isLarge(rules) ? { outline: outlineOf(proposal) } : { proposal });
				out.sendAll(to, { kind: "decision", version, message, ...content });
			},
			fault: (fault) => out.fault(fault),
		};
	}
}
