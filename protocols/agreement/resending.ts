/**
 * When a member repeats the messages that precede a start, and to whom. Every message ends up in the audit log, so the
 * repetitions stop while the job waits for people.
 */
import type { PeerId } from "../contract.ts";
import { Rotation } from "../peerChoice.ts";

const RESEND_MS = 1000;
/** The maximum interval while a start is being decided. */
const MAX_RESEND_MS = 30_000;
/** The maximum interval otherwise. It only concerns members that stay silent, or that messages do not reach. */
const MAX_RESTING_MS = 86_400_000;
/** How often a change is repeated while the job waits for people. One of these also forwards. */
const REPEATS_OF_CHANGE = 5;
/** The most members that one retransmission reaches. */
export const RESEND_FANOUT = 32;
/**
 * Every this many retransmissions, a node also forwards other members' messages, in case their authors cannot
 * reach all members.
 */
const FORWARD_EVERY = 4;
/** The responses that are forwarded at a time, over all receivers. Up to 32 members, that is everything to everybody. */
const FORWARDED_RESPONSES = RESEND_FANOUT ** 2;
/** The same while a start is being decided. Retransmissions then go on until it is, and must not slow it down. */
const URGENTLY_FORWARDED_RESPONSES = 64;

export class Resending {
	readonly #own: Rotation;
	readonly #forwarded: Rotation;
	readonly #forwardFanout: number;
	readonly #urgentFanout: number;
	#lastMs = Number.NEGATIVE_INFINITY;
	#intervalMs = RESEND_MS;
	/** The retransmissions since the last change. */
	#count = 0;
	/** Whether something has changed since a retransmission was last due. */
	#hasNews = false;
	readonly #owed = new Set<PeerId>();
	/** The members that have shown since they connected that they have the job. */
	readonly #heard = new Set<PeerId>();
	readonly #disconnected = new Set<PeerId>();

	/** @param members sorted */
	constructor(members: readonly PeerId[], self: PeerId) {
		this.#own = new Rotation(members, self);
		this.#forwarded = new Rotation(members, self);
		this.#forwardFanout = Math.ceil(FORWARDED_RESPONSES / members.length);
		this.#urgentFanout = Math.ceil(URGENTLY_FORWARDED_RESPONSES / members.length);
	}

	start(nowMs: number): void {
		this.#lastMs = nowMs;
	}

	/** Returns to the shortest interval, because something has changed. */
	hurry(): void {
		this.#intervalMs = RESEND_MS;
		this.#count = 0;
		this.#hasNews = true;
	}

	/** Returns to the shortest interval, but only for the members that {@link mayLack} something already. */
	retrySoon(): void {
		this.#intervalMs = RESEND_MS;
	}

	connectivity(peer: PeerId, connected: boolean): void {
		if (connected) {
			this.#disconnected.delete(peer);
			this.retrySoon();
		} else this.#disconnected.add(peer);
		this.#heard.delete(peer);
	}

	/** Notes a member's message. It may have dropped whatever arrived before its first one. */
	heardFrom(peer: PeerId): void {
		if (this.#heard.has(peer)) return;
		this.connectivity(peer, true);
		this.#heard.add(peer);
		this.owe(peer);
	}

	/** Grants a member one more retransmission. */
	owe(peer: PeerId): void {
		this.#owed.add(peer);
	}

	/** Whether a member that can be reached may have missed something. */
	mayLack(peer: PeerId): boolean {
		const isOwed = this.#count < REPEATS_OF_CHANGE || this.#owed.has(peer);
		return !this.#disconnected.has(peer) && (isOwed || !this.#heard.has(peer));
	}

	/** Returns the time until the next retransmission of a job that waits for people. */
	pauseMs(nowMs: number): number {
		return this.#lastMs + this.#intervalMs - nowMs;
	}

	/** Whether this member is one of those that forward everything to a peer when it connects. */
	briefs(peer: PeerId): boolean {
		return this.#own.order.slice(0, this.#forwardFanout).includes(peer);
	}

	/**
	 * Returns the receivers of a retransmission, none if it is not due. Every wanted member has its turn.
	 * @param isUrgent whether a start is being decided
	 * @returns for each receiver, whether it also gets other members' messages
	 */
	due(nowMs: number, isUrgent: boolean, isWanted: (peer: PeerId) => boolean): Map<PeerId, boolean> {
		if (isUrgent) this.#intervalMs = Math.min(this.#intervalMs, MAX_RESEND_MS);
		if (this.pauseMs(nowMs) > 0) return new Map();
		this.#lastMs = nowMs;
		const receivers = this.#hasNews ? this.#takeOwed(isWanted) : this.#takeRepeat(isUrgent, isWanted);
		this.#hasNews = false;
		for (const peer of receivers.keys()) this.#owed.delete(peer);
		return receivers;
	}

	/** While responses keep arriving, repetitions would only queue up in front of the remaining ones. */
	#takeOwed(isWanted: (peer: PeerId) => boolean): Map<PeerId, boolean> {
		const owed = this.#own.take(RESEND_FANOUT, (peer) => this.#owed.has(peer) && isWanted(peer));
		return new Map(owed.map((peer) => [peer, false]));
	}

	#takeRepeat(isUrgent: boolean, isWanted: (peer: PeerId) => boolean): Map<PeerId, boolean> {
		const receivers = new Map(this.#own.take(RESEND_FANOUT, isWanted).map((peer) => [peer, false]));
		const fanout = isUrgent ? this.#urgentFanout : this.#forwardFanout;
		if ((this.#count + 1) % FORWARD_EVERY === 0)
			for (const peer of this.#forwarded.take(fanout, isWanted)) receivers.set(peer, true);

		this.#count++;
		this.#intervalMs = Math.min(2 * this.#intervalMs, MAX_RESTING_MS);
		return receivers;
	}
}
