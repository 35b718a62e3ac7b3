/**
 * The synchronous turns of one attempt at a stage. A party starts the next turn only after it has heard from
 * all others.
 */
import { equalBytes, toHex } from "../../crypto/encoding/cbor.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import type { Collector } from "./contract.ts";
import { carrying, type MessageOf } from "./messages.ts";

/** Buffers one message per party for attempts that have not started here. */
export class EarlyTurns {
	readonly #waiting = new Map<
		PeerId,
		{ readonly session: string; readonly turn: number; readonly content: Uint8Array }
	>();

	keep(from: PeerId, { session, turn }: MessageOf<"turn">, content: Uint8Array): void {
		this.#waiting.set(from, { session: toHex(session), turn, content });
	}

	take(from: PeerId, session: Uint8Array, turn: number): Uint8Array | undefined {
		const early = this.#waiting.get(from);
		if (early?.session !== toHex(session) || early.turn !== turn) return undefined;
		this.#waiting.delete(from);
		return early.content;
	}
}

export class Turns {
	readonly session: Uint8Array;
	readonly #self: PeerId;
	readonly #parties: readonly PeerId[];
	/** The number of leading parties that compute. They send a message in every turn. */
	readonly #computing: number;
	readonly #early: EarlyTurns;
	/** The current turn, or -1 before the first. */
	#turn = -1;
	/** This party's messages in the current and previous turn, which others may still request. */
	#said: readonly Uint8Array[] = [];
	#saidBefore: readonly Uint8Array[] = [];
	#heard = new Map<PeerId, Uint8Array>();
	/** Messages of the next turn, since other parties may be one turn ahead. */
	#heardNext = new Map<PeerId, Uint8Array>();
	/** Whether this turn's messages have been taken. */
	#isOver = true;

	constructor(
		session: Uint8Array,
		self: PeerId,
		{ parties, computing }: { readonly parties: readonly PeerId[]; readonly computing: number },
		early: EarlyTurns,
	) {
		this.#computing = computing;
		this.session = session;
		this.#self = self;
		this.#parties = parties;
		this.#early = early;
	}

	/**
	 * Sends the messages of the next turn, or of a later one.
	 * @param messages by party index. An input client has an entry only if it takes part in the turn: a
	 *   nonempty one is sent to it, and an empty one means that its message is awaited.
	 */
	speak(out: Collector, messages: readonly Uint8Array[], turn = this.#turn + 1): void {
		const isNext = turn === this.#turn + 1;
		this.#turn = turn;
		this.#isOver = false;
		[this.#saidBefore, this.#said] = [this.#said, messages];
		[this.#heard, this.#heardNext] = [isNext ? this.#heardNext : new Map(), new Map()];
		for (const peer of this.#others) {
			this.#send(out, peer, turn, messages);
			const early = this.#early.take(peer, this.session, turn);
			if (early !== undefined) this.#heard.set(peer, early);
		}
	}

	/** Sends an input client's final message, which gets no reply. */
	conclude(out: Collector, messages: readonly Uint8Array[]): void {
		this.speak(out, messages);
		this.#isOver = true;
	}

	hear(from: PeerId, { turn }: MessageOf<"turn">, content: Uint8Array): void {
		// The first message counts. Equivocation is detected by the later openings.
		const heard = turn === this.#turn ? this.#heard : turn === this.#turn + 1 ? this.#heardNext : undefined;
		if (heard !== undefined && !heard.has(from)) heard.set(from, content);
	}

	/** Whether this party cannot reach a turn because it waits for others in an earlier one. */
	isHeldUpBefore(turn: number): boolean {
		return turn > this.#turn && this.missing.length > 0;
	}

	repeat(out: Collector, to: PeerId, turn: number): void {
		if (turn === this.#turn) this.#send(out, to, turn, this.#said);
		else if (turn === this.#turn - 1) this.#send(out, to, turn, this.#saidBefore);
	}

	/** Requests the current turn from the parties that have not sent it. */
	ask(out: Collector): void {
		out.sendAll(this.missing, { kind: "want", session: this.session, turn: this.#turn });
	}

	get missing(): PeerId[] {
		return this.#isOver ? [] : this.#others.filter((peer) => this.#isAwaited(peer) && !this.#heard.has(peer));
	}

	/** Returns all messages by party index once they have arrived, and only once. */
	take(): readonly Uint8Array[] | undefined {
		if (this.#isOver || this.missing.length > 0) return undefined;
		this.#isOver = true;
		return this.#parties
			.slice(0, Math.max(this.#computing, this.#said.length))
			.map((peer, place) => this.#heard.get(peer) ?? this.#said[place] ?? new Uint8Array());
	}

	isOf(session: Uint8Array): boolean {
		return equalBytes(this.session, session);
	}

	#isAwaited(peer: PeerId): boolean {
		const place = this.#parties.indexOf(peer);
		return place < this.#computing || this.#said[place]?.length === 0;
	}

	get #others(): PeerId[] {
		return this.#parties.filter((peer) => peer !== this.#self);
	}

	#send(out: Collector, to: PeerId, turn: number, messages: readonly Uint8Array[]): void {
		const place = this.#parties.indexOf(to);
		const content = messages[place];
		if (content === undefined || (place >= this.#computing && content.length === 0)) return;
		out.send(to, ...carrying<MessageOf<"turn">>({ kind: "turn", session: this.session, turn }, content));
	}
}
