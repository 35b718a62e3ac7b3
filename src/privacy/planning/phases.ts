/** The phases of a budget plan, each a run of identical rounds, and the events that they are charged as. */

import { AlthingError } from "#crypto/error.ts";
import { binomialGaussian } from "../accounting/binomialEvent.ts";
import { composed, gaussian, type PrivacyEvent, selfComposed } from "../accounting/events.ts";

export interface Phase {
	readonly name: string;
	/** The number of releases, all with the same noise, an integer >= 1. */
	readonly rounds: number;
	/** The probability that a record is in a round's batch, in (0, 1]. Use 1 without secret sampling. */
	readonly samplingProbability: number;
	/** The L2 sensitivity S of one release, in the same units as its noise, > 0. */
	readonly sensitivity: number;
	/** The utility loss w per round and unit of noise variance, > 0. */
	readonly weight: number;
}

/** @throws AlthingError `privacy.bad_plan` if there are no phases or a value is out of range */
export function requirePhases(phases: readonly Phase[]): void {
	const refuse = (why: string): never => {
		throw new AlthingError("privacy.bad_plan", `The budget cannot be allocated: ${why}.`);
	};
	const finite = (value: number) => value > 0 && value < Number.POSITIVE_INFINITY;
	if (phases.length === 0) refuse("at least one phase is required");
	for (const { name, rounds, samplingProbability, sensitivity, weight } of phases) {
		if (!Number.isSafeInteger(rounds) || rounds < 1)
			refuse(`phase ${name} has ${rounds} rounds, but needs a positive integer`);
		if (!(samplingProbability > 0 && samplingProbability <= 1)) {
			refuse(`phase ${name} has sampling probability ${samplingProbability}, which must be in (0, 1]`);
		}
		if (!finite(sensitivity))
			refuse(`phase ${name} has sensitivity ${sensitivity}, which must be positive and finite`);
		if (!finite(weight)) refuse(`phase ${name} has weight ${weight}, which must be positive and finite`);
	}
}

/**
 * Returns the composed event of all phases at these noise multipliers. Unsampled Gaussians merge exactly into
 * one by adding 1/z^2, which saves the accountant work.
 * @param sites the maximum number of participants that add the same person to a sum
 */
export function eventOfPhases(
	phases: readonly Phase[],
	noiseMultipliers: readonly number[],
	sites = 1,
): PrivacyEvent {
	let precision = 0;
	const sampled = phases.flatMap(({ samplingProbability, rounds }, i) => {
		const multiplier = noiseMultipliers[i]!;
		if (samplingProbability === 1) {
			precision += rounds / (multiplier / sites) ** 2;
			return [];
		}
		return [selfComposed(binomialGaussian(sites, samplingProbability, multiplier), rounds)];
	});
	// Round down, so that the merged Gaussian never overstates the noise.
	const together = precision === 0 ? [] : [gaussian((1 / Math.sqrt(precision)) * (1 - 2 ** -48))];
	return composed(...together, ...sampled);
}
