/** Derives a classifier's quality from an exact or noisy tally. The intervals cover noise and sampling error. */

import { logOf, sum } from "../arithmetic.ts";
import { rankedClasses } from "../ranking.ts";
import { type Estimated, estimated, mapped, meanOverClasses, withBias } from "../shares.ts";
import { SCORE_KNOTS } from "./knots.ts";
import { LOSS_BOUND, negativeWeight, type QualityTally } from "./qualityTally.ts";
import { type CalibrationPoint, ROC_RATES, rising, ScoreCurves } from "./scoreCurves.ts";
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
}

/** The half width of the noise above which a class's AUC is as good as unknown. */
const MAX_CLASS_NOISE = 0.35;

/** Returns the wrong and the correct predictions. @param noiseVariance as for {@link QualityTally.parts} */
export function outcomesOf(tally: QualityTally, noiseVariance: number): [wrong: Noisy, correct: Noisy] {
	const parts = tally.parts("outcomes", 2, noiseVariance);
	const variance = parts.length * parts[0]!.noiseVariance;
	const total = (side: number) => ({ value: sum(parts.map(({ sums }) => sums[side]!)), variance });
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
		.map(({ sums, noiseVariance }) => ({ value: sum(sums), variance: sums.length * noiseVariance }));
	const curves = curvesOf(tally, noiseVariance, sizes, outcomes);
	const confidence = tally.parts("confidence", SCORE_KNOTS.length, noiseVariance) as [NoisySums, NoisySums];
	const stated = isBinary ? curves[0]! : new ScoreCurves(confidence, outcomes);
	const observedRate = isBinary ? stated.rate() : accuracy;
	const shares = sizes.map(({ value }) => value / (wrong.value + correct.value));

	return {
		accuracy,
		logLoss: isBinary && noiseVariance > 0 ? stated.logLoss() : summedLoss(tally, noiseVariance),
		...rankingOf(curves, noiseVariance > 0),
		meanPredicted: stated.meanScore(),
		observedRate,
		calibration: stated.calibration(),
		...baselinesOf(isBinary && observedRate ? [1 - observedRate.value, observedRate.value] : shares),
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
		return new ScoreCurves([negatives, positives], [classes === 2 ? sizes[0]! : rest, own]);
	});
}

function rankingOf(curves: readonly ScoreCurves[], isNoised: boolean): Pick<ClassQuality, "auc" | "roc"> {
	const all = curves.map((one) => (one.isRanked ? one.area() : undefined));
	// One rare class would swamp the mean with its noise. Without it, the interval allows it any AUC.
	const precise = all.map((area) => (area && area.noiseReach <= MAX_CLASS_NOISE ? area : undefined));
	const areas = 2 * precise.filter(Boolean).length > curves.length ? precise : all;
	const mean = meanOverClasses(areas, isNoised);
	if (mean === undefined) return { auc: undefined, roc: undefined };
	const rocs = curves.filter((_, i) => areas[i] !== undefined).map((one) => one.roc());
	// Unlike noise, this error can have the same sign in every class.
	const unresolved = sum(areas.map((area) => area?.unresolved ?? 0)) / rocs.length;
	return {
		auc: withBias(mean, unresolved),
		roc: rising(ROC_RATES.map((_, i) => sum(rocs.map((roc) => roc[i]!)) / rocs.length)),
	};
}

function summedLoss(tally: QualityTally, variance: number): Estimated | undefined {
	const { sums, noiseVariance } = tally.parts("loss", 3, variance)[0]!;
	const [yes = 0, no = 0, between = 0] = sums;
	return mapped(estimated({ yes, no, between, noiseVariance }), (share) => LOSS_BOUND * share);
}

/** @param shares of the classes. With noise, they may be negative and need not add up to 1 */
function baselinesOf(shares: readonly number[]): Pick<ClassQuality, "majorityAccuracy" | "baselineLoss"> {
	const sorted = shares.toSorted((a, b) => b - a);
	// The nearest distribution lowers all shares alike (Duchi et al. 2008). Scaling the positive ones would flatten it.
	const excess = Math.max(...sorted.map((_, i) => (sum(sorted.slice(0, i + 1)) - 1) / (i + 1)));
	const present = shares.filter((share) => share > excess).map((share) => share - excess);
	return {
		majorityAccuracy: Math.min(1, Math.max(sorted[0]!, 1 / shares.length)),
		baselineLoss: sum(present.map((share) => share * Math.abs(logOf(share)))),
	};
}
