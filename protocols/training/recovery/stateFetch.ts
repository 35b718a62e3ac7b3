/**
 * Fetches a state in parts, from one holder at a time, into one buffer.
 *
 * A holder lists the hashes of the parts, and each part is checked against that list. Only the whole state can be
 * checked against the result, so a false list shows at the end, and convicts the holder that sent it. A holder that
 * takes over need not send the parts on which its list agrees.
 *
 * A holder with fewer unfinished turns replaces the current one. Holders that stall can therefore not keep an honest
 * one from its turn.
 */
import { equalBytes } from "../../../crypto/encoding/cbor.ts";
import { rememberHash, sha256 } from "../../../crypto/primitives/hash.ts";
import type { PeerId } from "../../../crypto/primitives/identity.ts";
import type { Collector } from "../contract.ts";
import type { TrainingMessage } from "../messages.ts";
import { type RoundResult, resultHash } from "../result.ts";
import { PARTS_AT_ONCE, partOf } from "../stateParts.ts";

type StateOffer = Extract<TrainingMessage, { kind: "state_offer" }>;
type StatePart = Extract<TrainingMessage, { kind: "state_part" }>;

/** A holder's turn ends after this long without a part. */
export const STALL_MS = 15_000;
/** Each part extends the turn by at most this time, which demands 256 KiB/s, as the network does. */
const PART_MS = 4000;
/** Requests are repeated after this long without a part. */
const REPEAT_MS = 2000;

interface Turn {
	readonly holder: PeerId;
	readonly asked: Set<number>;
	activeMs: number;
	deadlineMs: number;
}

interface Transfer {
	/** The hash of the result. */
	readonly hash: Uint8Array;
	readonly offer: StateOffer;
	readonly state: Uint8Array;
	readonly missing: Set<number>;
}

/** The whole state, or "wrong" if the sender of the last message has lied. */
type Outcome = { readonly content: RoundResult; readonly state: Uint8Array } | "wrong";

export class StateFetch {
	#transfer: Transfer | undefined;
	#turn: Turn | undefined;
	/** Infinite for a holder that has lied. */
	readonly #unfinishedTurns = new Map<PeerId, number>();

	/** Whether an offer from this holder would be taken now. */
	#prefers(holder: PeerId): boolean {
		const current = this.#turn === undefined ? Number.POSITIVE_INFINITY : this.#unfinished(this.#turn.holder);
		return this.#unfinished(holder) < current;
	}

	/** Gives up the transfer unless it is for the result with this hash. */
	keepOnly(hash: Uint8Array | undefined): void {
		if (this.#transfer === undefined || (hash !== undefined && equalBytes(hash, this.#transfer.hash))) return;
		this.#endTurn(1);
		this.#transfer = undefined;
	}

	/** @param offer of the result that this node wants */
	offered(out: Collector, holder: PeerId, offer: StateOffer, nowMs: number): Outcome | undefined {
		const hash = resultHash(offer.content);
		this.keepOnly(hash);
		if (!this.#prefers(holder)) return undefined;
		const before = this.#transfer?.offer.sizeBytes === offer.sizeBytes ? this.#transfer : undefined;
		const isHeld = (index: number) =>
			before?.missing.has(index) === false && equalBytes(before.offer.parts[index]!, offer.parts[index]!);
		const missing = new Set([...offer.parts.keys()].filter((index) => !isHeld(index)));
		this.#transfer = { hash, offer, missing, state: before?.state ?? new Uint8Array(offer.sizeBytes) };
		this.#turn = { holder, asked: new Set(), activeMs: nowMs, deadlineMs: nowMs + STALL_MS };
		return this.#proceed(out, this.#transfer, this.#turn);
	}

	received(
		out: Collector,
		from: PeerId,
		{ hash, index }: StatePart,
		bytes: Uint8Array | undefined,
		nowMs: number,
	): Outcome | undefined {
		const [transfer, turn] = [this.#transfer, this.#turn];
		if (transfer === undefined || turn?.holder !== from) return undefined;
		if (!equalBytes(hash, transfer.hash) || !turn.asked.delete(index)) return undefined;
		const place = partOf(transfer.state, index);
		if (bytes?.length !== place.length || !equalBytes(sha256(bytes), transfer.offer.parts[index]!))
			return this.#convict();
		place.set(bytes);
		transfer.missing.delete(index);
		turn.activeMs = nowMs;
		turn.deadlineMs = Math.min(turn.deadlineMs + PART_MS, nowMs + STALL_MS);
		return this.#proceed(out, transfer, turn);
	}

	/** Ends the turn of a holder that is too slow, or repeats requests that may have been lost. */
	poll(out: Collector, nowMs: number): void {
		const [transfer, turn] = [this.#transfer, this.#turn];
		if (transfer === undefined || turn === undefined) return;
		if (nowMs >= turn.deadlineMs) this.#endTurn(1);
		else if (nowMs - turn.activeMs >= REPEAT_MS) {
			turn.activeMs = nowMs;
			for (const index of turn.asked)
				out.send(turn.holder, { kind: "state_part_request", hash: transfer.hash, index });
		}
	}

	#proceed(out: Collector, { hash, offer, state, missing }: Transfer, turn: Turn): Outcome | undefined {
		for (const index of missing) {
			if (turn.asked.size >= PARTS_AT_ONCE) break;
			if (turn.asked.has(index)) continue;
			turn.asked.add(index);
			out.send(turn.holder, { kind: "state_part_request", hash, index });
		}
		if (missing.size > 0) return undefined;
		// A false state will be overwritten, so its hash must not be cached.
		if (!equalBytes(sha256(state), offer.content.stateHash)) return this.#convict();
		rememberHash(state, offer.content.stateHash);
		this.#endTurn(0);
		this.#transfer = undefined;
		return { content: offer.content, state };
	}

	#convict(): Outcome {
		this.#endTurn(Number.POSITIVE_INFINITY);
		return "wrong";
	}

	#endTurn(penalty: number): void {
		const holder = this.#turn?.holder;
		if (holder !== undefined) this.#unfinishedTurns.set(holder, this.#unfinished(holder) + penalty);
		this.#turn = undefined;
	}

	#unfinished(holder: PeerId): number {
		return this.#unfinishedTurns.get(holder) ?? 0;
	}
}
