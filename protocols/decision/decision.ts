/**
 * Single-value BFT consensus, based on Simplex (Chan and Pass, TCC 2023). One instance decides one *slot*,
 * such as a job's start, a round's sum, a version of the charter or a threshold key. Values are hashes, and
 * their content travels separately.
 *
 * The voters, called the *electorate*, are n members of which at most f are Byzantine. A quorum is
 * `floor((n + f) / 2) + 1` of them, so any two quorums share an honest member. The protocol proceeds in
 * iterations, each with a leader. Members sign three kinds of *statement*, and a quorum of equal statements
 * forms a *certificate*:
 *
 * - VOTE(i, v) supports the value v in iteration i. The leader's own vote is its proposal. The certificate is
 *   a *notarization*.
 * - SKIP(i) gives up on iteration i, for example after a timeout. The certificate is a *skip certificate*.
 * - FINAL(i, v) follows the notarization of v in i. The certificate is the decision.
 *
 * An iteration is *free* if all earlier ones were skipped, and only then may a new value get votes. Otherwise
 * the value must be *carried*: notarized in an earlier iteration, with all iterations in between skipped.
 *
 * Safety rests on the signing rules in rules.ts. An honest member votes at most once in an iteration, and
 * never signs both SKIP and FINAL in it. An iteration that decides v therefore has no skip certificate, so no
 * later iteration is free and only v can be carried. Each statement is persisted before it is sent, so these
 * rules also hold across restarts. Progress needs a quorum of honest members that can eventually communicate,
 * so tolerating f silent members requires n > 3f.
 *
 * This class has no clock. Its *owner*, the protocol that embeds it, signals timeouts (pace.ts), delivers
 * messages and validates values. README.md has the full arguments, and docs/reference/protocol/consensus.md
 * has the rules and the differences from the paper.
 */
import { fromHex, toHex } from "../../crypto/encoding/cbor.ts";
import type { PeerId, SigningKey } from "../../crypto/primitives/identity.ts";
import type { Fault } from "../contract.ts";
import { type Electorate, type QuorumRule, quorumOfAll } from "./electorate.ts";
import { type DecisionMessage, MAX_CERTIFICATES } from "./messages.ts";
import { isFree, NOTHING_SIGNED, type Own, type Proven, RULES, type Rules } from "./rules.ts";
import {
	type Certificate,
	certificateOf,
	contradiction,
	contradicts,
	isCertified,
	isSigned,
	keyOf,
	type SignedStatement,
	type Slot,
	type Statement,
	signStatement,
} from "./statements.ts";

/**
 * Statements more than this many iterations ahead are ignored, which bounds memory. An honest member that is
 * so far ahead holds the certificates that lead there, and sends them on request.
 */
const MAX_ITERATIONS_AHEAD = 16;
/** The maximum size of the certificates in one message. */
const CERTIFICATE_BYTES = 256 * 1024;
/** The maximum number of statements per message, at about 200 bytes each. */
const MAX_STATEMENTS_AT_ONCE = 1024;

/**
 * A write-ahead record, which is persisted before any message of the same step is sent. Certificates are kept
 * as well as the member's own statements. A member that has signed FINAL in an iteration can never skip it,
 * so it must always be able to show the notarization.
 */
export type Kept = { readonly statement: Statement } | { readonly certificate: Certificate };

/** Receives the effects of a step. The owner must make the records durable before it sends the messages. */
export interface DecisionSink {
	persist(kept: Kept): void;
	/** @param proposed the value that the message proposes, whose content the receivers also need */
	send(to: readonly PeerId[], message: DecisionMessage, proposed?: Uint8Array): void;
	fault(fault: Fault): void;
}

export interface DecisionOptions {
	readonly self: SigningKey;
	readonly slot: Slot;
	readonly electorate: Electorate;
	/** Defaults to a quorum of the whole electorate. */
	readonly isQuorum?: QuorumRule | undefined;
	/**
	 * Returns an iteration's leader. The function must be the same at every member, and any n consecutive
	 * iterations must cover all members.
	 */
	readonly leaderOf: (iteration: number) => PeerId;
	/**
	 * Whether a new value is valid and its content is available. Every honest member must eventually accept an
	 * honest leader's proposal. Call {@link Decision.reconsider} when the answer may have changed. A carried
	 * value is not validated again, because one local objection could then block the slot.
	 */
	readonly isAcceptable: (value: Uint8Array) => boolean;
	/** Returns the value to propose when leading a free iteration, or undefined if there is none yet. */
	readonly offer: (iteration: number) => Uint8Array | undefined;
	/**
	 * Whether the leader may form the notarization of its own proposal yet. Until then, it can still reject the
	 * value and skip. Defaults to true.
	 */
	readonly isConfirmed?: ((value: Uint8Array) => boolean) | undefined;
	/**
	 * Whether the leader of a free iteration proposes a new value instead of this notarized one. Defaults to
	 * false.
	 */
	readonly prefersFresh?: ((value: Uint8Array) => boolean) | undefined;
	/**
	 * Returns the members that send their VOTE and FINAL of an iteration directly to each other, which saves
	 * two message delays. Each of them forms the certificates itself. By default, the leader collects the
	 * statements and broadcasts the certificates.
	 */
	readonly exchangedAmong?: ((iteration: number) => readonly PeerId[] | undefined) | undefined;
	/** Overrides the signing rules, for tests that show each rule is necessary. */
	readonly rules?: Rules | undefined;
}

/** The signatures that have been collected for one statement. */
interface Tally {
	readonly statement: Statement;
	readonly signatures: Map<PeerId, Uint8Array>;
}

/**
 * The state of one instance. There is no separate lock on a value, because the certificates and this member's
 * own statements determine what it may sign. All maps are keyed by iteration.
 */
export interface DecisionState {
	readonly own: Map<number, Own>;
	readonly notarized: Map<number, Certificate>;
	readonly skipped: Map<number, Certificate>;
	/** The statements of all members, by iteration and then by {@link keyOf}. */
	readonly heard: Map<number, Map<string, Tally>>;
	decided: Certificate | undefined;
	/** This member's current iteration. */
	iteration: number;
	/** The number of retransmissions in this iteration. Each goes to the next leader in line. */
	repetitions: number;
	/** Whether the leader's pause in this iteration has *ended*. See {@link Decision.endPause}. */
	paused: boolean;
}

/** Rebuilds the state from persisted statements and certificates. */
export function restoredState(self: SigningKey, slot: Slot, kept: readonly Kept[]): DecisionState {
	const state: DecisionState = {
		own: new Map(),
		notarized: new Map(),
		skipped: new Map(),
		heard: new Map(),
		decided: undefined,
		iteration: 0,
		repetitions: 0,
		paused: false,
	};
	for (const one of kept) {
		if ("certificate" in one) keep(state, one.certificate);
		else {
			// This member's own statements count like any other member's.
			const { statement } = one;
			note(state, statement);
			tallyOf(state, statement).signatures.set(self.peer, signStatement(self, slot, statement).signature);
		}
	}
	state.iteration = reachedIteration(state);
	return state;
}

function keep(state: DecisionState, certificate: Certificate): void {
	const { kind, iteration } = certificate.statement;
	if (kind === "final") state.decided = certificate;
	else (kind === "vote" ? state.notarized : state.skipped).set(iteration, certificate);
}

function note({ own }: DecisionState, statement: Statement): void {
	const before = own.get(statement.iteration) ?? NOTHING_SIGNED;
	const now = statement.kind === "skip" ? { skip: true } : { [statement.kind]: toHex(statement.value) };
	own.set(statement.iteration, { ...before, ...now });
}

function tallyOf({ heard }: DecisionState, statement: Statement): Tally {
	const here = heard.getOrInsert(statement.iteration, new Map());
	const key = keyOf(statement);
	return here.getOrInsertComputed(key, () => ({ statement, signatures: new Map() }));
}

/**
 * Returns the first iteration after the latest notarization that has no skip certificate. Only certificates
 * advance a member, and never a peer's claim.
 */
function reachedIteration({ notarized, skipped }: DecisionState): number {
	let iteration = Math.max(-1, ...notarized.keys()) + 1;
	while (skipped.has(iteration)) iteration++;
	return iteration;
}

export class Decision {
	readonly state: DecisionState;
	readonly #options: DecisionOptions;
	readonly #members: ReadonlySet<PeerId>;
	readonly #others: readonly PeerId[];
	readonly #isQuorum: QuorumRule;
	readonly #rules: Rules;
	readonly #proven: Proven;

	/**
	 * @param state the result of {@link restoredState}, after a restart
	 * @throws AlthingError `decision.electorate` if the electorate is too small to have a quorum
	 */
	constructor(options: DecisionOptions, state = restoredState(options.self, options.slot, [])) {
		this.#options = options;
		this.state = state;
		const { members } = options.electorate;
		this.#members = new Set(members);
		this.#others = members.filter((member) => member !== options.self.peer);
		this.#isQuorum = options.isQuorum ?? quorumOfAll(options.electorate);
		this.#rules = options.rules ?? RULES;
		this.#proven = {
			notarized: (iteration, value) => {
				const statement = state.notarized.get(iteration)?.statement;
				return statement !== undefined && "value" in statement && toHex(statement.value) === value;
			},
			skipped: (iteration) => state.skipped.has(iteration),
		};
	}

	get iteration(): number {
		return this.state.iteration;
	}

	get leader(): PeerId {
		return this.#options.leaderOf(this.iteration);
	}

	get leads(): boolean {
		return this.leader === this.#options.self.peer;
	}

	/** Whether a new value may be proposed in the current iteration. */
	get isFree(): boolean {
		return isFree(this.#proven, this.iteration);
	}

	/** The decision and its proof, once known. */
	get certificate(): Certificate | undefined {
		return this.state.decided;
	}

	/** The decided value. */
	get value(): Uint8Array | undefined {
		const statement = this.state.decided?.statement;
		return statement && "value" in statement ? statement.value : undefined;
	}

	/** The most recently notarized value. No other value can be decided unless a later iteration is free. */
	get notarized(): Uint8Array | undefined {
		const statement = this.state.notarized.get(Math.max(...this.state.notarized.keys()))?.statement;
		return statement && "value" in statement ? statement.value : undefined;
	}

	/** The values that the current leader voted for. More than one proves equivocation. */
	get proposed(): Uint8Array[] {
		const { leader } = this;
		return [...(this.state.heard.get(this.iteration)?.values() ?? [])].flatMap(({ statement, signatures }) =>
			statement.kind === "vote" && signatures.has(leader) ? [statement.value] : [],
		);
	}

	/** Whether this member has voted in the current iteration. */
	get hasVoted(): boolean {
		return this.own(this.iteration).vote !== undefined;
	}

	/** Reevaluates `isAcceptable` and `offer`, for example after a payload or an approval has arrived. */
	reconsider(out: DecisionSink): void {
		this.#advance(out);
	}

	/** Skips the current iteration, after a timeout or because this member abandons its own proposal. */
	skip(out: DecisionSink): void {
		if (this.state.decided !== undefined) return;
		this.#skip(out);
		this.#advance(out);
	}

	/**
	 * Ends the leader's pause. If the previous iteration was notarized, its decision is probably about to
	 * arrive, so the new leader waits briefly before it proposes the same value again.
	 */
	endPause(out: DecisionSink): void {
		this.state.paused = true;
		this.#advance(out);
	}

	/** Whether this member has skipped the current iteration and is waiting for the others to do so. */
	get hasSkipped(): boolean {
		return this.own(this.iteration).skip;
	}

	/**
	 * Processes a peer's certificates and statements, and signs whatever they allow. It then asks a peer that
	 * is ahead for its certificates, or sends its own to a peer that is behind and has asked.
	 */
	receive(from: PeerId, message: DecisionMessage, out: DecisionSink): void {
		const { state } = this;
		if (state.decided === undefined) {
			const sound =
				message.certificates.every((certificate) => this.#prove(certificate, from, out)) &&
				message.statements.every((signed) => this.#hear(signed, from, out));
			this.#advance(out);
			if (!sound) return;
		}
		if (message.iteration > state.iteration && state.decided === undefined)
			this.#tell([from], { asks: true }, out);
		if (!message.asks) return;
		if (state.decided !== undefined) this.#tell([from], { certificates: [state.decided] }, out);
		else if (message.iteration < state.iteration) this.#tell([from], { certificates: this.#way() }, out);
	}

	/**
	 * Retransmits this member's statements. A leader sends them to everyone. Another member sends them to the
	 * current leader and, each time, to a later one, so that an honest leader eventually receives everything.
	 * @param to other recipients to use instead. They are sent all members' statements, to pass on.
	 */
	repeat(out: DecisionSink, to?: readonly PeerId[]): void {
		const { state } = this;
		if (state.decided !== undefined) return;
		state.repetitions++;
		const { leaderOf } = this.#options;
		const leads = this.leads;
		const proposed = leads ? this.own(state.iteration).vote : undefined;
		const receivers =
			to ??
			(leads ? this.#others : [...new Set([this.leader, leaderOf(state.iteration + state.repetitions)])]);
		this.#tell(
			receivers,
			{
				asks: true,
				statements: this.#statements(to !== undefined),
				certificates: leads || to !== undefined ? this.#way() : [],
				proposed: proposed === undefined ? undefined : fromHex(proposed),
			},
			out,
		);
	}

	/**
	 * Returns the statements to retransmit: this member's own and the leaders' proposals or, with `everybodys`,
	 * those of all members. It omits statements whose certificate is already known, and votes and skips from
	 * before the previous iteration.
	 */
	#statements(everybodys: boolean): SignedStatement[] {
		const { self, leaderOf } = this.#options;
		const found: SignedStatement[] = [];
		for (const [iteration, tallies] of this.state.heard)
			for (const { statement, signatures } of tallies.values()) {
				if (this.#has(statement)) continue;
				if (iteration < this.iteration - 1 && statement.kind !== "final") continue;
				for (const [by, signature] of signatures) {
					const isProposal = statement.kind === "vote" && by === leaderOf(iteration);
					if (everybodys || by === self.peer || isProposal) found.push({ by, statement, signature });
				}
			}
		return found;
	}

	/**
	 * Verifies and stores a certificate.
	 * @returns false if it is invalid, in which case the rest of its message is ignored
	 */
	#prove(certificate: Certificate, from: PeerId, out: DecisionSink): boolean {
		const { slot, electorate } = this.#options;
		if (this.#has(certificate.statement)) return true;
		if (!isCertified(electorate.members, this.#isQuorum, slot, certificate)) {
			this.#blame(from, "decision.bad_certificate", "sent an invalid certificate", out);
			return false;
		}
		this.#keep(certificate, out);
		return true;
	}

	/**
	 * Verifies and counts a statement, and reports its author if it contradicts an earlier one.
	 * @returns false if it lacks a member's valid signature, in which case the rest of its message is ignored
	 */
	#hear(signed: SignedStatement, from: PeerId, out: DecisionSink): boolean {
		const { by, statement } = signed;
		if (statement.iteration > this.iteration + MAX_ITERATIONS_AHEAD) return true;
		const here = this.state.heard.get(statement.iteration);
		if (here?.get(keyOf(statement))?.signatures.has(by) === true) return true;
		const earlier = [...(here?.values() ?? [])].filter(({ signatures }) => signatures.has(by));
		const against = earlier.find((other) => contradicts(other.statement, statement));
		// Two contradicting statements are already sufficient proof.
		if (
			against !== undefined &&
			earlier.some((one) => one !== against && contradicts(one.statement, against.statement))
		)
			return true;
		if (!this.#members.has(by) || !isSigned(this.#options.slot, signed)) {
			this.#blame(from, "decision.bad_statement", "sent a statement that its author did not sign", out);
			return false;
		}
		if (against !== undefined) {
			const signature = against.signatures.get(by) as Uint8Array;
			const other = { by, statement: against.statement, signature };
			out.fault(contradiction(this.#options.slot, other, signed));
		}
		this.#count(signed, out);
		return true;
	}

	#blame(peer: PeerId, code: string, what: string, out: DecisionSink): void {
		out.fault({ peer, code, message: `${peer} ${what}.`, proof: false });
	}

	#count({ by, statement, signature }: SignedStatement, out: DecisionSink): void {
		const tally = tallyOf(this.state, statement);
		tally.signatures.set(by, signature);
		this.#certify(tally, out);
	}

	/**
	 * Forms a certificate once a statement has a quorum of signatures, and sends it to the members that need
	 * it.
	 */
	#certify({ statement, signatures }: Tally, out: DecisionSink): void {
		if (this.#has(statement) || !this.#isQuorum(signatures)) return;
		const own =
			statement.kind === "vote" && this.#options.leaderOf(statement.iteration) === this.#options.self.peer;
		if (own && this.#options.isConfirmed?.(statement.value) === false) return;
		const certificate = certificateOf(this.#options.electorate.members, statement, signatures);
		this.#keep(certificate, out);
		this.#tell(this.#lacking(statement), { certificates: [certificate] }, out);
	}

	/** Returns the members that need this member's certificate, because they do not receive its statements. */
	#lacking({ kind, iteration }: Statement): readonly PeerId[] {
		const { exchangedAmong, leaderOf, self } = this.#options;
		const among = kind === "skip" ? undefined : exchangedAmong?.(iteration);
		if (among === undefined) return this.#others;
		return leaderOf(iteration) === self.peer ? this.#others.filter((peer) => !among.includes(peer)) : [];
	}

	/** Returns the members that collect an iteration's VOTE and FINAL statements. */
	#collectors(iteration: number): readonly PeerId[] {
		return this.#options.exchangedAmong?.(iteration) ?? [this.#options.leaderOf(iteration)];
	}

	/**
	 * Whether this member already holds a certificate of the statement's kind for its iteration or, for FINAL,
	 * any decision.
	 */
	#has({ kind, iteration }: Statement): boolean {
		const { decided, notarized, skipped } = this.state;
		if (kind === "final") return decided !== undefined;
		return (kind === "vote" ? notarized : skipped).has(iteration);
	}

	#keep(certificate: Certificate, out: DecisionSink): void {
		out.persist({ certificate });
		keep(this.state, certificate);
	}

	/** Takes every step that the rules currently allow. */
	#advance(out: DecisionSink): void {
		const { state } = this;
		let changed = true;
		while (changed && state.decided === undefined) {
			const { iteration } = state;
			for (const tally of [...(state.heard.get(iteration)?.values() ?? [])]) this.#certify(tally, out);
			const signed = this.#finalize(out);
			this.#move();
			if (state.decided !== undefined) return;
			const spoken = this.leads ? this.#propose(out) : this.#vote(out);
			const skipped = this.#isHopeless() && this.#skip(out);
			changed = signed || spoken || skipped || state.iteration > iteration;
		}
	}

	/**
	 * Signs FINAL for every notarization that the rules allow, even in an iteration that this member has left.
	 * @returns whether it signed anything
	 */
	#finalize(out: DecisionSink): boolean {
		let signed = false;
		for (const { statement } of [...this.state.notarized.values()]) {
			if (this.state.decided !== undefined || !("value" in statement)) break;
			const { iteration, value } = statement;
			if (!this.#rules.mayFinalize(this.own(iteration), this.#proven, iteration, toHex(value))) continue;
			this.#sign({ kind: "final", iteration, value }, this.#collectors(iteration), {}, out);
			signed = true;
		}
		return signed;
	}

	#move(): void {
		const { state } = this;
		const iteration = reachedIteration(state);
		if (iteration > state.iteration) Object.assign(state, { iteration, repetitions: 0, paused: false });
	}

	/** Returns the value that this member proposes as leader. */
	#proposal(): Uint8Array | undefined {
		const { iteration, notarized, paused } = this.state;
		const voted = this.own(iteration).vote;
		if (voted !== undefined) return fromHex(voted);
		const carried = this.notarized;
		const { prefersFresh, offer } = this.#options;
		if (carried !== undefined) {
			const carries = !this.isFree || prefersFresh?.(carried) !== true;
			// If the previous iteration was notarized, its decision usually arrives before the pause ends, and
			// nothing has to be proposed again.
			if (carries) return notarized.has(iteration - 1) && !paused ? undefined : carried;
		}
		return this.isFree ? offer(iteration) : undefined;
	}

	#propose(out: DecisionSink): boolean {
		const { iteration } = this;
		const value = this.#proposal();
		if (value === undefined || !this.#mayVote(iteration, value)) return false;
		const beside = { certificates: this.#way(), proposed: value };
		this.#sign({ kind: "vote", iteration, value }, this.#others, beside, out);
		return true;
	}

	#vote(out: DecisionSink): boolean {
		const { iteration } = this;
		if (this.hasVoted) return false;
		const value = this.proposed.find((proposed) => this.#mayVote(iteration, proposed));
		if (value !== undefined)
			this.#sign({ kind: "vote", iteration, value }, this.#collectors(iteration), {}, out);
		return value !== undefined;
	}

	#mayVote(iteration: number, value: Uint8Array): boolean {
		const acceptable = () => this.#options.isAcceptable(value);
		return this.#rules.mayVote(this.own(iteration), this.#proven, iteration, toHex(value), acceptable);
	}

	/** Whether the leader has skipped or equivocated, so that waiting for the timeout is pointless. */
	#isHopeless(): boolean {
		const skips = this.state.heard
			.get(this.iteration)
			?.get(keyOf({ kind: "skip", iteration: this.iteration }));
		return skips?.signatures.has(this.leader) === true || this.proposed.length > 1;
	}

	#skip(out: DecisionSink): boolean {
		const { iteration } = this;
		if (!this.#rules.maySkip(this.own(iteration))) return false;
		const to = this.leads ? this.#others : [this.#options.leaderOf(iteration + 1)];
		this.#sign({ kind: "skip", iteration }, to, {}, out);
		return true;
	}

	/** Signs and persists a statement, then sends it. */
	#sign(statement: Statement, to: readonly PeerId[], beside: Beside, out: DecisionSink): void {
		const signed = signStatement(this.#options.self, this.#options.slot, statement);
		note(this.state, statement);
		out.persist({ statement });
		this.#tell(to, { ...beside, statements: [signed] }, out);
		this.#count(signed, out);
	}

	/** Returns this member's statements in an iteration. */
	own(iteration: number): Own {
		return this.state.own.get(iteration) ?? NOTHING_SIGNED;
	}

	/**
	 * Returns the certificates that justify this member's current iteration and what may be proposed in it,
	 * oldest first.
	 */
	#way(): Certificate[] {
		const { notarized, skipped } = this.state;
		const { isFree } = this;
		const way: Certificate[] = [];
		for (let earlier = this.iteration - 1; earlier >= 0; earlier--) {
			const [value, skip] = [notarized.get(earlier), skipped.get(earlier)];
			if (value !== undefined) way.push(value);
			if (skip !== undefined) way.push(skip);
			// The certificates since the latest notarization are enough, unless the iteration is free. Proving that
			// takes every skip certificate back to iteration 0.
			if (value !== undefined && !isFree) break;
		}
		return way.reverse();
	}

	/** Sends statements and certificates, in several messages if they exceed the limits for one. */
	#tell(to: readonly PeerId[], beside: Beside, out: DecisionSink): void {
		const { asks = false, proposed } = beside;
		let { statements = [], certificates = [] } = beside;
		const receivers = to.filter((peer) => peer !== this.#options.self.peer);
		if (receivers.length === 0) return;
		const { members } = this.#options.electorate;
		const fitting = Math.max(1, Math.floor(CERTIFICATE_BYTES / (64 * members.length)));
		const atOnce = Math.min(fitting, MAX_CERTIFICATES);
		while (certificates.length > atOnce || statements.length > MAX_STATEMENTS_AT_ONCE) {
			// Only the last message states this member's iteration. Otherwise a member that is behind would send
			// one request for each part.
			out.send(receivers, {
				iteration: 0,
				asks: false,
				statements: statements.slice(0, MAX_STATEMENTS_AT_ONCE),
				certificates: certificates.slice(0, atOnce),
			});
			statements = statements.slice(MAX_STATEMENTS_AT_ONCE);
			certificates = certificates.slice(atOnce);
		}
		out.send(receivers, { iteration: this.iteration, asks, statements, certificates }, proposed);
	}
}

interface Beside extends Partial<Omit<DecisionMessage, "iteration">> {
	readonly proposed?: Uint8Array | undefined;
}
