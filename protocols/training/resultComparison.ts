/**
 * Detects a split: participants that have computed different results from the same decided sum, which happens if their
 * builds differ. It only reports the split, and affects no decision.
 *
 * A participant's result is taken only from that participant, over its authenticated link. Nothing is forwarded, so no
 * coordinator can attribute a result to another member. A position (`status`) is only a hint, because it names a hash, and
 * honest participants can disagree for a while on whether a round is void.
 */
import { encodeCanonical, equalBytes, toHex } from "../../crypto/encoding/cbor.ts";
import { hashFields } from "../../crypto/primitives/hash.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import type { CheckpointChain } from "./checkpointChain.ts";
import type { Collector, ResultSplit } from "./contract.ts";
import type { Membership } from "./membership.ts";
import type { TrainingMessage } from "./messages.ts";
import { type RoundResult, resultHash } from "./result.ts";

export const COMPARISON_TIMER = "comparison";
/** How long a report waits for the remaining participants. No participant is asked about a round more often. */
export const GATHER_MS = 3000;
/** The number of past rounds that can still be compared. The majority continues while the others find out. */
export const COMPARED_ROUNDS = 64;

/** A released result. Results with the same `basis` come from the same decided sum, and so must be equal. */
interface Digest {
	readonly hash: Uint8Array;
	readonly basis: Uint8Array;
}

/** What a participant has said about its result. A position has no `basis`, and neither has a void result. */
interface Claim {
	readonly hash: Uint8Array;
	readonly basis?: Uint8Array;
	readonly isVoid?: true;
}

interface ComparedRound {
	readonly number: number;
	own?: Digest;
	certifiedHash?: Uint8Array;
	readonly claims: Map<PeerId, Claim>;
	/** The participants that have been sent {@link own}. */
	readonly informed: Set<PeerId>;
	/** The participants that have been asked since the timer last expired. */
	readonly asked: Set<PeerId>;
	/** Whether a participant has named another hash than that of {@link own}. */
	isDisputed: boolean;
	isGathering: boolean;
	/** Identifies the last report, so that it is not repeated. */
	reportKey?: string;
}

interface ComparisonParts {
	readonly self: PeerId;
	readonly membership: Pick<Membership, "others">;
	readonly chain: Pick<CheckpointChain, "head">;
}

export class ResultComparison {
	readonly #parts: ComparisonParts;
	readonly #rounds = new Map<number, ComparedRound>();

	constructor(parts: ComparisonParts) {
		this.#parts = parts;
	}

	/** Notes a result that this node has computed, even if it has fetched the certified one meanwhile. */
	noteComputed(out: Collector, content: RoundResult): void {
		const round = this.#findRound(content.round);
		if (round === undefined || content.outcome === "void") return;

		round.own = digestResult(content);
		round.informed.clear();
		round.asked.clear();
		this.#review(out, round, [...round.claims.values()]);
	}

	/** Notes the head after it has moved, or at the start. @param before the result that was the head until now */
	noteHead(out: Collector, before?: RoundResult): void {
		const { last, round: next } = this.#parts.chain.head;
		for (const number of this.#rounds.keys())
			if (number < next - COMPARED_ROUNDS) this.#rounds.delete(number);
		if (last === undefined) return;
		if (this.#rounds.get(last.round)?.own === undefined) this.noteComputed(out, last);

		// The others may have continued without noticing that this node's result is not theirs.
		const left = before && this.#rounds.get(before.round);
		if (left?.own !== undefined && !equalBytes(left.own.hash, last.previous)) this.#askAll(out, left);
	}

	/** Notes that the head is certified. That also certifies the result before it, which this node may have skipped. */
	noteCertified(out: Collector): void {
		const { last, previous } = this.#parts.chain.head;
		if (last === undefined) return;

		for (const [age, hash] of [previous, last.previous].entries()) {
			const round = this.#findRound(last.round - age);
			if (round === undefined || round.certifiedHash !== undefined) continue;
			round.certifiedHash = hash;
			this.#review(out, round, []);
		}
	}

	/** Notes what a participant's message says about its own result. */
	receive(out: Collector, from: PeerId, message: TrainingMessage): void {
		if (message.kind === "status") this.#noteHeld(out, from, message.round - 1, { hash: message.from });
		else if (message.kind === "result") this.#noteStated(out, from, message);
		else if (message.kind === "state" || message.kind === "state_offer") {
			const { content } = message;
			const isVoid = content.outcome === "void";
			this.#noteHeld(
				out,
				from,
				content.round,
				isVoid ? { hash: resultHash(content), isVoid } : digestResult(content),
			);
		}
	}

	/** The time for answers about a round is over. */
	expired(out: Collector, number: number): void {
		const round = this.#rounds.get(number);
		if (round === undefined) return;
		round.isGathering = false;
		round.asked.clear();
		this.#report(out, round);
	}

	/** A participant may hold a result that it has fetched, so that never replaces the one that it named before. */
	#noteHeld(out: Collector, peer: PeerId, number: number, claim: Claim): void {
		const round = this.#findRound(number);
		if (round === undefined) return;

		const known = round.claims.get(peer);
		const isKnownVoid = known?.isVoid && equalBytes(known.hash, claim.hash);
		const kept = known !== undefined && (known.basis !== undefined || isKnownVoid) ? known : claim;
		round.claims.set(peer, kept);
		this.#review(out, round, [kept]);
	}

	#noteStated(
		out: Collector,
		peer: PeerId,
		{ round: number, hash, basis, asks }: Extract<TrainingMessage, { kind: "result" }>,
	): void {
		const round = this.#findRound(number);
		if (round === undefined) return;

		round.claims.set(peer, { hash, basis });
		if (asks) this.#sendOwn(out, round, peer, false);
		this.#review(out, round, [{ hash }]);
	}

	/** Returns undefined for a round that is too old, or that this node has not reached. */
	#findRound(number: number): ComparedRound | undefined {
		const { round: next } = this.#parts.chain.head;
		if (number < Math.max(0, next - COMPARED_ROUNDS) || number > next) return undefined;

		return this.#rounds.getOrInsertComputed(number, () => ({
			number,
			claims: new Map(),
			informed: new Set(),
			asked: new Set(),
			isDisputed: false,
			isGathering: false,
		}));
	}

	/** @param news the claims that have not been compared with this node's result yet */
	#review(out: Collector, round: ComparedRound, news: readonly Claim[]): void {
		const { own, claims } = round;
		if (own === undefined) return;
		round.isDisputed ||= news.some(({ hash, isVoid }) => !isVoid && !equalBytes(hash, own.hash));
		if (!round.isDisputed) return;

		this.#askAll(out, round);
		const isComplete = this.#parts.membership.others.every((peer) => isComparable(claims.get(peer), own));
		if (isComplete) this.#report(out, round);
	}

	#askAll(out: Collector, round: ComparedRound): void {
		for (const peer of this.#parts.membership.others) if (!round.asked.has(peer)) this.#ask(out, round, peer);
		if (!round.isGathering) out.timer(`${COMPARISON_TIMER}/${round.number}`, GATHER_MS);
		round.isGathering = true;
	}

	#ask(out: Collector, round: ComparedRound, peer: PeerId): void {
		const claim = round.claims.get(peer);
		const isSettled = claim?.basis !== undefined || claim?.isVoid || isComparable(claim, round.own!);
		if (isSettled && round.informed.has(peer)) return;

		this.#sendOwn(out, round, peer, true);
		round.asked.add(peer);
	}

	#sendOwn(out: Collector, { number, own, informed }: ComparedRound, peer: PeerId, asks: boolean): void {
		if (own === undefined) return;
		informed.add(peer);
		out.send(peer, { kind: "result", round: number, ...own, asks });
	}

	#report(out: Collector, round: ComparedRound): void {
		const { number, own, claims, certifiedHash } = round;
		if (own === undefined) return;

		const hashes = new Map([[this.#parts.self, toHex(own.hash)]]);
		for (const [peer, claim] of claims) if (isComparable(claim, own)) hashes.set(peer, toHex(claim.hash));
		if (new Set(hashes.values()).size === 1) return;

		const split: ResultSplit = {
			round: number,
			hashes,
			certifiedHash: certifiedHash && toHex(certifiedHash),
		};
		const key = [...hashes, split.certifiedHash].join();
		if (key !== round.reportKey) out.output({ kind: "split", split });
		round.reportKey = key;
	}
}

function digestResult(content: RoundResult): Digest {
	const { previous, attempt, survivors } = content;
	const basis = hashFields("althing/result-basis/1", encodeCanonical([previous, attempt, survivors]));
	return { hash: resultHash(content), basis };
}

/** Whether a participant's result is known to come from the same sum as this node's. */
function isComparable(claim: Claim | undefined, own: Digest): boolean {
	if (claim === undefined) return false;
	return (
		equalBytes(claim.hash, own.hash) || (claim.basis !== undefined && equalBytes(claim.basis, own.basis))
	);
}
