/**
 * Reputation as a job's robustness: what the common state keeps for it (a score and a standing of each participant,
 * and the aggregate of the last round), and what a round's inputs are judged by. Public arithmetic, the same bits at
 * every node.
 */

import { AlthingError } from "../../../../crypto/error.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";
import { nextReputations, nextStandings } from "../robustness/directionReputation.ts";
import type { RobustnessChoice } from "../robustness/robustnessChoice.ts";
import { norm } from "../robustness/vectors.ts";
import type { GlobalState } from "./globalState.ts";

type Reputation = Extract<RobustnessChoice, { mode: "reputation" }>;
type Kept = Pick<GlobalState, "reputations" | "standings" | "lastAggregate">;

/** Length of the public direction that inputs are projected on, as the screening has it. */
const DIRECTION_LENGTH = 32;

function reputationOf({ robustness }: Pick<ResolvedJobSpec, "robustness">): Reputation | undefined {
	return robustness?.mode === "reputation" ? robustness : undefined;
}

/** What a round's inputs are judged by, beside their norm. */
export function reputationRules(
	{ attackers }: Reputation,
	{ reputations, standings, lastAggregate }: Kept,
): {
	readonly attackers: number;
	readonly scores: Float64Array;
	readonly standings?: Float64Array;
	readonly direction?: Float64Array;
} {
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
 * What the state keeps after a round.
 * @param mean gives that of the survivors' updates
 * @param alignments one for each participant of the job; undefined for who was not seen, and in a round
 *   without a direction yet
 * @param round of the job, from 0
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
			"a round of a job with reputation came without what its screening found",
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
