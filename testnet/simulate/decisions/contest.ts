/**
 * Simulates one BFT consensus instance under an adversary. The adversary sees and schedules every message,
 * signs for the corrupt members, and restarts honest ones, even between a write and a send. After the global
 * stabilization time, the honest members must decide.
 */
import { sha256 } from "#crypto/primitives/hash.ts";
import { type PeerId, type SigningKey, signingKeyFromSeed } from "#crypto/primitives/identity.ts";
import {
	type Certificate,
	Decision,
	type DecisionMessage,
	type DecisionSink,
	type DecisionState,
	type Kept,
	keyOf,
	Pace,
	type QuorumRule,
	quorumOfAll,
	restoredState,
	type Slot,
	type Statement,
	signStatement,
} from "#protocols/decision/index.ts";
import type { Rules } from "#protocols/decision/rules.ts";
import { certificateOf, contradicts } from "#protocols/decision/statements.ts";
import { EventQueue } from "../eventQueue.ts";
import { seededRandomForTests } from "../seededRandom.ts";

export const SLOT: Slot = { scope: "ab".repeat(32), subject: "test", instance: "1" };

const text = new TextEncoder();
const values = new Map<string, Uint8Array>();

/** Maps a name to a deterministic value. */
export function valueNamed(name: string): Uint8Array {
	const value = values.get(name) ?? sha256(text.encode(name));
	values.set(name, value);
	return value;
}

const keysOf = new Map<number, readonly SigningKey[]>();

/**
 * Returns deterministic keys, sorted by peer ID. Signatures are cached, because thousands of runs share them.
 */
export function simulatedKeys(members: number): readonly SigningKey[] {
	const known = keysOf.get(members);
	if (known !== undefined) return known;
	const keys = Array.from({ length: members }, (_, i) => {
		const key = signingKeyFromSeed(sha256(text.encode(`simulated member ${i}`)));
		const made = new Map<string, Uint8Array>();
		const sign = (message: Uint8Array) => {
			const name = Buffer.from(message).toString("latin1");
			const signature = made.get(name) ?? key.sign(message);
			made.set(name, signature);
			return signature;
		};
		return { peer: key.peer, sign };
	}).sort((a, b) => (a.peer < b.peer ? -1 : 1));
	keysOf.set(members, keys);
	return keys;
}

export interface ContestOptions {
	readonly members: number;
	/** The corruption bound f of the electorate. */
	readonly corruption: number;
	/** The indices of the corrupt members. Member i leads iterations i, i + n, ... */
	readonly corrupt?: readonly number[];
	readonly seed?: number;
	readonly rules?: Rules;
	/** Whether a member rejects a newly proposed value. */
	readonly objects?: (place: number, value: Uint8Array) => boolean;
	/** Simulates a store that keeps statements but loses certificates. */
	readonly forgetsCertificates?: boolean;
}

export interface ContestMember {
	readonly place: number;
	readonly key: SigningKey;
	readonly journal: Kept[];
	decision: Decision;
	/** Whether the member has failed permanently. */
	down: boolean;
}

interface Envelope {
	readonly from: PeerId;
	readonly to: ContestMember;
	readonly message: DecisionMessage;
}

export interface Calm {
	readonly decided: boolean;
	/** The number of iterations from the highest one at stabilization to the deciding one, inclusive. */
	readonly iterations: number;
	readonly ms: number;
}

export class Contest {
	readonly peers: readonly PeerId[];
	readonly honest: readonly ContestMember[];
	readonly corrupt: readonly SigningKey[];
	readonly isQuorum: QuorumRule;
	/** The total messages and signatures sent by honest members, counted per recipient. */
	readonly sent = { messages: 0, signatures: 0 };
	/** The decided value, once any member knows it. A conflicting decision throws. */
	decided: Uint8Array | undefined;
	onSend: ((envelope: Envelope) => void) | undefined;
	/** Called once per message, regardless of the number of recipients. */
	onMessage: ((message: DecisionMessage) => void) | undefined;
	readonly #options: ContestOptions;
	readonly #random: () => number;
	readonly #byPeer: ReadonlyMap<PeerId, ContestMember>;
	/** The statements that honest members have signed, which the adversary cannot forge. */
	readonly #signed = new Map<string, { statement: Statement; signatures: Map<PeerId, Uint8Array> }>();
	/** Messages that the adversary may still deliver. */
	#underWay: Envelope[] = [];

	constructor(options: ContestOptions) {
		this.#options = options;
		this.#random = seededRandomForTests(options.seed ?? 1);
		const { members, corruption, corrupt = [] } = options;
		const keys = simulatedKeys(members);
		this.peers = keys.map(({ peer }) => peer);
		this.corrupt = keys.filter((_, place) => corrupt.includes(place));
		this.isQuorum = quorumOfAll({ members: this.peers, corruption });
		this.honest = keys.flatMap((key, place) =>
			corrupt.includes(place)
				? []
				: [{ place, key, journal: [], decision: this.#decisionOf(key, place, []), down: false }],
		);
		this.#byPeer = new Map(this.honest.map((member) => [member.key.peer, member]));
		for (const member of this.honest) this.act(member, (decision, out) => decision.reconsider(out));
	}

	get up(): readonly ContestMember[] {
		return this.honest.filter(({ down }) => !down);
	}

	#decisionOf(key: SigningKey, place: number, journal: readonly Kept[], state?: DecisionState): Decision {
		const { members, corruption, rules, objects } = this.#options;
		return new Decision(
			{
				self: key,
				slot: SLOT,
				electorate: { members: this.peers, corruption },
				leaderOf: (iteration) => this.peers[iteration % members] as PeerId,
				isAcceptable: (value) => objects?.(place, value) !== true,
				offer: () => valueNamed(`offer of ${place}`),
				rules,
			},
			state ?? restoredState(key, SLOT, journal),
		);
	}

	/** Restarts a member from its journal. All other state is lost. */
	restart(member: ContestMember): void {
		member.decision = this.#decisionOf(member.key, member.place, member.journal);
		this.act(member, (decision, out) => decision.reconsider(out));
	}

	/** Gives a member a journal and state from another simulation. */
	adopt(member: ContestMember, journal: readonly Kept[], state?: DecisionState): void {
		member.journal.splice(0, member.journal.length, ...journal);
		for (const kept of journal) if ("statement" in kept) this.#note(member.key, kept.statement);
		member.decision = this.#decisionOf(member.key, member.place, journal, state);
	}

	/**
	 * Runs one step at a member.
	 * @param crashes whether the member crashes after writing and before sending
	 */
	act(member: ContestMember, step: (decision: Decision, out: DecisionSink) => void, crashes = false): void {
		const kept: Kept[] = [];
		const sent: { to: readonly PeerId[]; message: DecisionMessage }[] = [];
		step(member.decision, {
			persist: (one) => kept.push(one),
			send: (to, message) => sent.push({ to, message }),
			fault: ({ peer, code }) => {
				if (this.#byPeer.has(peer)) throw new Error(`${code} blames the honest member ${peer}`);
			},
		});
		for (const one of kept) this.#write(member, one);
		this.#compare(member);
		if (crashes) {
			this.restart(member);
			return;
		}
		for (const { to, message } of sent) {
			this.onMessage?.(message);
			const signatures =
				message.statements.length +
				message.certificates.reduce((sum, { signatures }) => sum + signatures.length / 64, 0);
			for (const peer of to) {
				this.sent.messages++;
				this.sent.signatures += signatures;
				const receiver = this.#byPeer.get(peer);
				if (receiver === undefined || receiver.down) continue;
				const envelope = { from: member.key.peer, to: receiver, message };
				if (this.onSend !== undefined) this.onSend(envelope);
				else this.#underWay.push(envelope);
			}
		}
	}

	#write(member: ContestMember, kept: Kept): void {
		if ("certificate" in kept) {
			if (this.#options.forgetsCertificates !== true) member.journal.push(kept);
			return;
		}
		const { statement } = kept;
		const against = member.journal.find((one) => "statement" in one && contradicts(one.statement, statement));
		if (against !== undefined && this.#options.rules === undefined)
			throw new Error(`member ${member.place} contradicts itself in iteration ${statement.iteration}`);
		member.journal.push(kept);
		this.#note(member.key, statement);
	}

	#note(key: SigningKey, statement: Statement): void {
		const name = keyOf(statement);
		const known = this.#signed.get(name) ?? { statement, signatures: new Map() };
		known.signatures.set(key.peer, signStatement(key, SLOT, statement).signature);
		this.#signed.set(name, known);
	}

	#compare({ place, decision: { value } }: ContestMember): void {
		if (value === undefined) return;
		this.decided ??= value;
		if (Buffer.compare(this.decided, value) !== 0) throw new Error(`two decisions, the second at ${place}`);
	}

	/** Returns a certificate for the statement, if the corrupt members' signatures can complete a quorum. */
	forge(statement: Statement): Certificate | undefined {
		const signatures = new Map(this.#signed.get(keyOf(statement))?.signatures);
		for (const key of this.corrupt) signatures.set(key.peer, signStatement(key, SLOT, statement).signature);
		return this.isQuorum(signatures) ? certificateOf(this.peers, statement, signatures) : undefined;
	}

	/** Delivers a message to one member, signed by a corrupt member or by the key in `by`. */
	say(
		to: ContestMember,
		message: { by?: SigningKey; statements?: readonly Statement[]; certificates?: readonly Certificate[] },
		beside: Partial<DecisionMessage> = {},
	): void {
		const { by = this.corrupt[0] as SigningKey, statements = [], certificates = [] } = message;
		const signed = statements.map((statement) => signStatement(by, SLOT, statement));
		this.act(to, (decision, out) =>
			decision.receive(
				by.peer,
				{ iteration: 0, asks: false, ...beside, statements: signed, certificates },
				out,
			),
		);
	}

	#below(limit: number): number {
		return Math.floor(this.#random() * limit);
	}

	#pick<T>(from: readonly T[]): T {
		return from[this.#below(from.length)] as T;
	}

	/** Performs one Byzantine action: equivocating, revealing certificates selectively, or sending garbage. */
	mischief(): void {
		if (this.corrupt.length === 0) return;
		const furthest = Math.max(...this.honest.map(({ decision }) => decision.iteration));
		const iteration = Math.max(0, furthest + 1 - this.#below(4));
		const known = [...this.#signed.values()].map(({ statement }) => statement);
		const candidates = [
			...known.flatMap((statement) => ("value" in statement ? [statement.value] : [])),
			valueNamed("x"),
			valueNamed("y"),
		];
		const by = this.#pick(this.corrupt);
		for (const to of this.up) {
			if (this.#below(2) === 0) continue;
			const kind = this.#pick(["vote", "vote", "skip", "final"] as const);
			const statement: Statement =
				kind === "skip" ? { kind, iteration } : { kind, iteration, value: this.#pick(candidates) };
			// Reveal decisions rarely, because withholding them is the stronger attack.
			const certificates = known
				.filter(({ kind }) => this.#below(kind === "final" ? 50 : 3) === 0)
				.flatMap((one) => this.forge(one) ?? []);
			if (this.#below(10) === 0) certificates.push({ ...this.#nonsense(), statement });
			this.say(
				to,
				{ by, statements: [statement], certificates },
				{ iteration: this.#below(20) === 0 ? 1000 : iteration, asks: this.#below(3) === 0 },
			);
		}
	}

	#nonsense(): Omit<Certificate, "statement"> {
		const signatures = new Map(this.peers.map((peer) => [peer, new Uint8Array(64)]));
		return certificateOf(this.peers, { kind: "skip", iteration: 0 }, signatures);
	}

	/**
	 * Runs the asynchronous phase until a member decides or the steps run out. The adversary schedules every
	 * event and may drop any message.
	 */
	chaos(steps: number, lossInTen: number): number {
		let step = 0;
		for (; step < steps && this.decided === undefined; step++) {
			const member = this.#pick(this.up);
			const crashes = this.#below(40) === 0;
			const dice = this.#below(100);
			if (dice < 60 && this.#underWay.length > 0) {
				const at = this.#below(this.#underWay.length);
				const { from, to, message } = this.#underWay[at] as Envelope;
				// One message in ten is kept and delivered again.
				if (this.#below(10) > 0) this.#underWay.splice(at, 1);
				if (!to.down && this.#below(10) >= lossInTen)
					this.act(to, (decision, out) => decision.receive(from, message, out), crashes);
			} else if (dice < 72) this.act(member, (decision, out) => decision.repeat(out), crashes);
			else if (dice < 76) this.act(member, (decision, out) => decision.skip(out), crashes);
			else if (dice < 82) this.act(member, (decision, out) => decision.endPause(out), crashes);
			else if (dice < 84) this.restart(member);
			else this.mischief();
			if (this.#underWay.length > 400) this.#underWay.splice(0, 200);
		}
		return step;
	}

	/**
	 * Runs the phase after stabilization: timers fire, and messages between live members arrive within
	 * `delayMs`. Corrupt members keep misbehaving.
	 */
	calm({ delayMs = 100, patienceMs = 5000, limitMs = 3e6, tickMs = 250, mischief = true } = {}): Calm {
		const { up } = this;
		const queue = new EventQueue();
		let nowMs = 0;
		const first = Math.max(
			...up.flatMap(({ decision }) => [decision.iteration, ...decision.state.own.keys()]),
		);
		this.#underWay = [];
		this.onSend = ({ from, to, message }) =>
			queue.push(nowMs + 1 + this.#below(delayMs), () =>
				this.act(to, (decision, out) => decision.receive(from, message, out)),
			);
		for (const member of up) {
			const isOver = (elapsedMs: number, factor: number) => elapsedMs >= patienceMs * factor;
			const pace = new Pace({ pauseMs: 10 * delayMs, isOver });
			const tick = () => {
				this.act(member, (decision, out) => pace.tick(decision, out, nowMs));
				if (member.decision.value === undefined) queue.push(nowMs + tickMs, tick);
			};
			queue.push(this.#below(tickMs), tick);
		}
		const act = () => {
			this.mischief();
			queue.push(nowMs + 50 + this.#below(3000), act);
		};
		if (mischief && this.corrupt.length > 0) queue.push(0, act);
		const isDone = () => up.every(({ decision }) => decision.value !== undefined);
		while (!isDone() && nowMs < limitMs) {
			const next = queue.pop();
			if (next === undefined) break;
			nowMs = next.atMs;
			next.run();
		}
		this.onSend = undefined;
		const last = Math.max(...up.map(({ decision }) => decision.certificate?.statement.iteration ?? 0));
		return { decided: isDone(), iterations: Math.max(0, last - first + 1), ms: nowMs };
	}
}
