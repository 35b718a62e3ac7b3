/**
 * Differentially private noise for the size of an intersection, added so that no party sees the exact size.
 * Both parties know a list of dummy keys. The recipient lists all of them, and the other party lists a
 * secret, random number of them, which count as matches.
 */

import { AlthingError, hasCode } from "#crypto/error.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import { calibrate, calibrateNoiseMultiplier } from "../../privacy/accounting/calibration.ts";
import type { PrivacyEvent } from "../../privacy/accounting/events.ts";
import { sampleGaussianExactly } from "../../privacy/kernel/noise.ts";
import { paddedToEstimate } from "../../privacy/kernel/padding.ts";
import { accountedDelta, slackEpsilon } from "../../privacy/slack.ts";

export interface CountNoise {
	/** The scale of the discrete Gaussian. */
	readonly sigma: number;
	/** The maximum magnitude of a draw. */
	readonly reach: number;
	/** The delta charged for rejecting draws beyond `reach`. */
	readonly extraDelta: number;
}

/**
 * The share of delta for the truncated tail. It is small because budgets leave little room outside the
 * accountant.
 */
const TAIL_SHARE = 2 ** -30;
const MIN_NORMAL_DOUBLE = 2 ** -1022;

/**
 * Calibrates the noise of a count or sum.
 * @param change the sensitivity
 * @throws AlthingError `privacy.bad_target`, `privacy.unreachable_target`
 */
export function planCountNoise(
	{ epsilon, delta }: { readonly epsilon: number; readonly delta: number },
	change = 1,
): CountNoise {
	const sigma = change * calibrateMultiplier({ epsilon, delta: accountedDelta(delta) }, change);
	const extraDelta = delta * TAIL_SHARE;
	// P[|X| >= r] <= 2 exp(-r^2 / (2 sigma^2)) (Canonne, Kamath, Steinke 2020, proposition 25).
	const tail = extraDelta / (2 * (1 + Math.exp(slackEpsilon(epsilon))));
	if (tail < MIN_NORMAL_DOUBLE)
		throw new AlthingError(
			"privacy.unreachable_target",
			`At epsilon ${epsilon}, a delta of ${delta} is too small to compute with. Raise privacy.delta.`,
		);
	return { sigma, reach: Math.ceil(sigma * Math.sqrt(-2 * Math.log(tail))), extraDelta };
}

/**
 * A search from 1 overshoots a large multiplier, to more outcomes than the accountant takes. It still comes first,
 * because the last digits depend on the start, and nodes of all versions must agree on them.
 */
function calibrateMultiplier(
	target: { readonly epsilon: number; readonly delta: number },
	change: number,
): number {
	const continuous = calibrateNoiseMultiplier({ ...target, samplingProbability: 1, steps: 1 });
	for (const guess of [1, continuous]) {
		try {
			return calibrate({ ...target, guess, eventOf: (multiplier) => eventOf(multiplier * change, change) });
		} catch (error) {
			if (!hasCode(error, "privacy.unsupported_event")) throw error;
		}
	}

	throw new AlthingError(
		"privacy.unreachable_target",
		"This result needs more noise than the accountant can price. Raise privacy.epsilon, or lower results.value.steps.",
	);
}

export function eventOf(sigma: number, sensitivity = 1): PrivacyEvent {
	return { kind: "discreteGaussian", sigma, sensitivity };
}

/** Returns the number of dummy keys that each noisy result adds to a list. */
export function addedKeys({ reach }: CountNoise): number {
	return 2 * reach;
}

/**
 * Returns the hashes of the dummy keys.
 * @param place the index of the party that adds this noise
 */
export function commonDummies(context: Uint8Array, place: number, noise: CountNoise): Uint8Array[] {
	return Array.from({ length: addedKeys(noise) }, (_, i) =>
		hashFields("althing/psi-noise/1", context, place, i),
	);
}

/** The typical time to hash one dummy key. */
const DUMMY_MS = 0.01;

/**
 * Draws the noise: keeps a random number of dummy keys, and replaces the rest by random hashes. The time that this takes
 * is padded, because the other party sees when the list is ready.
 * @returns the hashes, and how many of them will match
 */
export function drawDummies(
	context: Uint8Array,
	place: number,
	noise: CountNoise,
): Promise<{ readonly hashes: readonly Uint8Array[]; readonly common: number }> {
	return paddedToEstimate(DUMMY_MS * addedKeys(noise), async () => {
		let drawn: number;
		do drawn = sampleGaussianExactly(noise.sigma, 1)[0]!;
		while (Math.abs(drawn) > noise.reach);
		const common = noise.reach + drawn;
		const hashes = commonDummies(context, place, noise).map((hash, i) =>
			i < common ? hash : randomBytes(32),
		);
		return { hashes, common };
	});
}

/** The plan of a PSI job: the noise of a differentially private count or sum, or null for an exact result. */
export type PsiPlan = CountNoise | null;
