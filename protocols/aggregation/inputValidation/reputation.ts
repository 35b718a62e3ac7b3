/**
 * Reputation in input validation. A 17th projection, onto the direction of the last certified aggregate,
 * measures each input's alignment, and persistent outliers are excluded. It is checked like the other sixteen
 * and limited by the norm bound, so colluders can shift alignment among themselves but cannot change its
 * total.
 */

import { excludedByReputation, nextReputations } from "#crypto/aggregation/directionReputation.ts";
import { DIRECTION_ROUNDING } from "#crypto/masking/directionProjection.ts";
import { SIGN_PROJECTIONS } from "#crypto/masking/signProjection.ts";
import type { PeerId } from "../../contract.ts";
import { DIRECTION_LENGTH, type ValidationRules } from "../configuration/validationRules.ts";

type Rules = Pick<ValidationRules, "normBound" | "reputation">;

/** Returns the number of projections per vector in a statement. */
export function projectionsOf({ reputation }: Pick<ValidationRules, "reputation">): number {
	return SIGN_PROJECTIONS + (reputation?.direction === undefined ? 0 : 1);
}

/** Whether an input within the bound could have this last projection (error 2^-45). */
export function isPossible(projections: Int32Array, { normBound }: Rules): boolean {
	const last = projections[SIGN_PROJECTIONS];
	return last === undefined || Math.abs(last) <= (DIRECTION_LENGTH + DIRECTION_ROUNDING) * normBound;
}

/**
 * Returns an input's alignment with the last aggregate, in [-1, 1], or undefined in a round without a
 * direction.
 */
export function alignmentOf(projections: Int32Array, { normBound }: Rules): number | undefined {
	const last = projections[SIGN_PROJECTIONS];
	if (last === undefined) return undefined;
	return Math.min(1, Math.max(-1, last / (DIRECTION_LENGTH * normBound)));
}

/**
 * Returns the members to exclude by reputation, or all of `kept` if there are too few to compare.
 * @param members the electorate, in the order of the scores
 * @param kept the sorted members that passed the other checks
 * @param proven the number of attackers that this validation convicted
 */
export function leftOutByReputation(
	members: readonly PeerId[],
	{ reputation }: Rules,
	kept: readonly PeerId[],
	alignments: ReadonlyMap<PeerId, number>,
	proven: number,
): readonly PeerId[] {
	if (reputation?.direction === undefined) return [];
	const { scores, standings } = reputation;
	const attackers = Math.max(0, reputation.attackers - proven);
	if (kept.length <= 2 * attackers) return kept;
	const next = nextReputations(
		scores,
		members.map((member) => alignments.get(member)),
	);
	const ofKept = (values: Float64Array) =>
		Float64Array.from(kept, (peer) => values[members.indexOf(peer)] as number);
	const before = standings === undefined ? undefined : ofKept(standings);
	return excludedByReputation(ofKept(next), attackers, before).map((place) => kept[place] as PeerId);
}
