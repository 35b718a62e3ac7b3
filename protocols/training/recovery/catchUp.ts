/**
 * Detects that other participants are ahead or started from a different result, and fetches the missing
 * result with its state. The result must be certified, or named by f + 1 participants or by this node's own journal.
 */
import { equalBytes, toHex } from "#crypto/encoding/cbor.ts";
import { sha256 } from "#crypto/primitives/hash.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { Electorate } from "../../decision/index.ts";
import { ReplyQuota } from "../../replyQuota.ts";
import { type CertifiedResult, isCertifiedResult, type JobName } from "../certified.ts";
import type { Checkpoint } from "../checkpoint.ts";
import type { Collector } from "../contract.ts";
import type { JobState } from "../jobState.ts";
import { MAX_ROUND, type TrainingMessage } from "../messages.ts";
import { type RoundResult, resultHash } from "../result.ts";
import { STATE_PART_BYTES } from "../stateParts.ts";
import type { StateOffer } from "./partTransfer.ts";
import { StateFetch } from "./stateFetch.ts";
import { isDoubtful, Vouching, type Wanted } from "./vouching.ts";

/** The interval between repeated requests. */
export const ASK_MS = 1000;
/** The requests that reported positions may cause between two polls. Each can draw a whole state. */
const MAX_PROMPTED_REQUESTS = 32;

export interface JobMembers extends JobName {
	readonly self: PeerId;
	/** Returns a generation's participants, by default the latest. Undefined for an unknown generation. */
	readonly electorateOf: (generation?: number) => Electorate | undefined;
	/** Whether this node is on its way to the next result, so that fetching it would only take up a slow link. */
	readonly isFinishing?: () => boolean;
}

/** This node's position in the job. */
export interface Standing {
	/** The checkpoint after the last certified round. */
	readonly certified: Checkpoint;
	readonly proof: CertifiedResult["proof"] | undefined;
	/** The checkpoint that this node works from. */
	readonly head: Checkpoint;
}

/** A fetched result with its state, and its proof if there is one. */
export interface Fetched {
	readonly content: RoundResult;
	readonly state: Uint8Array;
	readonly proof: CertifiedResult["proof"] | undefined;
}

export interface Proven {
	readonly round: number;
	readonly hash: Uint8Array;
	readonly proof: CertifiedResult["proof"];
}

export class CatchUp {
	readonly fetch = new StateFetch(() => this.#electorate.corruption);
	readonly #job: JobMembers;
	readonly #standing: () => Standing;
	readonly #lostHead: RoundResult | undefined;
	readonly #vouching = new Vouching();
	readonly #quota = new ReplyQuota();
	/** The latest result that is proven certified, with the round that starts from it. */
	#proven: Proven | undefined;
	#asked = 0;
	#askedAtPoll = 0;

	/** @param lostHead the result that this node had continued from before its disk lost the state */
	constructor(job: JobMembers, standing: () => Standing, lostHead?: RoundResult) {
		this.#lostHead = lostHead;
		this.#job = job;
		this.#standing = standing;
	}

	/** Sends this node's position to a peer. */
	sendStatus(out: Collector, to: PeerId, asks: boolean): void {
		const { round, previous } = this.#standing().head;
		out.send(to, { kind: "status", round, from: previous, asks });
	}

	/** Handles a peer's position: sends what the peer lacks, and requests what this node lacks. */
	compare(
		out: Collector,
		peer: PeerId,
		{ round, from, asks }: Extract<TrainingMessage, { kind: "status" }>,
	): void {
		const { certified, proof, head } = this.#standing();
		this.#vouching.report(peer, { round, from });
		const { last } = certified;
		// The peer may have computed this result already, in which case the proof certifies it.
		if (last !== undefined && proof !== undefined && round <= certified.round && asks)
			out.send(peer, { kind: "certified", result: { content: last, proof } });
		if (asks) this.sendStatus(out, peer, round > head.round);
		if (this.#asked - this.#askedAtPoll < MAX_PROMPTED_REQUESTS) this.#ask(out);
	}

	get #electorate(): Electorate {
		return this.#job.electorateOf() as Electorate;
	}

	/** Chooses the result that this node needs in order to continue, and names the peers that have it. */
	#chooseWanted(): Wanted | undefined {
		const { head, certified } = this.#standing();
		const { members, corruption } = this.#electorate;
		const proven = this.#proven;
		const isNews = proven !== undefined && proven.round > certified.round && proven.round >= head.round;
		const ofAnyone = (hash: Uint8Array) => ({
			hash,
			holders: members.filter((peer) => peer !== this.#job.self),
		});
		if (isNews && !equalBytes(proven.hash, head.previous)) return ofAnyone(proven.hash);

		const vouched = this.#vouching.choose(head, certified.round >= head.round, corruption);
		const own = this.#lostHead;
		return vouched ?? (own?.round === head.round ? ofAnyone(resultHash(own)) : undefined);
	}

	/** Repeats the open requests. Call it every {@link ASK_MS}. */
	poll(out: Collector, nowMs: number): void {
		this.#vouching.poll();
		this.#ask(out);
		this.#askedAtPoll = this.#asked;
		this.fetch.poll(out, nowMs);
	}

	/** Requests the missing result, rotating through its holders. */
	#ask(out: Collector): void {
		const wanted = this.#chooseWanted();
		this.fetch.keepOnly(wanted?.hash);
		if (wanted !== undefined && !this.fetch.hasOffer && this.#job.isFinishing?.()) return;
		// The requests continue during a transfer in parts, because the offers so far may be false.
		const holders = wanted?.holders.filter((peer) => this.fetch.awaits(peer));
		const holder = holders?.[this.#asked++ % holders.length];
		if (wanted !== undefined && holder !== undefined)
			out.send(holder, { kind: "state_request", hash: wanted.hash });
	}

	/** Takes an offer of the missing state. After the first, all other holders are asked for theirs at once. */
	offered(out: Collector, from: PeerId, offer: StateOffer, nowMs: number): void {
		const wanted = this.#chooseWanted();
		if (wanted === undefined || !this.#wants(offer.content)) return;
		this.fetch.keepOnly(wanted.hash);
		const isFirst = !this.fetch.hasOffer && this.fetch.awaits(from);
		this.fetch.offered(out, from, offer, nowMs);
		if (!isFirst) return;
		for (const holder of wanted.holders)
			if (this.fetch.awaits(holder)) out.send(holder, { kind: "state_request", hash: wanted.hash });
	}

	/**
	 * Records a certified result.
	 * @returns false if its proof is invalid
	 */
	learn(result: CertifiedResult): boolean {
		const { content, proof } = result;
		if (content.round < this.#standing().certified.round) return true;
		// The next round's participants certified it.
		const electorate = this.#job.electorateOf(content.generation ?? 0);
		if (electorate === undefined || !isCertifiedResult({ ...this.#job, electorate }, result)) return false;
		this.prove({ round: content.round + 1, hash: resultHash(content), proof });
		return true;
	}

	/** Records that a round's decision certifies the result that it starts from. */
	prove(proven: Proven): void {
		if ((this.#proven?.round ?? 0) < proven.round) this.#proven = proven;
	}

	/** Returns the proof for a result, if one has arrived. */
	proofOf(hash: Uint8Array): CertifiedResult["proof"] | undefined {
		return this.#proven && equalBytes(this.#proven.hash, hash) ? this.#proven.proof : undefined;
	}

	/** Answers with a result and its state, or with one part of that, if this node has them. */
	serve(out: Collector, to: PeerId, hash: Uint8Array, nowMs: number, part?: number): void {
		const { certified, head } = this.#standing();
		for (const { last, previous, state } of [head, certified]) {
			if (last === undefined || !equalBytes(previous, hash)) continue;
			if (!this.#quota.take(to, `${toHex(hash)} ${part}`, nowMs)) return;
			if (isShort(state) && part === undefined) out.send(to, { kind: "state", content: last }, state);
			else out.output({ kind: "state_wanted", to, content: last, state, part });
			return;
		}
	}

	/**
	 * Accepts a response if it was requested.
	 * @returns "wrong" if the state does not match the result's hash
	 */
	take(content: RoundResult, state: Uint8Array | undefined): Fetched | "wrong" | undefined {
		if (state === undefined || !equalBytes(sha256(state), content.stateHash)) return "wrong";
		if (!this.#wants(content)) return undefined;
		this.fetch.keepOnly(undefined);

		const hash = resultHash(content);
		const proof = this.proofOf(hash);
		const mustWait = proof === undefined && this.#losesTie(content);
		if (mustWait && this.#vouching.defer(hash, this.#electorate.members.length)) return undefined;
		return { content, state, proof };
	}

	/**
	 * Two groups of f + 1 that voided a round differently could swap their results for ever, so the group with the smaller
	 * hash waits for the other. It cannot refuse for good, because it may be too small for the other to believe.
	 */
	#losesTie(content: RoundResult): boolean {
		const { head } = this.#standing();
		const isVoidRival = content.outcome === "void" && content.round + 1 === head.round;
		return isVoidRival && toHex(resultHash(content)) > toHex(head.previous);
	}

	#wants(content: RoundResult): boolean {
		const wanted = this.#chooseWanted();
		if (wanted === undefined || !equalBytes(wanted.hash, resultHash(content))) return false;
		// Peers would reject this node's messages about the next round as malformed.
		if (content.round >= MAX_ROUND) return false;

		// Peers only claim the round of an uncertified result. Believing them would let them repeat a round.
		const { head, certified } = this.#standing();
		const mayReplace =
			this.proofOf(wanted.hash) !== undefined || isDoubtful(head, certified.round >= head.round);
		return content.round + 1 >= head.round + (mayReplace ? 0 : 1);
	}
}

/** Whether a state travels in one message. */
function isShort(state: JobState): state is Uint8Array {
	return state instanceof Uint8Array && state.length <= STATE_PART_BYTES;
}
