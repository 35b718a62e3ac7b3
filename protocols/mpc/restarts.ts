/**
 * Counts, for each party, the attempts at one stage that were lost to its restarts.
 *
 * Every attempt gives a cheater fresh randomness for the statistical checks and a new view of the messages,
 * so the number of attempts is bounded. A party is charged only when its own nonce changes, which no other
 * party can cause. The limits are per party, so a cheater cannot use up an allowance that the next honest
 * crash would then exceed.
 */
import type { PeerId } from "../../crypto/primitives/identity.ts";
import type { Collector } from "./contract.ts";
import { type Restart, restarts, type Standing, shares } from "./writeAhead.ts";

/** Restarts that one party may cause in a stage after this party has sent anything that depends on its inputs. */
export const MAX_RESTARTS_AFTER_INPUTS = 3;
/** The total number of restarts that one party may cause in a stage. */
export const MAX_RESTARTS = 16;

export class RestartCount {
	readonly #stage: number;
	readonly #restarts: Restart[];
	#hasShared: boolean;

	/** @param standing the stage's state according to the journal */
	constructor(stage: number, standing?: Pick<Standing, "restarts" | "hasShared">) {
		this.#stage = stage;
		this.#restarts = [...(standing?.restarts ?? [])];
		this.#hasShared = standing?.hasShared ?? false;
	}

	/** Whether this party has sent its inputs in the current attempt. */
	get hasShared(): boolean {
		return this.#hasShared;
	}

	/**
	 * Writes a write-ahead record before inputs are sent in the current attempt, so that a crash cannot erase
	 * the attempt from the count.
	 */
	share(out: Collector): void {
		if (!this.#hasShared) out.persist(shares(this.#stage));
		this.#hasShared = true;
	}

	/** Charges the current attempt to the party whose restart ended it. */
	charge(out: Collector, by: PeerId): void {
		const restart = { by, isAfterInputs: this.#hasShared };
		this.#restarts.push(restart);
		this.#hasShared = false;
		out.persist(restarts(this.#stage, restart));
		out.output({ kind: "again", stage: this.#stage, because: by, isAfterInputs: restart.isAfterInputs });
	}

	/** The party that has exceeded a limit, if any, with an explanation. */
	get exceeded(): { readonly peer: PeerId; readonly reason: string } | undefined {
		// The count ends with the restart that exceeds a limit.
		const peer = this.#restarts.at(-1)?.by;
		if (peer === undefined) return undefined;
		const all = this.#restarts.filter(({ by }) => by === peer);
		const afterInputs = all.filter(({ isAfterInputs }) => isAfterInputs).length;
		const excess =
			afterInputs > MAX_RESTARTS_AFTER_INPUTS
				? `${afterInputs} times after inputs were shared, and ${MAX_RESTARTS_AFTER_INPUTS} are allowed`
				: all.length > MAX_RESTARTS && `${all.length} times, and ${MAX_RESTARTS} are allowed`;
		if (excess === false) return undefined;
		const advice =
			"Its node keeps crashing or is cheating. Find out which before you run another job with it.";
		return { peer, reason: `${peer} restarted one stage of the computation ${excess}. ${advice}` };
	}
}
