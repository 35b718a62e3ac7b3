/**
 * Divides one epsilon among a study's analyses and their sums, from public values only. The squared inverse noise
 * multipliers of Gaussian mechanisms add up exactly (Dong, Roth, Su 2022, Cor. 3.3).
 */

import { AlthingError } from "#crypto/error.ts";
import { recordCap } from "#src/jobs/keys/recordCap.ts";
import { knownShares, type Participation } from "#src/jobs/participation.ts";
import { calibrateNoiseMultiplier } from "#src/privacy/accounting/calibration.ts";
import { MAX_SIGMA } from "#src/privacy/integerNoise.ts";
import { MAX_COORDINATE, sensitivityOf } from "#src/privacy/kernel/unitSums.ts";
import { planNoiseShares } from "#src/privacy/noiseShares.ts";
import { type SitesChoice, sitesOf } from "#src/privacy/planning/severalSites.ts";
import { accountedDelta } from "#src/privacy/slack.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import type { AnalysisNoise } from "./noisedSums.ts";
import type { StudyBits } from "./request.ts";

export interface NoiseDemand {
	/** The shares of the analysis's sums. Sum i is revealed in round i + 1. */
	readonly shares: readonly number[];
	readonly maxLength: number;
	readonly budgetWeight: number;
}

export interface NoisePlan {
	readonly analyses: readonly AnalysisNoise[];
	/** For each round, the multiplier of the one Gaussian mechanism that its sums form together. */
	readonly roundMultipliers: readonly number[];
}

/** The number of standard deviations of noise that fit. */
export const NOISE_TAIL = 12;
const MAX_SCALE = 2 ** 20;
/** The proof for sums of noise shares requires this much noise in each. */
const MIN_SIGMA = 4;
/** Covers floating-point error when the shares are divided and added up again. */
const MARGIN = 1 + 2 ** -30;

/** Returns the multiplier of one Gaussian release that spends the whole budget. It can take a second. */
export function calibrateStudy(
	privacy: SitesChoice & { readonly epsilon: number; readonly delta: number },
): number {
	const target = { epsilon: privacy.epsilon, delta: accountedDelta(privacy.delta) };
	return sitesOf(privacy) * calibrateNoiseMultiplier({ ...target, samplingProbability: 1, steps: 1 });
}

/**
 * @param noiseMultiplier from {@link calibrateStudy}
 * @throws AlthingError `privacy.no_headroom`, `privacy.no_honest_noise`
 */
export function planNoise(
	demands: readonly NoiseDemand[],
	noiseMultiplier: number,
	who: Participation,
	bits: StudyBits = 32,
): NoisePlan {
	const allWeights = sumOf(demands.map(({ budgetWeight }) => budgetWeight));
	// Dividing by the shares' sum keeps the guarantee even if they add up to more than 1.
	const fractions = demands.map(({ shares, budgetWeight }) =>
		shares.map((share) => (share / sumOf(shares)) * (budgetWeight / allWeights)),
	);
	const multiplierOf = (fraction: number) => (noiseMultiplier * MARGIN) / Math.sqrt(fraction);
	const rounds = Math.max(...fractions.map(({ length }) => length));
	return {
		analyses: demands.map((demand, i) =>
			planAnalysis(
				demand,
				fractions[i]!.map((fraction) => multiplierOf(fraction) * MARGIN),
				who,
				bits,
			),
		),
		roundMultipliers: Array.from({ length: rounds }, (_, round) =>
			multiplierOf(sumOf(fractions.map((ofAnalysis) => ofAnalysis[round] ?? 0))),
		),
	};
}

/** Finds a fine integer scale at which the participants' sums and their noise fit the ring. */
function planAnalysis(
	{ shares, maxLength }: NoiseDemand,
	multipliers: readonly number[],
	who: Participation,
	bits: StudyBits,
): AnalysisNoise {
	const { participants, minimumSurvivors } = who;
	const counts = { minimumSurvivors, knownShares: knownShares(who), maximumContributors: participants };
	// The ring's positive half is divided equally between the sums and their noise.
	const room = 2 ** (bits - 2);
	const coordinateBound = Math.min(MAX_COORDINATE, Math.floor(room / participants));
	const units = recordCap(undefined, who);
	const leastSensitivity = (MIN_SIGMA * Math.sqrt(minimumSurvivors)) / Math.min(...multipliers);
	for (let scale = Math.min(MAX_SCALE, Math.floor(coordinateBound / units)); scale >= 1; scale >>= 1) {
		const sensitivity = Math.max(sensitivityOf(scale, maxLength, bits), leastSensitivity);
		const sigmasLocal = multipliers.map(
			(noiseMultiplier) => planNoiseShares({ ...counts, noiseMultiplier, sensitivity }).sigmaLocal,
		);
		const largest = Math.max(...sigmasLocal);
		if (largest > MAX_SIGMA || NOISE_TAIL * largest * Math.sqrt(participants) >= room) continue;
		// Each participant's rounding adds a variance of 1/12.
		const mus = sigmasLocal.map(
			(sigma, i) => scale / Math.sqrt(participants * (sigma * sigma + 1 / 12) * shares[i]!),
		);
		return { scale, sensitivity, coordinateBound, sigmasLocal, mu: Math.min(...mus) };
	}
	throw new AlthingError(
		"privacy.no_headroom",
		`The noisy sums of ${participants} participants with up to ${units} records each do not fit in ${bits} bits. Raise privacy.epsilon, or use fewer analyses.`,
		{ participants },
	);
}
