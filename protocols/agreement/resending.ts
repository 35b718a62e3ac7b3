/** When a member repeats the messages that precede a start, and to whom. */
import type { PeerId } from "../contract.ts";
import { Rotation } from "../peerChoice.ts";

const RESEND_MS = 1000;
/** The maximum resend interval. Nothing changes for hours while a person's approval is pending. */
const MAX_RESEND_MS = 30_000;
/** The most members that one retransmission reaches. */
export const RESEND_FANOUT = 32;
/**
 * Every this many retransmissions, a node also forwards other members' messages, in case their authors cannot
 * reach all members.
 */
const FORWARD_EVERY = 4;
/** The responses that are forwarded at a time, over all receivers. Up to 32 members, that is everything to everybody. */
const FORWARDED_RESPONSES = RESEND_FANOUT ** 2;

export class Resending {
	readonly #own: Rotation;
	readonly #forwarded: Rotation;
	readonly #forwardFanout: number;
	#lastMs = Number.NEGATIVE_INFINITY;
	#intervalMs = RESEND_MS;
	#count = 0;

	/** @param members sorted */
	constructor(members: readonly PeerId[], self: PeerId) {
		this.#own = new Rotation(members, self);
		this.#forwarded = new Rotation(members, self);
		this.#forwardFanout = Math.ceil(FORWARDED_RESPONSES / members.length);
	}

	start(nowMs: number): void {
		this.#lastMs = nowMs;
	}

	/** Returns to the shortest interval, because something has changed. */
	hurry(): void {
		this.#intervalMs = RESEND_MS;
	}

	/** Whether this member is one of those that forward everything to a peer when it connects. */
	briefs(peer: PeerId): boolean {
		return this.#own.order.slice(0, this.#forwardFanout).includes(peer);
	}

	/**
	 * Returns the receivers of a retransmission, none if it is not due. Every wanted member has its turn.
	 * @returns for each receiver, whether it also gets other members' messages
	 */
	due(nowMs: number, isWanted: (peer: PeerId) => boolean): Map<PeerId, boolean> {
		if (nowMs - this.#lastMs < this.#intervalMs) return new Map();
		this.#lastMs = nowMs;
		this.#intervalMs = Math.min(2 * this.#intervalMs, MAX_RESEND_MS);
		const receivers = new Map(this.#own.take(RESEND_FANOUT, isWanted).map((peer) => [peer, false]));
		if (++this.#count % FORWARD_EVERY === 0)
			for (const peer of this.#forwarded.take(this.#forwardFanout, isWanted)) receivers.set(peer, true);
		return receivers;
	}
}
