/**
 * The pair keys K that let a job's rounds skip the key exchange. They come from the channel keys of a full session,
 * which are never shared or revealed. They are kept in memory only, so a member that restarts cannot reuse a mask.
 */
import { deriveKey } from "#crypto/primitives/keyAgreement.ts";
import type { PeerId } from "../../contract.ts";
import { DOMAIN } from "../wire/sessionId.ts";

/** 32 secret bytes for each other member, equal at both ends. */
export type RoundKeys = ReadonlyMap<PeerId, Uint8Array>;

/** The last round of this many is a full one. It limits the rounds that a stolen key exposes. */
export const ROUNDS_PER_KEY = 100;
/**
 * After a full round, rounds stay full up to the next multiple of this. A faulty member then cannot make a fast
 * session fail in every round, or have the leaders ranked anew before it does so.
 */
const ROUNDS_PER_REST = 10;

const NO_SALT = new Uint8Array();

export class PairKeys {
	#keys: RoundKeys | undefined;
	/** The only round that the keys can be taken for. It never decreases. */
	#round = 0;
	#restedRound = 0;
	#isForgone = false;

	/** Keeps the keys of the full session whose sum was unmasked in this round. */
	renew(round: number, keys: RoundKeys): void {
		if (round + 1 < this.#round || keys === this.#keys) return;
		this.#erase();
		this.#keys = keys;
		this.#round = round + 1;
		// A job's first round is full in any case.
		this.#restedRound = round === 0 ? 0 : ROUNDS_PER_REST * (Math.floor(round / ROUNDS_PER_REST) + 1);
	}

	/** Keeps all later rounds of the job full, until this node restarts. */
	forgo(): void {
		this.#isForgone = true;
	}

	/**
	 * Returns a round's keys, at most once, and ratchets them for the next round. The caller erases them.
	 * @returns undefined if the round must be a full one
	 */
	take(round: number, mates: readonly PeerId[]): RoundKeys | undefined {
		const keys = this.#keys;
		if (round < this.#round) return undefined;
		const isDue = round === this.#round && round >= this.#restedRound && (round + 1) % ROUNDS_PER_KEY !== 0;
		this.#round = round + 1;
		if (keys === undefined || this.#isForgone || !isDue || !mates.every((mate) => keys.has(mate))) {
			this.#erase();
			return undefined;
		}
		this.#keys = new Map(
			[...keys].map(([mate, key]) => [mate, deriveKey(key, NO_SALT, `${DOMAIN} ratchet`)]),
		);
		return keys;
	}

	#erase(): void {
		for (const key of this.#keys?.values() ?? []) key.fill(0);
		this.#keys = undefined;
	}
}
