/**
 * The rules that let a fast session reveal self seeds before the decision. They are pure functions, so that tests
 * can explore them together with the signing rules of consensus.
 *
 * The sum of a fast session opens only with the seed of every honest member of the session. A member that
 * finalized iteration 0 never skips it. If the session holds a quorum q and all its honest members finalized, at
 * most n - q + f < q members can still skip, so no other value can be decided.
 */

import { type FastSet, MAX_FAST_MEMBERS } from "#crypto/aggregation/fastSums.ts";
import { type Electorate, quorum } from "../../decision/electorate.ts";
import type { Own } from "../../decision/rules.ts";

/** With two members, a single share would be the seed itself. */
const MIN_FAST_MEMBERS = 3;

/**
 * t, the number of shares that rebuild a self seed: a majority of the session as in a full one, but more than f and at
 * most q - f. The voters of a notarized proposal include that many honest holders.
 * @throws AlthingError `decision.electorate`
 */
export function shareThreshold(electorate: Electorate, memberCount: number): number {
	const { corruption } = electorate;
	return Math.min(quorum(electorate) - corruption, Math.max(corruption, Math.floor(memberCount / 2)) + 1);
}

/**
 * Whether this many members of the electorate may run a fast session. They must form a quorum, and the corrupt
 * ones must hold fewer than t shares, which means n >= 3f. The caller checks `minimumSurvivors`.
 * @throws AlthingError `decision.electorate`
 */
export function canRunFast(electorate: Electorate, memberCount: number): boolean {
	return (
		memberCount >= Math.max(MIN_FAST_MEMBERS, quorum(electorate)) &&
		memberCount <= Math.min(electorate.members.length, MAX_FAST_MEMBERS) &&
		shareThreshold(electorate, memberCount) > electorate.corruption
	);
}

/**
 * Describes a session's members for the sizing of noise shares. With k cheaters only one sum opens if two quorums share an
 * honest member, 2q - n > k, and the cheaters cannot rebuild a seed, t > k.
 * @throws AlthingError `decision.electorate`
 */
export function fastSetOf(electorate: Electorate, members: number): FastSet {
	const overlap = 2 * quorum(electorate) - electorate.members.length;
	return { members, tolerated: Math.min(overlap, shareThreshold(electorate, members)) - 1 };
}

/**
 * Whether a member may reveal its own self seed before it knows the decision. Shares always wait for the decision.
 * @param own its durable statements in iteration 0, and in no other iteration
 * @param heldValue the hex hash of a value that names the fast proposal that it holds, if it holds one
 */
export function mayRevealSeed(own: Own, heldValue: string | undefined): boolean {
	return heldValue !== undefined && own.final === heldValue;
}
