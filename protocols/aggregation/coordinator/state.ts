/** The state and work IDs that the coordinator's phases share. */

import type { PeerId } from "../../contract.ts";
import { encodeMembers } from "../../memberSet.ts";
import type { Participant } from "../participant/participant.ts";
import type { Context } from "../runtime/context.ts";
import type { Outbox } from "../runtime/outbox.ts";
import type { Collection } from "./collection.ts";

export const COORDINATOR_WORK = "coordinator:";
export const SUM_WORK = `${COORDINATOR_WORK}sum`;
export const SIGNS_WORK = `${COORDINATOR_WORK}signs`;
export const PROOFS_WORK = `${COORDINATOR_WORK}proofs`;
export const COMPARE_WORK = `${COORDINATOR_WORK}compare`;
export const AGAIN_WORK = `${COORDINATOR_WORK}again:`;
export const AUDIT_WORK = `${COORDINATOR_WORK}audit:`;

/** The state that all coordinator phases work on. */
export interface CoordinatorState {
	readonly context: Context;
	readonly participant: Participant;
	readonly collection: Collection;
}

/**
 * Abandons a session with too few members. In a buffered round, reports the idle seats to later coordinators.
 */
export function tooFew(
	{ context, collection }: CoordinatorState,
	left: readonly PeerId[],
	what: string,
	out: Outbox,
): { gaveUp: string } {
	const { config, selected, graph } = context;
	if (config.buffer !== undefined) {
		const idle = collection.roster?.members.filter((member) => !left.includes(member)) ?? [];
		const report = { kind: "idleSeats", members: encodeMembers(graph.members, idle) } as const;
		for (const member of context.members) out.send(member, report);
	}
	return {
		gaveUp: `below the threshold: ${left.length} of ${selected.length} participants ${what} in time, ${config.minimumSurvivors} are required`,
	};
}
