/**
 * The privacy loss distribution (PLD) accountant. It gives upper and lower bounds on epsilon and delta,
 * usually within 0.04% of each other, for every event with a proven dominating pair. See README.md for the
 * mathematics.
 *
 *     const { lower, upper } = pldEpsilon(selfComposed(poissonSampled(0.01, gaussian(1)), 1000), 1e-6);
 */
import { AlthingError } from "#crypto/error.ts";
import type { PrivacyEvent } from "../events.ts";
import {
	gaussianEpsilon,
	gaussianLogDelta,
	sampledGaussianEpsilon,
	sampledGaussianLogDelta,
} from "../gaussian.ts";
import { composedBounds, type PldBounds, type Precision } from "./composition.ts";
import { countedPairs } from "./mechanisms.ts";

export type { PldBounds } from "./composition.ts";

/**
 * Bounds the smallest epsilon >= 0 for which the event is (epsilon, delta)-DP.
 * @param delta in (0, 1)
 * @throws AlthingError `privacy.bad_delta`, or `privacy.unsupported_event` if no dominating pair is known
 */
export function pldEpsilon(event: PrivacyEvent, delta: number, options: Precision = {}): PldBounds {
	if (!(delta > 0 && delta < 1)) {
		throw new AlthingError("privacy.bad_delta", `Delta must be strictly between 0 and 1, not ${delta}.`, {
			delta,
		});
	}
	const pairs = countedPairs(event);
	if (pairs.kind === "nothing") return { lower: 0, upper: 0 };
	if (pairs.kind === "gaussian") return exactly(gaussianEpsilon(pairs.noiseMultiplier, delta));
	if (pairs.kind === "sampledGaussian") {
		return exactly(sampledGaussianEpsilon(pairs.samplingProbability, pairs.noiseMultiplier, delta));
	}
	return composedBounds(pairs.pairs, { delta }, options);
}

/**
 * Bounds the smallest delta for which the event is (epsilon, delta)-DP.
 * @param epsilon >= 0
 * @throws AlthingError `privacy.bad_epsilon`, or `privacy.unsupported_event` if no dominating pair is known
 */
export function pldDelta(event: PrivacyEvent, epsilon: number, options: Precision = {}): PldBounds {
	if (!(epsilon >= 0 && epsilon < Number.POSITIVE_INFINITY)) {
		throw new AlthingError("privacy.bad_epsilon", `Epsilon must be at least 0 and finite, not ${epsilon}.`, {
			epsilon,
		});
	}
	const pairs = countedPairs(event);
	if (pairs.kind === "nothing") return { lower: 0, upper: 0 };
	if (pairs.kind === "gaussian") return exactly(Math.exp(gaussianLogDelta(pairs.noiseMultiplier, epsilon)));
	if (pairs.kind === "sampledGaussian") {
		return exactly(
			Math.exp(sampledGaussianLogDelta(pairs.samplingProbability, pairs.noiseMultiplier, epsilon)),
		);
	}
	return composedBounds(pairs.pairs, { epsilon }, options);
}

/** Widens a closed-form value, which is accurate to 1e-12, into bounds. */
function exactly(value: number): PldBounds {
	return { lower: value * (1 - 1e-11), upper: value * (1 + 1e-11) };
}
