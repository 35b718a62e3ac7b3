/**
 * The members that a charter marks as holding no records, such as a coordinating centre. The rule lists organizations'
 * names, so that it can be agreed before they join and still applies to a member that returns from a backup.
 */
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { Charter, Member } from "./charter.ts";
import type { Rules } from "./rules.ts";

type Roster = Pick<Charter, "members" | "rules">;

/** Returns the members that the rule `membersWithoutRecords` marks. */
export function listMembersWithoutRecords({ members, rules }: Roster): Member[] {
	if (rules.membersWithoutRecords === undefined) return [];
	const names = new Set(rules.membersWithoutRecords);
	return members.filter(({ organization }) => names.has(organization));
}

/** Returns the members that may contribute records, whether or not they have registered any. */
export function listMembersWithRecords({ members, rules }: Roster): Member[] {
	const names = new Set(rules.membersWithoutRecords);
	return members.filter(({ organization }) => !names.has(organization));
}

export function isWithoutRecords(charter: Roster, peer: PeerId): boolean {
	return listMembersWithoutRecords(charter).some((member) => member.peer === peer);
}

/** Returns the current members that gain or lose the mark under new rules. */
export function listRemarkedMembers({ members, rules }: Roster, amended: Rules): Member[] {
	const remarked = new Set(rules.membersWithoutRecords).symmetricDifference(
		new Set(amended.membersWithoutRecords),
	);
	return remarked.size === 0 ? [] : members.filter(({ organization }) => remarked.has(organization));
}
