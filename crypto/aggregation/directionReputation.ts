/**
 * Reputation by direction. It tracks who persistently pulls against, or runs ahead of, the certified
 * aggregate. It needs one number per participant and round: the inner product of the bounded update with the
 * last aggregate. No pairs are compared, so it fits secure aggregation at the cost of one more public
 * projection.
 *
 * Attackers that push against the aggregate (sign flipping, inner-product manipulation) get low scores.
 * Colluders that push in another direction bend the aggregate toward themselves and get high scores. An
 * update with a middling score does little harm, because it is bounded and neutral.
 *
 * A score alone forgets. After convergence all scores are near zero and old attackers return, and an attacker
 * that alternates between being excluded and included cancels its own score. A standing therefore averages
 * the score's absolute deviation over about fifty rounds. Standings start only after scores have settled,
 * because attackers may control the early aggregate and could get honest participants excluded for good.
 */
import { AlthingError } from "../error.ts";
import { ascending, medianOf } from "./orderStatistics.ts";

/** The decay of a moving average over about ten rounds. */
const DECAY = 0.9;
/** A score is an outlier beyond this many median absolute deviations from the median. */
const DEVIATIONS = 4;
/** After this many rounds, the initial score has a weight of only 0.9^20. */
const SETTLED_AFTER_ROUNDS = 20;
/** The decay of a participant's standing, a moving average over about fifty rounds. */
const STANDING_DECAY = 0.98;
/** The cap on one round's contribution, in deviations. */
const MAX_DEVIATIONS = 10;
/** A standing is an outlier above this multiple of the median standing. */
const STANDINGS = 3;

/** Each participant's score, in a fixed order. Scores are in [-1, 1] and start at 0. */
export type Reputations = Float64Array;

/** Each participant's average deviation, in the same order. Standings are in [0, 10] and start at 0. */
export type Standings = Float64Array;

/**
 * Returns the scores after a round: r <- 0.9 r + 0.1 a for each participant that contributed.
 * @param alignments one per participant, undefined if it sent nothing; clamped to [-1, 1]
 * @throws AlthingError `robustness.bad_argument` for a wrong length or NaN
 */
export function nextReputations(
	reputations: Reputations,
	alignments: readonly (number | undefined)[],
): Reputations {
	if (alignments.length !== reputations.length || alignments.some((one) => Number.isNaN(one))) {
		throw new AlthingError(
			"robustness.bad_argument",
			`There are ${reputations.length} reputations, so that many numeric alignments are required.`,
		);
	}
	return reputations.map((score, i) => {
		const seen = alignments[i];
		return seen === undefined ? score : DECAY * score + (1 - DECAY) * Math.min(1, Math.max(-1, seen));
	});
}

/**
 * Returns at most f participants to exclude. First come the scores beyond four median absolute deviations,
 * farthest first. The remaining places go to the largest standings above three times the median.
 * @param attackers f, less than half of the participants
 * @param standings before the round; zeros by default
 * @returns sorted indices
 * @throws AlthingError `robustness.too_many_attackers`
 */
export function excludedByReputation(
	reputations: Reputations,
	attackers: number,
	standings: Standings = new Float64Array(reputations.length),
): number[] {
	if (!(2 * attackers < reputations.length)) {
		throw new AlthingError(
			"robustness.too_many_attackers",
			`The median of ${reputations.length} scores does not tolerate ${attackers} attackers. Lower robustness.attackers or add participants.`,
			{ vectors: reputations.length, attackers },
		);
	}
	const now = largestAbove(distancesFromMedian(reputations), DEVIATIONS);
	const before = largestAbove(standings, STANDINGS).filter((index) => !now.includes(index));
	return [...now, ...before].slice(0, attackers).sort((a, b) => a - b);
}

/**
 * Returns the standings after a round: s <- 0.98 s + 0.02 z for each participant that contributed. z is the
 * score's distance from the contributors' median in median absolute deviations, at most 10. Undefined in the
 * first 20 rounds.
 * @param standings undefined before the first
 * @param reputations after the round
 * @param seen whether each participant contributed
 * @param round from 0
 * @throws AlthingError `robustness.bad_argument` if the lengths differ
 */
export function nextStandings(
	standings: Standings | undefined,
	reputations: Reputations,
	seen: readonly boolean[],
	round: number,
): Standings | undefined {
	if (round < SETTLED_AFTER_ROUNDS) return undefined;
	const next = standings?.slice() ?? new Float64Array(reputations.length);
	if (next.length !== reputations.length || seen.length !== reputations.length) {
		throw new AlthingError(
			"robustness.bad_argument",
			`There are ${next.length} standings of ${reputations.length} participants, of whom ${seen.length} may have been seen.`,
		);
	}
	const places = [...seen.keys()].filter((place) => seen[place]);
	if (places.length === 0) return next;
	const distances = distancesFromMedian(Float64Array.from(places, (place) => reputations[place]!));
	const deviation = medianOf(distances);
	for (const [k, place] of places.entries()) {
		const distance = distances[k]!;
		const deviations = distance > 0 ? Math.min(MAX_DEVIATIONS, distance / deviation) : 0;
		next[place] = STANDING_DECAY * next[place]! + (1 - STANDING_DECAY) * deviations;
	}
	return next;
}

function distancesFromMedian(values: Float64Array): Float64Array {
	const middle = medianOf(values);
	return values.map((value) => Math.abs(value - middle));
}

/** Returns the indices of the values above `times` the median, largest first. */
function largestAbove(values: Float64Array, times: number): number[] {
	const limit = times * medianOf(values);
	return ascending(values)
		.reverse()
		.filter((index) => values[index]! > limit);
}
