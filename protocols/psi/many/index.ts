/**
 * Multi-party PSI for 2 to 100 parties (Kolesnikov et al. 2017), as one party's state machine. The parties learn
 * which keys all of them hold, but not the pairwise intersections.
 *
 * ```ts
 * const intersection = multiPartyPsi({ self, parties, planHash, recipients, ... });
 * perform(intersection.start(now));
 * perform(intersection.receive(from, decodeManyMessage(bytes), now));
 * // on output { kind: "done" }: this party has stored its result
 * ```
 */
import type { Effects, Machine, PeerId, PersistedStep } from "../../contract.ts";
import type { Learned } from "../writeAhead.ts";
import type { ManyOptions, ManyOutput, ManyTask, ManyTaskResult } from "./contract.ts";
import { ForEachHub } from "./forEachHub.ts";
import { Hub } from "./hub.ts";
import type { ManyMessage } from "./messages.ts";
import type { Side } from "./side.ts";
import { Spoke } from "./spoke.ts";

export type { Learned } from "../writeAhead.ts";
export type { ManyOptions, ManyOutput, ManyTask, ManyTaskResult } from "./contract.ts";
export { runKeyWork } from "./keyWork.ts";
export { decodeManyMessage, encodeManyMessage, type ManyMessage } from "./messages.ts";
export { blobsNeeded, standingIn } from "./writeAhead.ts";

/** One party's state machine. */
export interface MultiPartyPsi
	extends Machine<ManyMessage, ManyTask, ManyTaskResult, ManyOutput, PersistedStep> {
	/** Whether this party has its result. */
	readonly done: boolean;
	readonly learned: Learned | undefined;
	connectivity(
		peer: PeerId,
		connected: boolean,
		nowMs: number,
	): Effects<ManyMessage, ManyTask, ManyOutput, PersistedStep>;
}

/**
 * Creates a party's state machine. With `atLeast`, each recipient learns which of its keys at least that many
 * parties hold, itself included.
 * @throws AlthingError `psi.bad_record`, `psi.lost_result`
 */
export function multiPartyPsi(options: ManyOptions): MultiPartyPsi {
	return options.atLeast === undefined ? sideOf(options) : new ForEachHub(options, sideOf);
}

function sideOf(options: ManyOptions): Side {
	return options.parties[0] === options.self.peer ? new Hub(options) : new Spoke(options);
}
