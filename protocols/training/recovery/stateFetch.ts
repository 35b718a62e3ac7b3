/**
 * Decides which offer of a state to believe, and fetches that state.
 *
 * An offer lists the hashes of the parts, but only the whole state can be checked against the result. So an offer gets
 * memory only if f + 1 holders made it, or if it has passed a check: a first pass that hashes the parts and drops them.
 * Different offers proceed side by side, so a false one cannot make the true one wait.
 */
import { equalBytes, toHex } from "#crypto/encoding/cbor.ts";
import { hashFields, rememberHash } from "#crypto/primitives/hash.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { Collector } from "../contract.ts";
import type { TrainingMessage } from "../messages.ts";
import { type RoundResult, resultHash } from "../result.ts";
import { PARTS_AT_ONCE } from "../stateParts.ts";
import { PartTransfer, type StateOffer } from "./partTransfer.ts";

type StatePart = Extract<TrainingMessage, { kind: "state_part" }>;

/** An offer waits this long for f + 1 holders before it is checked, which doubles the transfer. */
export const CHECK_AFTER_MS = 2000;

/** One size and list of hashes, with the holders that offered it. */
interface Candidate {
	readonly offer: StateOffer;
	readonly holders: Set<PeerId>;
	readonly offeredMs: number;
	transfer?: PartTransfer;
}

export class StateFetch {
	readonly #corruption: () => number;
	/** The hash of the result that the candidates are for. */
	#hash: Uint8Array | undefined;
	/** By the hash of their size and list. Each holder backs at most one. */
	readonly #candidates = new Map<string, Candidate>();
	readonly #liars = new Set<PeerId>();

	/** @param corruption returns f, the number of participants that may be corrupt */
	constructor(corruption: () => number) {
		this.#corruption = corruption;
	}

	get hasOffer(): boolean {
		return this.#candidates.size > 0;
	}

	/** Whether an offer from this holder would count. */
	awaits(holder: PeerId): boolean {
		return !this.#liars.has(holder) && this.#backedBy(holder) === undefined;
	}

	/** Gives up all offers unless they are for the result with this hash. */
	keepOnly(hash: Uint8Array | undefined): void {
		if (hash === undefined || this.#hash === undefined || !equalBytes(hash, this.#hash))
			this.#candidates.clear();
		this.#hash = hash;
	}

	/** @param offer of the result that this node wants */
	offered(out: Collector, holder: PeerId, offer: StateOffer, nowMs: number): void {
		this.keepOnly(resultHash(offer.content));
		if (!this.awaits(holder)) return;
		const name = toHex(hashFields("althing/state-offer/1", offer.sizeBytes, ...offer.parts));
		this.#candidates.getOrInsert(name, { offer, holders: new Set(), offeredMs: nowMs }).holders.add(holder);
		this.#proceed(out, nowMs);
	}

	/** @returns the state, once it is whole and matches the result */
	received(
		out: Collector,
		from: PeerId,
		{ hash, index }: StatePart,
		bytes: Uint8Array | undefined,
		nowMs: number,
	): { readonly content: RoundResult; readonly state: Uint8Array } | undefined {
		const candidate = this.#backedBy(from);
		if (candidate?.transfer === undefined || !equalBytes(hash, this.#hash!)) return undefined;
		const { transfer, offer, holders } = candidate;
		if (!transfer.take(from, index, bytes, nowMs)) this.#convict(out, [from]);
		else if (transfer.isComplete && !transfer.finish()) this.#convict(out, [...holders]);
		else if (transfer.isComplete) {
			// A state has only one list.
			for (const other of this.#candidates.values())
				if (other !== candidate) this.#convict(out, [...other.holders]);
			if (transfer.state !== undefined) {
				rememberHash(transfer.state, offer.content.stateHash);
				this.keepOnly(undefined);
				return { content: offer.content, state: transfer.state };
			}
			candidate.transfer = new PartTransfer(offer, "keep");
		}
		this.#proceed(out, nowMs);
		return undefined;
	}

	/** Starts the checks that are due, and repeats requests that may have been lost. */
	poll(out: Collector, nowMs: number): void {
		for (const { transfer, holders } of this.#candidates.values()) transfer?.repeat(out, holders, nowMs);
		this.#proceed(out, nowMs);
	}

	#proceed(out: Collector, nowMs: number): void {
		const candidates = [...this.#candidates.values()];
		const believed =
			candidates.find(({ transfer }) => transfer?.state !== undefined) ??
			candidates.find(({ holders }) => holders.size > this.#corruption());
		if (believed !== undefined && believed.transfer?.state === undefined)
			believed.transfer = new PartTransfer(believed.offer, "keep");
		for (const candidate of candidates) {
			if (nowMs - candidate.offeredMs >= CHECK_AFTER_MS)
				candidate.transfer ??= new PartTransfer(candidate.offer, "check");
			// An outvoted offer is still checked, slowly, so that one honest holder suffices even if more than f lie.
			const window = believed === undefined || candidate === believed ? PARTS_AT_ONCE : 1;
			candidate.transfer?.request(out, candidate.holders, window, nowMs);
		}
	}

	#backedBy(holder: PeerId): Candidate | undefined {
		return [...this.#candidates.values()].find(({ holders }) => holders.has(holder));
	}

	#convict(out: Collector, liars: readonly PeerId[]): void {
		for (const liar of liars) {
			this.#liars.add(liar);
			blameForState(out, liar);
			for (const [name, { holders }] of this.#candidates)
				if (holders.delete(liar) && holders.size === 0) this.#candidates.delete(name);
		}
	}
}

export function blameForState(out: Collector, peer: PeerId): void {
	const message = `${peer} sent or offered a state that does not match its hash`;
	out.fault({ peer, code: "training.wrong_state", message, proof: false });
}
