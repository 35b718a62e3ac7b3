/** Derives a classifier's quality from an exact or noisy tally. The intervals cover noise and sampling error. */

import { sumOf } from "#src/statistics/sumOf.ts";
import { logOf } from "../arithmetic.ts";
import { rankedClasses } from "../ranking.ts";
import { type Estimated, estimated, mapped, meanOverClasses, withBias, withinUnit } from "../shares.ts";
import { SCORE_KNOTS, SCORE_WAVES } from "./knots.ts";
import { LOSS_BOUND, negativeWeight, type QualityTally } from "./qualityTally.ts";
import { estimateRanking } from "./scoreArea.ts";
import {
	type CalibrationPoint,
	type Ranking,
	ROC_RATES,
	rising,
	ScoreCurves,
	type Waves,
} from "./scoreCurves.ts";
import type { Noisy, NoisySums } from "./scoreHistogram.ts";

/** A measure is absent if its records are too few for the noise. */
export interface ClassQuality {
	readonly accuracy: Estimated | undefined;
	readonly logLoss: Estimated | undefined;
	/** With more than two classes, the mean one-vs-rest area, and the mean curve. */
	readonly auc: Estimated | undefined;
	/** The true-positive rates at {@link ROC_RATES}. */
	readonly roc: readonly number[] | undefined;
	/**
	 * The mean probability of class 1, and its true rate. With more than two classes, the mean probability of the
	 * predicted class, and the accuracy.
	 */
	readonly meanPredicted: Estimated;
	readonly observedRate: Estimated | undefined;
	readonly calibration: readonly CalibrationPoint[];
	/** The accuracy of predicting the majority class, and the loss of predicting each class's share. */
	readonly majorityAccuracy: number;
	readonly baselineLoss: number;
	/** The histograms behind `calibration`. */
	readonly scores: ScoreCurves;
}

/** The half width of the noise above which a class's AUC is as good as unknown. */
const MAX_CLASS_NOISE = 0.35;
/** What one unseen record adds to the sum of the log losses, and to that of the probabilities. */
const UNSEEN = { loss: 8, probability: 0.5 };

/** Returns the wrong and the correct predictions. @param noiseVariance as for {@link QualityTally.parts} */
export function outcomesOf(tally: QualityTally, noiseVariance: number): [wrong: Noisy, correct: Noisy] {
	const parts = tally.parts("outcomes", 2, noiseVariance);
	const variance = parts.length * parts[0]!.noiseVariance;
	const total = (side: number) => ({ value: sumOf(parts.map(({ sums }) => sums[side]!)), variance });
	return [total(0), total(1)];
}

/**
 * @param noiseVariance as for {@link QualityTally.parts}
 * @returns undefined if there are too few records for the noise
 */
export function classQualityOf(tally: QualityTally, noiseVariance: number): ClassQuality | undefined {
	const outcomes = outcomesOf(tally, noiseVariance);
	const [wrong, correct] = outcomes;
	const accuracy = estimated({
		yes: correct.value,
		no: wrong.value,
		between: 0,
		noiseVariance: wrong.variance,
	});
	if (accuracy === undefined) return undefined;

	const isBinary = tally.shape.classes === 2;
	const sizes = tally
		.parts(isBinary ? "outcomes" : "labels", isBinary ? 2 : 1, noiseVariance)
		.map(({ sums, noiseVariance }) => ({ value: sumOf(sums), variance: sums.length * noiseVariance }));
	const curves = curvesOf(tally, noiseVariance, sizes, outcomes);
	const confidence = tally.parts("confidence", SCORE_KNOTS.length, noiseVariance) as [NoisySums, NoisySums];
	const stated = isBinary ? curves[0]! : new ScoreCurves(confidence, outcomes);
	const observedRate = isBinary ? stated.rate() : accuracy;
	const shares = sizes.map(({ value }) => value / (wrong.value + correct.value));

	const quality = {
		accuracy,
		logLoss: isBinary && noiseVariance > 0 ? stated.logLoss() : summedLoss(tally, noiseVariance),
		...averageRankings(curves.map(estimateRanking), noiseVariance > 0),
		meanPredicted: stated.meanScore(),
		observedRate,
		calibration: stated.calibration(),
		scores: stated,
		...baselinesOf(isBinary && observedRate ? [1 - observedRate.value, observedRate.value] : shares),
	};
	return allowForFewRecords(quality, wrong.value + correct.value);
}

/**
 * Widens the intervals of skewed means by one record that the test set may lack. A small test set of a rare outcome often
 * has no confident error and no high risk, and then also understates their variance.
 */
function allowForFewRecords(quality: ClassQuality, records: number): ClassQuality {
	const { logLoss, meanPredicted } = quality;
	const [low, high] = meanPredicted.interval;
	const reach = UNSEEN.probability / records;
	return {
		...quality,
		logLoss: logLoss && {
			...logLoss,
			interval: [logLoss.interval[0], logLoss.interval[1] + UNSEEN.loss / records],
		},
		meanPredicted: withinUnit(meanPredicted.value, low - reach, high + reach),
	};
}

function curvesOf(
	tally: QualityTally,
	noiseVariance: number,
	sizes: readonly Noisy[],
	[wrong, correct]: readonly [Noisy, Noisy],
): ScoreCurves[] {
	const { classes } = tally.shape;
	const histograms = tally.parts("scores", SCORE_KNOTS.length, noiseVariance);
	if (histograms.length === 0) return [];
	const waves = readWaves(tally, noiseVariance);
	const weight = negativeWeight(classes);
	return rankedClasses(classes).map((label, i) => {
		const [weighted, positives, own] = [histograms[2 * i]!, histograms[2 * i + 1]!, sizes[label]!];
		const negatives = {
			sums: weighted.sums.map((count) => count / weight),
			noiseVariance: weighted.noiseVariance / (weight * weight),
		};
		const rest = {
			value: wrong.value + correct.value - own.value,
			variance: wrong.variance + correct.variance + own.variance,
		};
		return new ScoreCurves([negatives, positives], [classes === 2 ? sizes[0]! : rest, own], waves);
	});
}

/** Returns the sums of both waves for the negatives and the positives, or none if the tally has no such section. */
function readWaves(tally: QualityTally, variance: number): Waves {
	const [negatives = [], positives = []] = tally
		.parts("waves", SCORE_WAVES.length, variance)
		.map(({ sums, noiseVariance }) =>
			SCORE_WAVES.map((terms, wave) => ({ terms, value: sums[wave]!, variance: noiseVariance })),
		);
	return [negatives, positives];
}

function averageRankings(
	all: readonly (Ranking | undefined)[],
	isNoised: boolean,
): Pick<ClassQuality, "auc" | "roc"> {
	// One rare class would swamp the mean with its noise. Without it, the interval allows it any AUC.
	const precise = all.map((area) => (area && area.noiseReach <= MAX_CLASS_NOISE ? area : undefined));
	const areas = 2 * precise.filter(Boolean).length > all.length ? precise : all;
	const mean = meanOverClasses(areas, isNoised);
	if (mean === undefined) return { auc: undefined, roc: undefined };
	const rocs = areas.flatMap((area) => (area ? [area.roc] : []));
	// Unlike noise, this error can have the same sign in every class.
	const unresolved = sumOf(areas.map((area) => area?.unresolved ?? 0)) / rocs.length;
	return {
		auc: withBias(mean, unresolved),
		roc: rising(ROC_RATES.map((_, i) => sumOf(rocs.map((roc) => roc[i]!)) / rocs.length)),
	};
}

function summedLoss(tally: QualityTally, variance: number): Estimated | undefined {
	const { sums, noiseVariance } = tally.parts("loss", 3, variance)[0]!;
	const [yes = 0, no = 0, between = 0] = sums;
	return mapped(
		estimated({ yes, no, between, noiseVariance }),
		(share) => (tally.shape.maxLogLoss ?? LOSS_BOUND) * share,
	);
}

/** @param shares of the classes. With noise, they may be negative and need not add up to 1 */
function baselinesOf(shares: readonly number[]): Pick<ClassQuality, "majorityAccuracy" | "baselineLoss"> {
	const sorted = shares.toSorted((a, b) => b - a);
	// The nearest distribution lowers all shares alike (Duchi et al. 2008). Scaling the positive ones would flatten it.
	const excess = Math.max(...sorted.map((_, i) => (sumOf(sorted.slice(0, i + 1)) - 1) / (i + 1)));
	const present = shares.filter((share) => share > excess).map((share) => share - excess);
	return {
		majorityAccuracy: Math.min(1, Math.max(sorted[0]!, 1 / shares.length)),
		baselineLoss: sumOf(present.map((share) => share * Math.abs(logOf(share)))),
	};
}
