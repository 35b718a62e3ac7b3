/** Derives metrics, fairness gaps and distances, with confidence intervals, from an exact or noisy tally. */
import type { Distance } from "./distance.ts";
import { binnedAuc } from "./ranking.ts";
import {
	complement,
	type Estimated,
	estimated,
	gap,
	mapped,
	meanOverClasses,
	pooled,
	type Share,
	withinUnit,
	Z_95,
} from "./shares.ts";
import type { Tally } from "./tally.ts";

/** A metric is absent where it is undefined, such as for another task or for the AUC of a single class. */
export interface Measures<Figure = number> {
	readonly accuracy?: Figure | undefined;
	/** The area under the ROC curve. With more than two classes, the mean one-vs-rest area. */
	readonly auc?: Figure | undefined;
	/**
	 * The F1 score of class 1, or with more than two classes the mean over those that occur or are predicted.
	 */
	readonly f1?: Figure | undefined;
	/**
	 * The expected calibration error over equal bins, for class 1 or, with more than two classes, for the most
	 * probable class.
	 */
	readonly calibrationError?: Figure | undefined;
	readonly meanAbsoluteError?: Figure | undefined;
	readonly rootMeanSquaredError?: Figure | undefined;
	/** The share of the labels' variance that the model explains. */
	readonly r2?: Figure | undefined;
}

/**
 * The metrics compared across groups or participants. The three rates apply to groups in binary
 * classification.
 */
const COMPARED = [
	"accuracy",
	"positiveRate",
	"truePositiveRate",
	"falsePositiveRate",
	"meanAbsoluteError",
] as const;
type Compared<Figure> = { readonly [Name in (typeof COMPARED)[number]]?: Figure | undefined };

interface Comparison {
	readonly each: {
		readonly name: string;
		readonly records: number;
		readonly measures: Compared<Estimated>;
	}[];
	/** The maximum minus the minimum, among the groups that have the measure. */
	readonly gaps: Compared<Estimated>;
}

/** A metric is absent if it has no records, or too few relative to the noise. */
export interface TestMetrics {
	readonly records: number;
	readonly measures: Measures<Estimated>;
	readonly groups?: Comparison | undefined;
	readonly sites?: Comparison | undefined;
	readonly distance?: Partial<Distance<Estimated | undefined>> | undefined;
}

/**
 * Derives the metrics from a tally.
 * @param noiseVariance the variance of each sum, in records squared
 * @param names one for each group and participant in the tally
 */
export function testMetricsOf(
	tally: Tally,
	noiseVariance: number,
	names: Record<"groups" | "sites", readonly string[]>,
): TestMetrics {
	const { classes, hasReference } = tally.shape;
	const [apart, differing, lost] = tally.shares("distance", noiseVariance).map((share) => estimated(share));
	const distance = {
		outputDistance: mapped(apart, (share) => share * tally.width),
		disagreement: differing,
		accuracyLost: mapped(lost, (share) => 2 * share - 1),
	};
	return {
		records: recordsIn(tally.shares("outcomes", noiseVariance)),
		measures: classes === 0 ? errorsOf(tally, noiseVariance) : classMeasuresOf(tally, noiseVariance),
		groups: comparison(tally, tally.shares("groups", noiseVariance), names.groups),
		sites: comparison(tally, tally.shares("sites", noiseVariance), names.sites),
		distance: hasReference ? distance : undefined,
	};
}

export function classMeasuresOf(tally: Tally, noiseVariance: number): Measures<Estimated> {
	const outcomes = tally.shares("outcomes", noiseVariance);
	const all = outcomes.reduce(pooled);
	const accuracy = estimated(all);
	if (accuracy === undefined) return {};
	const [, positives] = outcomes;
	const overlaps = positives ? [{ ...all, yes: positives.yes }] : tally.shares("overlaps", noiseVariance);
	// F1 is an increasing function of the Jaccard index, which is a proportion of records.
	const f1 = overlaps.map((share) => mapped(estimated(share), (index) => (2 * index) / (1 + index)));
	return {
		accuracy,
		auc: binnedAuc(tally.histograms(noiseVariance)),
		f1: meanOverClasses(f1, noiseVariance > 0),
		calibrationError: calibrationError(tally.shares("calibration", noiseVariance), all.yes + all.no),
	};
}

/**
 * The estimate is a sum of absolute values, so random error biases it upward. The true value is lower by at
 * most the sum of the bins' absolute errors, which are half-normal, and higher by at most a sum of their
 * signed errors.
 */
function calibrationError(bins: readonly Share[], records: number): Estimated {
	let [seen, denoised, deviations, variance] = [0, 0, 0, 0];
	for (const { yes, no, between, noiseVariance } of bins) {
		// With d = probability - outcome, yes - no is the sum of d, and yes + no - 4 between is the sum of d^2.
		const ofBin = Math.max(0, yes + no - 4 * between) + 2 * noiseVariance;
		seen += Math.abs(yes - no);
		denoised += Math.sqrt(Math.max(0, (yes - no) ** 2 - 2 * noiseVariance));
		deviations += Math.sqrt(ofBin);
		variance += ofBin;
	}
	const byChance = Math.sqrt(2 / Math.PI) * deviations + Z_95 * Math.sqrt((1 - 2 / Math.PI) * variance);
	return withinUnit(
		denoised / records,
		(seen - byChance) / records,
		(seen + Z_95 * Math.sqrt(variance)) / records,
	);
}

function errorsOf(tally: Tally, noiseVariance: number): Measures<Estimated> {
	const [absolute] = tally.shares("outcomes", noiseVariance) as [Share];
	const [squares, labels] = tally.shares("moments", noiseVariance) as [Share, Share];
	const squared = estimated(squares);
	return {
		meanAbsoluteError: mapped(estimated(absolute), (share) => share * tally.width),
		rootMeanSquaredError: mapped(squared, (share) => Math.sqrt(share) * tally.width),
		r2: squared && explained(squared, labels),
	};
}

/** A variance below this is the rounding error of constant labels. */
const NO_VARIANCE = 1e-12;

/**
 * Estimates R^2 from the interval endpoints of the error and the variance. The sampling error of the variance
 * assumes normally distributed labels.
 */
function explained({ value, interval: [low, high] }: Estimated, labels: Share): Estimated | undefined {
	const mean = estimated(labels)?.value;
	if (mean === undefined) return undefined;
	const records = labels.yes + labels.no;
	const variance = mean * (1 - mean) - labels.between / records;
	const reach =
		(Z_95 * Math.sqrt(2 * records * variance ** 2 + 2 * labels.noiseVariance)) / records +
		(labels.rounding ?? 0);
	if (variance - reach < NO_VARIANCE) return undefined;
	return {
		value: 1 - value / variance,
		interval: [1 - high / (variance - reach), 1 - low / (variance + reach)],
	};
}

/** @param shares one per name, or two per name if split by label */
function comparison(
	tally: Tally,
	shares: readonly Share[],
	names: readonly string[],
): Comparison | undefined {
	if (names.length === 0) return undefined;
	const size = shares.length / names.length;
	const parts = names.map((name, place) => {
		const outcomes = shares.slice(place * size, (place + 1) * size);
		return { name, records: recordsIn(outcomes), rates: ratesOf(tally.shape.classes, outcomes) };
	});
	const measured = COMPARED.filter((measure) => measure in parts[0]!.rates);
	const byMeasure = (figure: (measure: keyof Compared<Share>) => Estimated | undefined) =>
		Object.fromEntries(measured.map((one) => [one, mapped(figure(one), (share) => share * tally.width)]));
	return {
		each: parts.map(({ rates, ...part }) => ({
			...part,
			measures: byMeasure((one) => estimated(rates[one]!)),
		})),
		gaps: byMeasure((one) => gap(parts.map(({ rates }) => rates[one]!))),
	};
}

function ratesOf(classes: number, outcomes: readonly Share[]): Compared<Share> {
	const all = outcomes.reduce(pooled);
	if (outcomes.length === 1) return classes === 0 ? { meanAbsoluteError: all } : { accuracy: all };
	const [negatives, positives] = outcomes as [Share, Share];
	return {
		accuracy: all,
		positiveRate: pooled(complement(negatives), positives),
		truePositiveRate: positives,
		falsePositiveRate: complement(negatives),
	};
}

function recordsIn(outcomes: readonly Share[]): number {
	const { yes, no } = outcomes.reduce(pooled);
	return Math.max(0, Math.round(yes + no));
}
