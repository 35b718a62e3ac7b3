/**
 * The decoder for correlated noise. It turns the releases y = C x + noise into the estimates x + C^-1 noise
 * of each round's sum. This is post-processing of public values. Operations run in a fixed order, so all
 * nodes get identical bits.
 */
import { subtractMultiple } from "../../statistics/eigen.ts";
import { type CorrelationStrategy, firstOfNode } from "./strategy.ts";

/**
 * The past values that decoding needs, oldest first. For `tree`, these are the released nodes that form the
 * cycle's prefix sum. For `banded`, they are the latest estimates.
 */
export type DecoderState = readonly Float64Array[];

/**
 * Decodes one round. Call it for the rounds of a job in order, starting at 0. After a gap, a tree needs
 * {@link fillVoidRounds}. Bands then only shift some weight between neighboring rounds.
 * @param released y_t, in real units
 * @returns the estimate of x_t and the state for the next round
 */
export function decodeRound(
	strategy: CorrelationStrategy,
	state: DecoderState,
	round: number,
	released: Float64Array,
): { readonly estimate: Float64Array; readonly state: DecoderState } {
	const estimate = released.slice();
	if (strategy.kind === "tree") {
		const place = (round % strategy.minimumSeparation) + 1;
		// This node covers one earlier node for each trailing zero bit of its position.
		const covered = 31 - Math.clz32(round + 1 - firstOfNode(strategy, round));
		const kept = place === 1 ? [] : state.slice(0, state.length - covered);
		// The estimate is the difference of consecutive prefix sums, in which the kept nodes cancel.
		for (const node of place === 1 ? [] : state.slice(kept.length)) subtractMultiple(estimate, node, 1);
		return { estimate, state: [...kept, released] };
	}
	const { coefficients } = strategy;
	for (let lag = 1; lag <= state.length; lag++)
		subtractMultiple(estimate, state[state.length - lag]!, coefficients[lag]!);
	const remembered = [...state, estimate];
	return { estimate, state: remembered.slice(Math.max(0, remembered.length - (coefficients.length - 1))) };
}

/**
 * Returns a tree's state as if the rounds from `first` up to but excluding `end` had estimated zero. A later node that covers
 * them makes up for what the participants computed in them.
 * @param length of a released vector
 */
export function fillVoidRounds(
	tree: CorrelationStrategy,
	state: DecoderState,
	{ first, end }: { readonly first: number; readonly end: number },
	length: number,
): DecoderState {
	let filled = state;
	for (let round = first; round < end; round++) {
		// Decoding zeros yields minus the sum of the nodes that this one covers.
		const decoded = decodeRound(tree, filled, round, new Float64Array(length));
		filled = decoded.state.with(
			-1,
			decoded.estimate.map((value) => -value),
		);
	}
	return filled;
}
