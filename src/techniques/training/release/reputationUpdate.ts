/**
 * The `reputation` mode: its part of the global state (each participant's score and standing, and the last
 * aggregate) and its rules for input validation. The arithmetic is public and bit-identical at every node.
 */

import { nextReputations, nextStandings } from "#crypto/aggregation/directionReputation.ts";
import type { ValidationRules } from "#crypto/aggregation/validationRules.ts";
import { AlthingError } from "#crypto/error.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";
import type { RobustnessChoice } from "../robustness/robustnessChoice.ts";
import { norm } from "../robustness/vectors.ts";
import type { GlobalState } from "./globalState.ts";

type Reputation = Extract<RobustnessChoice, { mode: "reputation" }>;
type Kept = Pick<GlobalState, "reputations" | "standings" | "lastAggregate">;

/** The norm of the public direction that input validation projects on. */
const DIRECTION_LENGTH = 32;

function reputationOf({ robustness }: Pick<ResolvedJobSpec, "robustness">): Reputation | undefined {
	return robustness?.mode === "reputation" ? robustness : undefined;
}

/** Returns the reputation rules for a round's input validation. */
export function reputationRules(
	{ attackers }: Reputation,
	{ reputations, standings, lastAggregate }: Kept,
): NonNullable<ValidationRules["reputation"]> {
	const before = {
		scores: reputations ?? new Float64Array(),
		...(standings === undefined ? {} : { standings }),
	};
	const length = lastAggregate === undefined ? 0 : norm(lastAggregate);
	if (lastAggregate === undefined || !(length > 0)) return { attackers, ...before };
	const unit = DIRECTION_LENGTH / length;
	return { attackers, ...before, direction: lastAggregate.map((value) => value * unit) };
}

/**
 * Returns the reputation state after a round.
 * @param mean computes the mean of the survivors' updates
 * @param alignments one per participant; undefined for absent participants and before there is a direction
 * @param round from 0
 */
export function reputationAfter(
	spec: Pick<ResolvedJobSpec, "robustness">,
	{ reputations, standings }: Kept,
	mean: () => Float64Array,
	alignments: readonly (number | undefined)[] | undefined,
	round: number,
): Kept {
	if (reputationOf(spec) === undefined) return {};
	if (alignments === undefined)
		throw new AlthingError(
			"training.bad_state",
			"A round of a reputation job lacks the results of input validation.",
		);
	const scores = nextReputations(reputations ?? new Float64Array(alignments.length), alignments);
	const seen = alignments.map((one) => one !== undefined);
	const next = nextStandings(standings, scores, seen, round);
	return {
		reputations: scores,
		...(next === undefined ? {} : { standings: next }),
		lastAggregate: mean(),
	};
}
