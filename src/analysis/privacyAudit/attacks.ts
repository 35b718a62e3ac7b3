/** Trains with canaries, and scores each by an attacker's belief that it was included. */

import { AlthingError } from "#crypto/error.ts";
import type { Batch } from "../../learning/batch.ts";
import { sitesOf } from "../../privacy/planning/severalSites.ts";
import { inDoubles } from "../../privacy/values.ts";
import { dot } from "../../statistics/matrices.ts";
import { isAutomatic } from "../../techniques/training/job/automaticChoice.ts";
import { recordRate, type SharedNoise } from "../../techniques/training/job/privacyChoice.ts";
import { logBinomialMass } from "./binomial.ts";
import { appendCanaries, blankUnits, type Canaries, type ExampleCanary, tossCoins } from "./canaries.ts";
import { observeDiracCanaries } from "./diracCanaries.ts";
import type { CanaryScores } from "./scoreAudit.ts";
import { revealSum, runTrial, type Trial } from "./trialRounds.ts";

/**
 * Thresholds on the log-likelihood ratio. Zero separates best, and the others detect missing noise in the
 * tails.
 */
const THRESHOLDS = [-2, 0, 2, 4] as const;

interface Attack extends CanaryScores {
	/** The probability that any round samples an included canary, at any of its holders. */
	readonly sampledShare: number;
}

/**
 * Attacks every round's sum. The canaries' sums hold no records, because this attacker could subtract them.
 * @throws AlthingError `audit.bad_argument` for example canaries with the automatic optimizer
 */
export async function attackSums(trial: Trial, privacy: SharedNoise, canaries: Canaries): Promise<Attack> {
	if (typeof canaries !== "number") return attackGradients(trial, privacy, canaries);

	const included = tossCoins(canaries);
	const scores = new Float64Array(canaries);
	let samples = 0;
	await runTrial(trial, trial.data.train, async (now) => {
		const presence = { holders: Math.min(now.shares, sitesOf(privacy)), samplingRate: recordRate(privacy) };
		const score = likelihoodRatio(now.noiseMultiplier, presence.samplingRate, presence.holders);
		const signals = await observeDiracCanaries(trial, now, included, presence);
		for (const [i, signal] of signals.entries()) scores[i]! += score(signal, 1);
		samples += presence.holders;
	});
	return { included, scores, thresholds: THRESHOLDS, sampledShare: shareIn(samples, privacy) };
}

/** Looks along each canary's gradient, which the engine clips. The gradients should be nearly orthogonal. */
async function attackGradients(
	trial: Trial,
	privacy: SharedNoise,
	canaries: readonly ExampleCanary[],
): Promise<Attack> {
	if (isAutomatic(trial.spec))
		throw new AlthingError("audit.bad_argument", "The automatic optimizer's sums need Dirac canaries.");

	const included = tossCoins(canaries.length);
	const planted = appendCanaries(
		blankUnits(trial.data.train, 0),
		canaries.filter((_, i) => included[i]),
	);
	const clipping = {
		mode: privacy.clipping === "automatic" ? "automatic" : "flat",
		norm: privacy.clippingNorm,
	} as const;
	const scores = new Float64Array(canaries.length);
	await runTrial(trial, trial.data.train, async (now) => {
		const score = likelihoodRatio(now.noiseMultiplier, recordRate(privacy), 1);
		const revealed = await revealSum(trial, now, [planted]);
		for (const [i, canary] of canaries.entries()) {
			const { sum } = await trial.trainer.clippedGradientSum(now.state.parameters, asBatch(canary), clipping);
			const gradient = inDoubles(sum);
			const norm = Math.sqrt(dot(gradient, gradient));
			if (norm > 0) scores[i]! += score(dot(gradient, revealed) / norm, norm / clipping.norm);
		}
	});
	return { included, scores, thresholds: THRESHOLDS, sampledShare: shareIn(trial.rounds, privacy) };
}

/**
 * Trains on the records and canaries together, and scores each canary by its loss in the final model.
 * @throws AlthingError `audit.bad_argument` for Dirac canaries
 */
export async function attackModel(trial: Trial, privacy: SharedNoise, canaries: Canaries): Promise<Attack> {
	if (typeof canaries === "number")
		throw new AlthingError("audit.bad_argument", "The final model alone cannot reveal gradient canaries.");

	const included = tossCoins(canaries.length);
	const { parameters } = await runTrial(
		trial,
		appendCanaries(
			trial.data.train,
			canaries.filter((_, i) => included[i]),
		),
	);

	const scores = new Float64Array(canaries.length);
	for (const [i, canary] of canaries.entries())
		scores[i] = -(await trial.trainer.evaluate(parameters, asBatch(canary), trial.plan.lossBound)).lossSum;
	return { included, scores, sampledShare: shareIn(trial.rounds, privacy) };
}

function shareIn(samples: number, privacy: SharedNoise): number {
	return 1 - (1 - recordRate(privacy)) ** samples;
}

function asBatch({ features, label }: ExampleCanary): Batch {
	return { features, labels: Float32Array.of(label), rows: 1 };
}

/**
 * Returns log dP/dQ of one round as claimed, where each holder samples the canary on its own. The signal, and the
 * canary's amplitude without noise, are in units of the clipping norm.
 */
function likelihoodRatio(noiseMultiplier: number, samplingRate: number, holders: number) {
	const logOdds = Math.log(samplingRate / (1 - samplingRate));
	const cases =
		samplingRate === 1
			? [{ copies: holders, logMass: 0 }]
			: Array.from({ length: holders + 1 }, (_, copies) => ({
					copies,
					logMass: logBinomialMass(copies, holders, logOdds),
				}));

	return (signal: number, amplitude: number): number => {
		let total = Number.NEGATIVE_INFINITY;
		for (const { copies, logMass } of cases) {
			const mean = copies * amplitude;
			const term = logMass + (mean * (signal - mean / 2)) / noiseMultiplier ** 2;
			total = Math.max(total, term) + Math.log1p(Math.exp(-Math.abs(total - term)));
		}
		return total;
	};
}
