/**
 * One pass over the parts of an offered state, from all holders that made the same offer.
 *
 * A holder is asked for more only as it delivers. Once every part has been asked for, a holder that owes nothing is asked
 * for what others still owe. A slow or silent holder therefore delays nothing, and no timeout has to guess the link's speed.
 */
import { equalBytes } from "#crypto/encoding/cbor.ts";
import { sha256 } from "#crypto/primitives/hash.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { RunningHash } from "#crypto/primitives/runningHash.ts";
import type { Collector } from "../contract.ts";
import type { TrainingMessage } from "../messages.ts";
import { resultHash } from "../result.ts";
import { partOf, STATE_PART_BYTES } from "../stateParts.ts";

export type StateOffer = Extract<TrainingMessage, { kind: "state_offer" }>;

/** A holder's requests are repeated after this long without a part. It ignores those that it is still answering. */
export const REPEAT_MS = 2000;

interface Debt {
	readonly parts: Set<number>;
	activeMs: number;
}

export class PartTransfer {
	/** Undefined in a pass that only checks the offer. */
	readonly state: Uint8Array | undefined;
	readonly #offer: StateOffer;
	readonly #resultHash: Uint8Array;
	readonly #debts = new Map<PeerId, Debt>();
	/** The parts that were asked for and have not arrived, the least recently asked first. */
	readonly #awaited = new Set<number>();
	/** The parts that arrived before an earlier one. */
	readonly #early = new Map<number, Uint8Array>();
	readonly #hash = new RunningHash();
	#askedCount = 0;
	#hashedCount = 0;

	/** @param purpose "check" drops each part once it is hashed */
	constructor(offer: StateOffer, purpose: "check" | "keep") {
		this.#offer = offer;
		this.#resultHash = resultHash(offer.content);
		this.state = purpose === "keep" ? new Uint8Array(offer.sizeBytes) : undefined;
	}

	get isComplete(): boolean {
		return this.#hashedCount === this.#offer.parts.length;
	}

	/** Ends a complete pass, and returns whether its parts are the state that the result names. */
	finish(): boolean {
		return equalBytes(this.#hash.finish(), this.#offer.content.stateHash);
	}

	/** Shares `window` open requests among the holders, at least one each. A check holds at most `window` parts. */
	request(out: Collector, holders: ReadonlySet<PeerId>, window: number, nowMs: number): void {
		const { length } = this.#offer.parts;
		const end = this.state === undefined ? Math.min(length, this.#hashedCount + window) : length;
		for (let share = 1; share <= Math.ceil(window / holders.size); share++)
			for (const holder of holders)
				if (this.#owedBy(holder) < share && this.#askedCount < end)
					this.#ask(out, holder, this.#askedCount++, nowMs);
		for (const holder of holders) {
			const [oldest] = this.#awaited;
			if (oldest !== undefined && this.#owedBy(holder) === 0) this.#ask(out, holder, oldest, nowMs);
		}
	}

	/** Repeats requests that may have been lost. */
	repeat(out: Collector, holders: ReadonlySet<PeerId>, nowMs: number): void {
		for (const [holder, debt] of this.#debts) {
			if (!holders.has(holder) || nowMs - debt.activeMs < REPEAT_MS) continue;
			debt.activeMs = nowMs;
			for (const index of debt.parts) this.#send(out, holder, index);
		}
	}

	/**
	 * Takes a part if it was asked of this holder.
	 * @returns false if it contradicts the offer
	 */
	take(from: PeerId, index: number, bytes: Uint8Array | undefined, nowMs: number): boolean {
		const debt = this.#debts.get(from);
		if (debt === undefined || !debt.parts.delete(index)) return true;
		const { sizeBytes, parts } = this.#offer;
		const length = Math.min(STATE_PART_BYTES, sizeBytes - index * STATE_PART_BYTES);
		if (bytes?.length !== length || !equalBytes(sha256(bytes), parts[index]!)) return false;
		debt.activeMs = nowMs;
		if (!this.#awaited.delete(index)) return true;
		const place = this.state === undefined ? new Uint8Array(length) : partOf(this.state, index);
		place.set(bytes);
		this.#early.set(index, place);
		while (this.#early.has(this.#hashedCount)) {
			this.#hash.add(this.#early.get(this.#hashedCount)!);
			this.#early.delete(this.#hashedCount++);
		}
		return true;
	}

	#owedBy(holder: PeerId): number {
		return this.#debts.get(holder)?.parts.size ?? 0;
	}

	#ask(out: Collector, holder: PeerId, index: number, nowMs: number): void {
		const parts = this.#debts.get(holder)?.parts ?? new Set();
		this.#debts.set(holder, { parts: parts.add(index), activeMs: nowMs });
		this.#awaited.delete(index);
		this.#awaited.add(index);
		this.#send(out, holder, index);
	}

	#send(out: Collector, holder: PeerId, index: number): void {
		out.send(holder, { kind: "state_part_request", hash: this.#resultHash, index });
	}
}
