/** The privacy event for a person who is at several participants. `binomialMixture.ts` has its worst case. */
import { AlthingError } from "#crypto/error.ts";
import { checkedEvent } from "./eventSchema.ts";
import { gaussian, MAX_SITES, type PrivacyEvent, poissonSampled } from "./events.ts";

/**
 * Creates the event of one noisy sum over Poisson samples at several participants, in its simplest form: one
 * participant gives a subsampled Gaussian, and no sampling gives a Gaussian with `sites` times the sensitivity.
 * @param sites the maximum number of participants that hold the same person, from 1 to {@link MAX_SITES}
 * @param samplingProbability in (0, 1]
 * @param noiseMultiplier relative to the L2 sensitivity at one participant
 * @throws AlthingError `privacy.bad_event` for a parameter out of range
 */
export function binomialGaussian(
	sites: number,
	samplingProbability: number,
	noiseMultiplier: number,
): PrivacyEvent {
	if (!(Number.isInteger(sites) && sites >= 1 && sites <= MAX_SITES)) {
		throw new AlthingError(
			"privacy.bad_event",
			`The number of participants per person must be an integer from 1 to ${MAX_SITES}, not ${sites}.`,
			{ sites },
		);
	}
	if (samplingProbability === 1) return gaussian(noiseMultiplier / sites);
	if (sites === 1) return poissonSampled(samplingProbability, gaussian(noiseMultiplier));
	return checkedEvent({ kind: "binomialGaussian", sites, samplingProbability, noiseMultiplier });
}
