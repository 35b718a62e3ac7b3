/** Whether enough members are reachable for decisions and for rounds. */
import { countReachableWithRecords } from "#node/federation/reachable.ts";
import { counted } from "../../format.ts";
import type { ResultOf } from "../../rpc/types.ts";

type Federation = Pick<ResultOf<"federation.show">, "members" | "quorum" | "neededForRounds">;

/** Returns what stops because members are unreachable, or undefined if enough are reachable. */
export function describeShortfall({ members, quorum, neededForRounds }: Federation): string | undefined {
	const reachable = members.filter(({ connected, self }) => connected || self).length;
	const contributors = countReachableWithRecords({ members });
	const needs = `With default settings, a round needs ${counted(neededForRounds, "member")}`;
	const rounds = members.some(({ withoutRecords }) => withoutRecords)
		? `${needs} with records, and ${contributors} can be reached.`
		: `${needs}, and this node can reach ${reachable}, including itself.`;
	if (reachable < quorum)
		return `There is no quorum. Decisions must wait until this node can reach ${counted(quorum - reachable, "more member")}. ${rounds}`;
	if (contributors < neededForRounds)
		return `Rounds cannot run while the unreachable members are down. ${rounds}`;
	return undefined;
}
