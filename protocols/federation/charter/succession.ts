/** A succession gives a member's seat to the new key of a node that was restored from the member's backup. */
import type { PeerId } from "#crypto/primitives/identity.ts";
import { type Electorate, quorum, type Slot } from "../../decision/index.ts";
import type { ChangeRequest } from "./changeRequest.ts";
import type { Charter } from "./charter.ts";

/** Returns the member whose seat a request claims, or undefined if it is no succession. */
export function predecessorIn({ change }: ChangeRequest): PeerId | undefined {
	return change.kind === "succeed" ? change.grant.predecessor : undefined;
}

/** Returns the earlier identities of a peer's seat, newest first. */
export function predecessorsOf(
	{ links }: { readonly links: readonly { readonly charter: Charter }[] },
	peer: PeerId,
): PeerId[] {
	const found: PeerId[] = [];
	for (const { charter } of links.toReversed())
		for (const request of charter.changes) {
			const predecessor = predecessorIn(request);
			if (predecessor !== undefined && request.author === (found.at(-1) ?? peer)) found.push(predecessor);
		}
	return found;
}

/** Whether a request is a succession that consensus cannot decide, because every quorum includes the lost member. */
export function needsHandover(electorate: Electorate, request: ChangeRequest): boolean {
	return request.change.kind === "succeed" && quorum(electorate) === electorate.members.length;
}

/** The slot in which the remaining members consent to a handover. See handover.ts. */
export function handoverSlot(federationId: string, version: number): Slot {
	return { scope: federationId, subject: "handover", instance: String(version) };
}
