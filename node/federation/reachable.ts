/** Counts the members that a round can use. The CLI and the dashboard use it too. */
import type { FederationView } from "../api/federation/membership.ts";

/** Returns the number to compare with `neededForRounds`. It includes this node, unless the charter marks it. */
export function countReachableWithRecords({ members }: Pick<FederationView, "members">): number {
	return members.filter(({ connected, self, withoutRecords }) => (connected || self) && !withoutRecords)
		.length;
}
