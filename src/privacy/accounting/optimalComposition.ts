/**
 * Optimal composition (Kairouz, Oh, Viswanath 2015) of non-adaptively parameterized mechanisms that share one
 * pure epsilon guarantee.
 */
import { AlthingError } from "#crypto/error.ts";
import { requireCompositions } from "./events.ts";
import { logFactorialsTo } from "./rdp/poissonSampling.ts";
import { requireDelta, requireEpsilon } from "./rdp.ts";

/** `count` mechanisms, each epsilon-DP. */
export interface RepeatedGuarantee {
	/** >= 0. */
	readonly epsilon: number;
	/** An integer >= 0. */
	readonly count: number;
}

/**
 * Returns the exact delta of the composition at `epsilon` (Kairouz, Oh, Viswanath 2015, Thm. 3.3, extended to
 * any epsilon). The worst case is `count` randomized responses.
 * @param epsilon >= 0
 */
export function optimalCompositionDelta(repeated: RepeatedGuarantee, epsilon: number): number {
	requireEpsilon(epsilon);
	const losses = responseLosses(repeated);
	let kept = 0;
	for (const { loss, mass } of losses) if (loss > epsilon) kept += -Math.expm1(epsilon - loss) * mass;
	return Math.min(1, kept);
}

/**
 * Returns the smallest epsilon at `delta`, inverting {@link optimalCompositionDelta}.
 * @param delta in (0, 1)
 */
export function optimalCompositionEpsilon(repeated: RepeatedGuarantee, delta: number): number {
	requireDelta(delta);
	// kept(epsilon) is the sum of mass (1 - e^(epsilon - loss)) over the losses above epsilon. Scan downward
	// for the first interval between two losses in which it exceeds `delta`.
	const losses = responseLosses(repeated);
	let mass = 0;
	let scaled = 0;
	for (const [i, { loss, mass: own }] of losses.entries()) {
		const above = losses[i - 1]?.loss ?? loss;
		mass += own;
		// The sum of e^(loss - l) mass over all losses l so far.
		scaled = scaled * Math.exp(loss - above) + own;
		if (mass <= delta) continue;
		const epsilon = loss + Math.log((mass - delta) / scaled);
		if (epsilon > (losses[i + 1]?.loss ?? Number.NEGATIVE_INFINITY)) return Math.max(0, epsilon);
	}
	return 0;
}

/**
 * Returns the losses (count - 2 i) epsilon of `count` randomized responses with their probabilities, in
 * descending order.
 */
function responseLosses(repeated: RepeatedGuarantee): { loss: number; mass: number }[] {
	const { epsilon, count } = repeated;
	requireGuarantee(repeated);
	requireCompositions(count);
	const logLie = -epsilon - Math.log1p(Math.exp(-epsilon));
	const logTruth = -Math.log1p(Math.exp(-epsilon));
	const logFactorials = logFactorialsTo(count);
	return Array.from({ length: count + 1 }, (_, lies) => ({
		loss: (count - 2 * lies) * epsilon,
		mass: Math.exp(
			logFactorials[count]! -
				logFactorials[lies]! -
				logFactorials[count - lies]! +
				lies * logLie +
				(count - lies) * logTruth,
		),
	}));
}

function requireGuarantee({ epsilon }: RepeatedGuarantee): void {
	if (!(epsilon >= 0 && epsilon < Number.POSITIVE_INFINITY)) {
		throw new AlthingError("privacy.bad_event", `A guarantee needs an epsilon >= 0, not ${epsilon}.`, {
			epsilon,
		});
	}
}
