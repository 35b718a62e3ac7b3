/**
 * Chooses the uncertified result to fetch, from the positions that other participants report.
 *
 * Any f + 1 participants that name a result include an honest one, and that stays true if one of them recants. So a choice
 * stands until another result replaces it. Corrupt participants can lend their voices to two results in turn, so a
 * replacement stands for as long as all choices before it together, and soon one outlasts the transfer.
 */
import { equalBytes, toHex } from "#crypto/encoding/cbor.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { Checkpoint } from "../checkpoint.ts";

/** A participant's round, and the hash of the result that the round starts from. */
interface Position {
	readonly round: number;
	readonly from: Uint8Array;
}

/** The hash of a result, and the peers to ask for it. */
export interface Wanted {
	readonly hash: Uint8Array;
	readonly holders: readonly PeerId[];
}

/** Whether another result may replace the head. A node that unmasked the last sum itself ignores claims that it was lost. */
export function isDoubtful(head: Checkpoint, isCertified: boolean): boolean {
	return !isCertified && head.last?.outcome !== "released";
}

export class Vouching {
	readonly #positions = new Map<PeerId, Position>();
	/** The number of positions in each round. */
	readonly #counts = new Map<number, number>();
	/** This node's own position. The choice and the counts start anew when it changes. */
	#own = "";
	#chosen: Wanted | undefined;
	/** For each rival that has been deferred, by hex hash, the number of polls until it may be chosen again. */
	readonly #deferred = new Map<string, number>();
	/** The number of polls since the first choice. */
	#polls = 0;
	#keptUntilPoll = 0;

	report(peer: PeerId, position: Position): void {
		const before = this.#positions.get(peer);
		if (before !== undefined) this.#count(before.round, -1);
		this.#count(position.round, 1);
		this.#positions.set(peer, position);
	}

	#count(round: number, change: number): void {
		const count = (this.#counts.get(round) ?? 0) + change;
		if (count === 0) this.#counts.delete(round);
		else this.#counts.set(round, count);
	}

	/** Returns the number of participants in this round or a later one. */
	#countFrom(first: number): number {
		let total = 0;
		for (const [round, count] of this.#counts) if (round >= first) total += count;
		return total;
	}

	/**
	 * Sets a fetched rival aside, once for each head, so that its holders have time to fetch the head instead. They need
	 * a poll for each participant to learn of it, about as long as this node to fetch it, and as many polls to report back.
	 * @returns false if the rival has been deferred before
	 */
	defer(hash: Uint8Array, participants: number): boolean {
		const key = toHex(hash);
		if (this.#deferred.has(key)) return false;
		this.#deferred.set(key, 2 * (participants + this.#polls));
		this.#chosen = undefined;
		return true;
	}

	poll(): void {
		if (this.#chosen !== undefined) this.#polls++;
		for (const [key, polls] of this.#deferred) this.#deferred.set(key, Math.max(0, polls - 1));
	}

	/** @param corruption f, the number of participants that may be corrupt */
	choose(head: Checkpoint, isCertified: boolean, corruption: number): Wanted | undefined {
		const mayReplace = isDoubtful(head, isCertified);
		const own = `${toHex(head.previous)} ${mayReplace} ${corruption}`;
		if (own !== this.#own) {
			this.#own = own;
			this.#chosen = undefined;
			this.#deferred.clear();
			this.#polls = 0;
			this.#keptUntilPoll = 0;
		}
		// Every report leads here, so the usual case must not read all positions.
		const candidates = this.#countFrom(mayReplace ? head.round : head.round + 1);
		if (this.#chosen === undefined && candidates <= corruption) return undefined;
		const named = this.#namedBeyond(head, mayReplace);
		const vouched = named.find(({ holders }) => holders.length > corruption);
		const chosen = this.#chosen ?? vouched;
		if (chosen === undefined) return undefined;
		const loyal = named.find(({ hash }) => equalBytes(hash, chosen.hash))?.holders ?? [];
		if (vouched !== undefined && loyal.length <= corruption && this.#polls >= this.#keptUntilPoll) {
			this.#chosen = vouched;
			this.#keptUntilPoll = 2 * this.#polls + 1;
		} else this.#chosen = { hash: chosen.hash, holders: [...new Set([...chosen.holders, ...loyal])] };
		return this.#chosen;
	}

	/** Returns the results that would extend or replace the head, each with the peers that name it now. */
	#namedBeyond(head: Checkpoint, mayReplace: boolean): Wanted[] {
		const named = new Map<string, { hash: Uint8Array; holders: PeerId[] }>();
		for (const [peer, { round, from }] of this.#positions) {
			const isRival = mayReplace && round === head.round && !equalBytes(from, head.previous);
			if (round <= head.round && !isRival) continue;
			const key = toHex(from);
			if (isRival && (this.#deferred.get(key) ?? 0) > 0) continue;
			named.getOrInsert(key, { hash: from, holders: [] }).holders.push(peer);
		}
		return [...named.values()];
	}
}
