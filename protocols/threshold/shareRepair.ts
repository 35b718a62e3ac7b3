/** The recovering holder's side of share repair. */
import { encodeCanonical, equalBytes, toHex } from "../../crypto/encoding/cbor.ts";
import { sha256 } from "../../crypto/primitives/hash.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import { areValuesOf } from "../../crypto/threshold/dealing.ts";
import type { Commitments, SecretValues } from "../../crypto/threshold/keyset.ts";
import { addPieces, isSplitOf, isSumOf } from "../../crypto/threshold/repair.ts";
import type { RandomBytes } from "../contract.ts";
import { indexOf, type KnownEpoch, packCommitments, unpackCommitments } from "./epoch.ts";
import type { KeyMessage, Repair } from "./messages.ts";
import type { Out } from "./outputs.ts";

type PiecesMessage = Extract<KeyMessage, { kind: "pieces" }>;
type MissingMessage = Extract<KeyMessage, { kind: "missing" }>;

/** The retransmission interval. */
export const REPEAT_MS = 1000;
/** The timeout of the first attempt, which is longer than helpers wait for each other. */
const ANSWER_MS = 6000;
const SLOWEST_ATTEMPT_MS = 60_000;
const SLOWEST_POLL_MS = 30_000;

/** Identifies one attempt, so that its pieces cannot be used in another. */
export function repairId(repair: Repair): Uint8Array {
	return sha256(encodeCanonical(["althing/key-repair/1", repair]));
}

/** Hashes the commitments that a helper received, including its own, in index order. */
export function heardOf(commitments: readonly Commitments[]): Uint8Array {
	return sha256(encodeCanonical(commitments.map(packCommitments)));
}

/** Asks t holders at a time, and tries others if they fail. */
export class ShareRepair {
	readonly #epoch: KnownEpoch;
	readonly #index: number;
	readonly #random: RandomBytes;
	/** The indices involved in a failed attempt. They are asked again only if there are too few others. */
	#avoided = new Set<number>();
	/** Holders that would help. */
	readonly #permitting = new Set<PeerId>();
	#polledMs = Number.NEGATIVE_INFINITY;
	#pollMs = REPEAT_MS / 2;
	#attempt:
		| { readonly repair: Repair; readonly id: Uint8Array; readonly answers: Map<number, PiecesMessage> }
		| undefined;
	#nextMs = Number.NEGATIVE_INFINITY;
	#askedMs = Number.NEGATIVE_INFINITY;
	#attemptMs = ANSWER_MS;

	constructor(epoch: KnownEpoch, self: PeerId, random: RandomBytes) {
		this.#epoch = epoch;
		this.#index = indexOf(epoch.keyset, self);
		this.#random = random;
	}

	/** Records whether a holder is willing to help. */
	permit(helper: PeerId, isGranted: boolean): void {
		if (isGranted) this.#permitting.add(helper);
		else this.#permitting.delete(helper);
	}

	/**
	 * Begins another attempt when the last one has taken too long.
	 * @param linked the members that can be reached
	 * @returns the holders to ask for a permit now
	 */
	tick(linked: readonly PeerId[], out: Out, nowMs: number): PeerId[] {
		const holders = linked.filter((peer) => this.#epoch.keyset.holders.includes(peer));
		this.#attemptWith(
			holders.filter((peer) => this.#permitting.has(peer)),
			out,
			nowMs,
		);
		if (nowMs - this.#polledMs < this.#pollMs) return [];
		this.#polledMs = nowMs;
		this.#pollMs = Math.min(2 * this.#pollMs, SLOWEST_POLL_MS);
		return holders.filter((peer) => !this.#permitting.has(peer));
	}

	#attemptWith(ready: readonly PeerId[], out: Out, nowMs: number): void {
		if (nowMs < this.#nextMs) {
			if (nowMs - this.#askedMs >= REPEAT_MS) this.#ask(out, nowMs);
			return;
		}
		const { keyset, hash } = this.#epoch;
		for (const index of this.#attempt?.repair.helpers ?? [])
			if (this.#attempt?.answers.has(index) === false) this.#avoided.add(index);
		this.#attempt = undefined;
		const indices = ready
			.map((peer) => indexOf(keyset, peer))
			.filter((index) => index > 0 && index !== this.#index);
		if (indices.length < keyset.threshold) return;
		let willing = indices.filter((index) => !this.#avoided.has(index));
		if (willing.length < keyset.threshold) {
			this.#avoided.clear();
			willing = indices;
		}
		const helpers = this.#drawn(willing, keyset.threshold);
		const repair = { epoch: hash, lost: this.#index, helpers, nonce: this.#random(16) };
		this.#attempt = { repair, id: repairId(repair), answers: new Map() };
		this.#nextMs = nowMs + this.#attemptMs;
		this.#attemptMs = Math.min(2 * this.#attemptMs, SLOWEST_ATTEMPT_MS);
		this.#ask(out, nowMs);
	}

	/** Returns this node's share once all helpers have answered correctly. */
	receive(from: PeerId, message: PiecesMessage, out: Out): SecretValues | undefined {
		const attempt = this.#attempt;
		const { keyset } = this.#epoch;
		const index = indexOf(keyset, from);
		if (attempt === undefined || !equalBytes(attempt.id, message.repair)) return undefined;
		const { helpers } = attempt.repair;
		if (!helpers.includes(index)) return undefined;
		attempt.answers.set(index, message);
		if (attempt.answers.size < helpers.length) return undefined;
		const answers = helpers.map((helper) => attempt.answers.get(helper) as PiecesMessage);
		const share = addPieces(answers.map(({ sum }) => sum));
		if (areValuesOf(keyset.commitments, this.#index, share)) return share;
		this.#blame(helpers, answers, out);
		this.#nextMs = Number.NEGATIVE_INFINITY;
		return undefined;
	}

	/** Handles a report of missing pieces. Either helper, or the link between them, may be at fault. */
	hear(from: PeerId, { repair, helpers }: MissingMessage): void {
		const attempt = this.#attempt;
		const index = indexOf(this.#epoch.keyset, from);
		if (attempt === undefined || !equalBytes(attempt.id, repair)) return;
		if (!attempt.repair.helpers.includes(index)) return;
		for (const other of [index, ...helpers]) this.#avoided.add(other);
		this.#attempt = undefined;
		this.#nextMs = Number.NEGATIVE_INFINITY;
	}

	#ask(out: Out, nowMs: number): void {
		const { repair } = this.#attempt ?? {};
		if (repair === undefined) return;
		this.#askedMs = nowMs;
		const { holders } = this.#epoch.keyset;
		out.sendAll(
			repair.helpers.map((index) => holders[index - 1] as PeerId),
			{ kind: "repair", repair },
		);
	}

	/** Identifies the helpers whose sums contradict the commitments. */
	#blame(helpers: readonly number[], answers: readonly PiecesMessage[], out: Out): void {
		const commitments = answers.map((answer) => unpackCommitments(answer.commitments));
		const heard = heardOf(commitments);
		const { keyset } = this.#epoch;
		for (const [place, answer] of answers.entries()) {
			const helper = helpers[place] as number;
			const isOwn = isSplitOf(keyset, this.#index, helpers, helper, commitments[place] as Commitments);
			// If a helper received different commitments than this node, it is unclear who lied.
			const isRight = isOwn && equalBytes(answer.heard, heard) && isSumOf(commitments, place, answer.sum);
			if (isRight) continue;
			this.#avoided.add(helper);
			if (isOwn && !equalBytes(answer.heard, heard)) continue;
			const peer = keyset.holders[helper - 1] as PeerId;
			const message = `${peer} sent an invalid contribution to the repair of this node's share.`;
			out.fault({ peer, code: "keys.wrong_piece", message, proof: false });
		}
	}

	#drawn(indices: readonly number[], count: number): number[] {
		return indices
			.map((index) => ({ index, order: toHex(this.#random(8)) }))
			.sort((a, b) => (a.order < b.order ? -1 : 1))
			.slice(0, count)
			.map(({ index }) => index)
			.sort((a, b) => a - b);
	}
}
