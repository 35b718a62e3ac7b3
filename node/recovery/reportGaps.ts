/** Why the members' reports may lack a job. The restored node then cannot know what its records have cost. */
import type { PeerId } from "../../crypto/primitives/identity.ts";
import type { Gaps } from "../../protocols/recovery/messages.ts";
import type { RecoveryView } from "../api/data/recovery.ts";

interface Membership {
	readonly version: number;
	readonly members: readonly { readonly peer: PeerId; readonly organization: string }[];
}

/** Returns undefined if the report covers all the time since the backup. */
export function describeGaps({ restoredAt, unreadableRecords }: Gaps, takenAt: string): string | undefined {
	const sentences = [
		restoredAt !== undefined &&
			Date.parse(restoredAt) > Date.parse(takenAt) &&
			`It was restored itself on ${restoredAt.slice(0, 10)}, and cannot report earlier jobs. Compare with its \`althing job ls\`.`,
		unreadableRecords > 0 &&
			`It could not read ${unreadableRecords} of its records, so a job may be missing.`,
	];
	return sentences.filter(Boolean).join(" ") || undefined;
}

/**
 * Returns those who were members between the backup and this node's return, and can no longer be asked.
 * @param charters all versions, oldest first
 * @param options.charterVersion the version at the time of the backup
 * @param options.accounted the present members, and those that have reported
 * @param findSeat returns a peer's latest successor, or the peer itself
 */
export function listDeparted(
	charters: readonly Membership[],
	{ self, charterVersion, accounted }: { self: PeerId; charterVersion: number; accounted: readonly PeerId[] },
	findSeat: (peer: PeerId) => PeerId,
): RecoveryView["members"] {
	const returned = charters.findIndex(({ members }) => members.some(({ peer }) => peer === self));
	const members = charters
		.slice(0, returned + 1)
		.flatMap(({ version, members }) => (version >= charterVersion ? members : []));
	const bySeat = new Map(members.map((member) => [findSeat(member.peer), member]));
	for (const peer of accounted) bySeat.delete(findSeat(peer));

	const remark = "It has left the federation, and cannot report. Ask it for its `althing job ls`.";
	return Array.from(bySeat.values(), ({ peer, organization }) => ({
		peer,
		organization,
		reported: false,
		remark,
	}));
}

/** Returns the organizations whose reports will never be complete. Waiting does not help, unlike for a member that is away. */
export function listIncompleteReports({ stage, members }: RecoveryView): string[] {
	if (stage !== "collected") return [];
	return members.flatMap(({ organization, remark }) => (remark === undefined ? [] : organization));
}
