/** The members with which this organization needs an agreement. */
import type { Entry } from "#src/audit/entry.ts";
import { distinctName } from "#src/audit/memberNames.ts";
import type { Agreement } from "#src/compliance/registers/agreements.ts";

export interface Partner {
	readonly peer: string;
	readonly name: string;
	/** In log order. */
	readonly agreements: readonly Agreement[];
}

/** Returns the present and former members, without this node under any of its identities. */
export function partnersOf(
	entries: readonly Entry<"charter.changed" | "compliance.agreement" | "backup.restored">[],
	self: string,
): Partner[] {
	const members = entries.flatMap((entry) => (entry.type === "charter.changed" ? entry.facts.members : []));
	const present = entries.findLast((entry) => entry.type === "charter.changed")?.facts.members ?? [];
	const agreements = entries.filter((entry) => entry.type === "compliance.agreement");
	const formerPeers = entries.flatMap((entry) =>
		entry.type === "backup.restored" ? entry.facts.formerPeer : [],
	);
	return [...new Set(members.map(({ peer }) => peer))]
		.filter((peer) => peer !== self && !formerPeers.includes(peer))
		.map((peer) => ({
			peer,
			name: `${distinctName(members, peer)}${present.some((one) => one.peer === peer) ? "" : ", former member"}`,
			agreements: agreements.filter(({ facts }) => facts.peer === peer),
		}));
}
