/** The full sessions of one round at one member, one for each iteration: opens, feeds and retires them. */
import type { ByteParts } from "#crypto/encoding/byteParts.ts";
import { equalBytes } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import type { PeerId } from "../../contract.ts";
import { ReplyQuota } from "../../replyQuota.ts";
import { countNeeded } from "../cohort/roundNeeds.ts";
import { type AggregationEffects, AggregationSession } from "../session.ts";
import { type AggregationMessage, encodeMessage } from "../wire/messages.ts";
import { type Attempts, relayLocal, type SumCollector } from "./attempts.ts";
import type { FastAttempt } from "./fastAttempt.ts";
import { DEFAULT_TIMING, type SumDecision } from "./sumDecision.ts";
import type { SumMessage } from "./sumMessages.ts";
import { type SecureSumOptions, type SessionRules, sessionConfig } from "./sumOptions.ts";

/** The base delay before opening a session after two failed leaders. It doubles with each iteration. */
const REOPEN_MS = 250;

export class FullSessions {
	/** The hash of the round's starting state, once it is known. */
	from: Uint8Array | undefined;
	/** The model version of this member's ready contribution, in a buffered round. */
	offered: number | undefined;

	readonly #options: SecureSumOptions;
	readonly #decision: SumDecision;
	readonly #attempts: Attempts;
	readonly #fast: FastAttempt;
	readonly #sessions = new Map<number, AggregationSession>();
	/** Invitations to iterations that this member has not reached yet. */
	readonly #early = new Map<PeerId, { readonly iteration: number; readonly message: AggregationMessage }>();
	readonly #quota = new ReplyQuota();
	#isClosed = false;
	/** Whether the session of the decided sum has been notified that it may open the sum. */
	#opening = false;

	constructor(options: SecureSumOptions, decision: SumDecision, attempts: Attempts, fast: FastAttempt) {
		this.#options = options;
		this.#decision = decision;
		this.#attempts = attempts;
		this.#fast = fast;
	}

	get isClosed(): boolean {
		return this.#isClosed;
	}

	get(iteration: number): AggregationSession | undefined {
		return this.#sessions.get(iteration);
	}

	connectivity(out: SumCollector, peer: PeerId, connected: boolean): void {
		for (const [iteration, session] of this.#sessions)
			this.relay(out, iteration, session.connectivity(peer, connected));
	}

	/** Retires the sessions of the iterations that this member has left. */
	retire(out: SumCollector): void {
		for (const [iteration, session] of this.#sessions)
			if (iteration < this.#decision.iteration) this.relay(out, iteration, session.retire());
	}

	close(): void {
		this.#isClosed = true;
		for (const session of this.#sessions.values()) session.close();
	}

	/** Moves this member's input out of an earlier session. */
	takeInput(wanted: number): ReturnType<AggregationSession["takeInput"]> & object {
		for (const [iteration, session] of [...this.#sessions].reverse()) {
			const input = iteration === wanted ? undefined : session.takeInput();
			if (input !== undefined) return input;
		}
		const input = this.#fast.path?.session?.takeInput();
		if (input !== undefined) return input;
		throw new AlthingError("aggregation.bad_input", "There is no earlier input to give again.");
	}

	/** Opens this member's session if it leads a free iteration and enough other members are connected. */
	maybeOpen(out: SumCollector): void {
		const { iteration } = this.#decision;
		const { rulesOf, timing = DEFAULT_TIMING } = this.#options;
		if (rulesOf === undefined || !this.#decision.isWanted || this.#sessions.has(iteration)) return;
		if (iteration === 0 && this.#fast.path?.holdsIteration) return;
		// The session was lost in a restart. Signing a second roster for the same iteration would be provable
		// equivocation.
		if (this.#options.records.some(({ coordinated }) => coordinated === iteration)) {
			this.#attempts.giveUp(out, iteration, "its leader restarted");
			return;
		}
		if (iteration === 0 && this.#fast.path?.leavesTooFew(this.#decision.alive)) {
			this.#attempts.giveUp(out, iteration, "too few participants are left");
			return;
		}
		if (!this.canSum(iteration)) return;
		const waitMs = iteration < 2 ? 0 : Math.min(REOPEN_MS * 2 ** iteration, timing.stallMs / 2);
		if (this.#decision.waitedMs < waitMs) return;
		const session = this.open(rulesOf, iteration);
		this.relay(out, iteration, session.start());
		this.#offerTo(out, iteration, session);
	}

	canSum(iteration: number): boolean {
		const { rulesOf, electorate } = this.#options;
		if (rulesOf === undefined) return false;
		return this.#decision.alive.size >= countNeeded({ ...rulesOf(iteration), electorate }).roster;
	}

	/** In buffered rounds, offers the input that was ready before the session started. */
	#offerTo(out: SumCollector, iteration: number, session: AggregationSession): void {
		if (this.offered !== undefined) this.relay(out, iteration, session.offer(this.offered));
	}

	/** @throws AlthingError `aggregation.bad_held_session` */
	open(
		rulesOf: (iteration: number) => SessionRules,
		iteration: number,
		held?: ByteParts,
	): AggregationSession {
		const config = sessionConfig(this.#options, rulesOf(iteration), iteration, this.from as Uint8Array);
		const session = new AggregationSession({ ...config, idleSeats: this.#attempts.idleSeats, held });
		this.#sessions.set(iteration, session);
		if (this.#isClosed) session.close();
		this.#fast.path?.leave();
		// A new session does not know which links are down.
		const { alive } = this.#decision;
		for (const peer of config.electorate.members)
			if (!alive.has(peer) && peer !== config.self.peer) session.connectivity(peer, false);
		return session;
	}

	deliver(
		out: SumCollector,
		from: PeerId,
		iteration: number,
		message: AggregationMessage,
		blob: Uint8Array | undefined,
	): void {
		const { rulesOf, leaderOf } = this.#options;
		if (rulesOf === undefined) return;
		// A member that learns the decision first skips the iterations before it.
		const isDecided = this.#decision.value?.sum?.iteration === iteration;
		if ((iteration > this.#decision.iteration && !isDecided) || this.from === undefined) {
			if (message.kind === "open") this.#early.set(from, { iteration, message });
			if (iteration > this.#decision.iteration) this.#decision.compare(from, iteration, out);
			return;
		}
		let session = this.#sessions.get(iteration);
		if (session === undefined) {
			const isCalled = from === leaderOf(iteration) && this.#decision.isOpen(iteration);
			// A session that this member missed still matters if it is the decided one.
			if (!isCalled && !isDecided) return;
			// One set of secrets is stored for an iteration, and an honest leader makes one proposal in it.
			const isTaken = isDecided ? this.#fast.isDecided : this.#fast.path?.session?.accepted !== undefined;
			if (iteration === 0 && isTaken) return;
			session = this.open(rulesOf, iteration);
			this.#offerTo(out, iteration, session);
			this.openDecided(out);
		}
		const effects = session.receive(from, message, blob);
		// Any participant can ask for the masked sum, its secrets or a public part, and the coordinator for the input.
		const send = effects.send?.filter(({ to, message: reply, blob: payload }) => {
			if (to !== from || payload === undefined) return true;
			const item = `${iteration} ${reply.kind === "publicPart" ? reply.author : reply.kind}`;
			return this.#quota.take(to, item, this.#decision.nowMs);
		});
		this.relay(out, iteration, { ...effects, send });
	}

	takeEarly(out: SumCollector): void {
		for (const [peer, { iteration, message }] of [...this.#early]) {
			if (iteration > this.#decision.iteration) continue;
			this.#early.delete(peer);
			this.deliver(out, peer, iteration, message, undefined);
		}
	}

	/** Forwards a session's effects. */
	relay(out: SumCollector, iteration: number, effects: AggregationEffects): void {
		// Encode a broadcast only once.
		let last: { readonly message: AggregationMessage; readonly sent: SumMessage } | undefined;
		for (const { to, message, blob } of effects.send ?? []) {
			if (last?.message !== message)
				last = { message, sent: { kind: "session", iteration, body: encodeMessage(message) } };
			out.send(to, last.sent, blob);
		}
		relayLocal(out, `${iteration}/`, effects);
		for (const output of effects.output ?? []) {
			if (output.kind === "released") this.#renewPairKeys(iteration);
			if (output.kind === "input_wanted") this.#attempts.isFastAsking = false;
			if (output.kind === "input_wanted" && iteration === 0 && this.#fast.path?.isSpent)
				this.relay(out, 0, this.#sessions.get(0)?.absent() ?? {});
			else this.#attempts.heed(out, iteration, output);
		}
	}

	#renewPairKeys(iteration: number): void {
		const { fast, rulesOf } = this.#options;
		const keys = this.#sessions.get(iteration)?.pairKeys;
		if (keys !== undefined && rulesOf !== undefined) fast?.keys.renew(rulesOf(iteration).round, keys);
	}

	/** Starts unmasking the decided sum, if this member started from the same state. */
	openDecided(out: SumCollector): void {
		const { value } = this.#decision;
		if (value?.sum === undefined || this.from === undefined || !equalBytes(value.from, this.from)) return;
		const { iteration, proposalHash } = value.sum;
		const session = this.#sessions.get(iteration);
		const isFull = iteration > 0 || session?.survivorsOf(proposalHash) !== undefined;
		if (isFull) this.#fast.path?.end();
		else this.#fast.relay(out, this.#fast.path?.decided(proposalHash, this.#decision.alive));
		if (this.#opening || session === undefined) return;
		this.#opening = true;
		for (const each of this.#sessions.values()) each.dropVectors();
		this.relay(out, iteration, session.decided(proposalHash, this.#decision.leader));
	}

	/**
	 * Takes over collection in waves, one phase apart. Each wave is twice as large as the last, so members that
	 * a leader withholds the result from do not wait for everyone before them.
	 */
	collectInTurn(out: SumCollector, sinceDecisionMs: number): void {
		const sum = this.#decision.value?.sum;
		const session = sum && this.#sessions.get(sum.iteration);
		const decided = this.#decision.certificate?.statement.iteration;
		if (session === undefined || sum === undefined || decided === undefined || session.ended) return;
		const { self, leaderOf, electorate, rulesOf } = this.#options;
		// Do not wait for leaders that are gone.
		let before = 0;
		for (let next = 0; leaderOf(decided + next) !== self.peer && next < electorate.members.length; next++)
			if (this.#decision.alive.has(leaderOf(decided + next))) before++;
		const phaseTimeoutMs = rulesOf?.(sum.iteration).phaseTimeoutMs ?? 0;
		const turn = Math.ceil(Math.log2(before + 1));
		if (sinceDecisionMs >= turn * phaseTimeoutMs)
			this.relay(out, sum.iteration, session.collect(sum.proposalHash));
	}
}
