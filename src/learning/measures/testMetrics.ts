/** Derives metrics, fairness gaps and distances, with confidence intervals, from an exact or noisy tally. */
import {
	type ComparedMeasures,
	type JudgedMeasures,
	judged,
	type Compared as SideBySide,
} from "./comparison.ts";
import type { Distance } from "./distance.ts";
import { MAX_LOG_LOSS } from "./predictions.ts";
import { binnedAuc } from "./ranking.ts";
import {
	complement,
	type Estimated,
	estimated,
	gap,
	gapAmong,
	mapped,
	meanOverClasses,
	pooled,
	type Share,
	standsOut,
	withinUnit,
	Z_95,
} from "./shares.ts";
import type { Tally } from "./tally.ts";

/** A metric is absent where it is undefined, such as for another task or for the AUC of a single class. */
export interface Measures<Figure = number> {
	readonly accuracy?: Figure | undefined;
	/** The area under the ROC curve. With more than two classes, it is the mean of the one-vs-rest areas. */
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
	/** For a survival model, Harrell's concordance index. */
	readonly concordance?: Figure | undefined;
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
/** What a full tally adds to them. The log loss replaces the AUC where there are too many classes. */
type Skill = { readonly [Name in "auc" | "logLoss" | "r2" | "concordance"]?: Estimated | undefined };

interface Comparison {
	readonly each: {
		readonly name: string;
		readonly records: number;
		readonly measures: Compared<Estimated> & Skill;
	}[];
	/** The maximum minus the minimum, among the groups that have the measure. */
	readonly gaps: Compared<Estimated> & Skill;
}

/** A metric is absent if it has no records, or too few relative to the noise. */
export interface TestMetrics {
	readonly records: number;
	readonly measures: Measures<Estimated>;
	readonly groups?: Comparison | undefined;
	readonly sites?: Comparison | undefined;
	readonly distance?: Partial<Distance<Estimated | undefined>> | undefined;
	/** Present if a full tally has a reference. */
	readonly comparison?: JudgedMeasures | undefined;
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
	const { classes, hasReference, isFull } = tally.shape;
	const [apart, differing, lost] = tally.shares("distance", noiseVariance).map((share) => estimated(share));
	const distance = {
		outputDistance: mapped(apart, (share) => share * tally.width),
		disagreement: differing,
		accuracyLost: mapped(lost, (share) => 2 * share - 1),
	};
	return {
		records: recordsIn(tally.shares("outcomes", noiseVariance)),
		measures: classes === 0 ? errorsOf(tally, noiseVariance) : classMeasuresOf(tally, noiseVariance),
		groups: comparison(tally, noiseVariance, "groups", names.groups),
		sites: comparison(tally, noiseVariance, "sites", names.sites),
		distance: hasReference ? distance : undefined,
		...(hasReference && isFull && { comparison: judged(sideBySide(tally, noiseVariance), WORDING) }),
	};
}

const WORDING = { rival: "the other model", counted: "records" };

/** The losses are paired. Histograms are not, so the gain in AUC takes in both intervals, whatever their correlation. */
function sideBySide(tally: Tally, noiseVariance: number): ComparedMeasures {
	const [own, other, paired] = tally.shares("losses", noiseVariance).map((share) => estimated(share));
	if (own === undefined || other === undefined || paired === undefined) return {};
	const saved = mapped(paired, (share) => 2 * share - 1)!;
	if (tally.shape.classes === 0) {
		const spread = varianceOf(tally.shares("moments", noiseVariance)[1]!);
		return { r2: spread && explainedByBoth(own, other, saved, spread) };
	}

	const [first, second] = (["model", "reference"] as const).map((one) =>
		binnedAuc(tally.histograms(noiseVariance, one)),
	);
	const auc: SideBySide | undefined = first &&
		second && {
			model: first.value,
			other: second.value,
			gain: {
				value: first.value - second.value,
				interval: [first.interval[0] - second.interval[1], first.interval[1] - second.interval[0]],
			},
		};
	const inNats = (share: number) => share * MAX_LOG_LOSS;
	return {
		auc,
		logLoss: { model: inNats(own.value), other: inNats(other.value), gain: mapped(saved, inNats) },
	};
}

/** @param saved the mean squared error that the model saves over the other */
function explainedByBoth(
	own: Estimated,
	other: Estimated,
	saved: Estimated,
	{ variance, reach }: Variance,
): SideBySide {
	const [low, high] = saved.interval;
	const interval: Estimated["interval"] = [
		low / (variance + Math.sign(low) * reach),
		high / (variance - Math.sign(high) * reach),
	];
	return {
		model: 1 - own.value / variance,
		other: 1 - other.value / variance,
		gain: { value: saved.value / variance, interval },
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
		rootMeanSquaredError: mapped(
			squared && allowForTail(squared, squares),
			(share) => Math.sqrt(share) * tally.width,
		),
		r2: squared && explained(squared, labels),
	};
}

/** The kurtosis of a normal error. */
const NORMAL_KURTOSIS = 3;

/**
 * Raises the upper end of an exact mean squared error if the errors have a heavy tail. A test set then usually lacks the
 * largest errors, and its standard error is too low by about the root of its kurtosis over the normal one.
 */
function allowForTail(meanSquare: Estimated, { yes, no, between, noiseVariance }: Share): Estimated {
	if (noiseVariance > 0 || yes === 0) return meanSquare;

	const {
		value,
		interval: [low, high],
	} = meanSquare;
	const records = yes + no;
	const kurtosis = (records * (yes - between)) / yes ** 2;
	const reach = (Z_95 * kurtosis) / Math.sqrt(NORMAL_KURTOSIS * records);
	const excess = Math.max(0, 1 - NORMAL_KURTOSIS / kurtosis);
	return withinUnit(value, low, Math.max(high, value * (1 + excess * reach)));
}

/** A variance below this is the rounding error of constant labels. */
const NO_VARIANCE = 1e-12;

interface Variance {
	readonly variance: number;
	/** Half the width of its interval, which ends above 0. */
	readonly reach: number;
}

/** Its sampling error assumes normally distributed labels. */
function varianceOf(labels: Share): Variance | undefined {
	const mean = estimated(labels)?.value;
	if (mean === undefined) return undefined;
	const records = labels.yes + labels.no;
	const variance = mean * (1 - mean) - labels.between / records;
	const reach =
		(Z_95 * Math.sqrt(2 * records * variance ** 2 + 2 * labels.noiseVariance)) / records +
		(labels.rounding ?? 0);
	// A variance that only just clears its noise has usually done so by luck, and R² would then be far off.
	const isClear = standsOut(records * variance, 2 * labels.noiseVariance);
	return variance - reach < NO_VARIANCE || !isClear ? undefined : { variance, reach };
}

/** Estimates R^2 from the interval endpoints of the error and the variance. */
function explained({ value, interval: [low, high] }: Estimated, labels: Share): Estimated | undefined {
	const spread = varianceOf(labels);
	if (spread === undefined) return undefined;
	const { variance, reach } = spread;
	return {
		value: 1 - value / variance,
		interval: [1 - high / (variance - reach), 1 - low / (variance + reach)],
	};
}

function comparison(
	tally: Tally,
	noiseVariance: number,
	kind: "groups" | "sites",
	names: readonly string[],
): Comparison | undefined {
	if (names.length === 0) return undefined;
	// One share for each name, or two if they are split by label.
	const shares = tally.shares(kind, noiseVariance);
	const size = shares.length / names.length;
	const parts = names.map((name, place) => {
		const outcomes = shares.slice(place * size, (place + 1) * size);
		return { name, records: recordsIn(outcomes), rates: ratesOf(tally.shape.classes, outcomes) };
	});
	const measured = COMPARED.filter((measure) => measure in parts[0]!.rates);
	const byMeasure = (figure: (measure: keyof Compared<Share>) => Estimated | undefined) =>
		Object.fromEntries(measured.map((one) => [one, mapped(figure(one), (share) => share * tally.width)]));

	const [skill, skills] = tally.shape.isFull ? skillsOf(tally, noiseVariance, kind, names.length) : [];
	return {
		each: parts.map(({ rates, ...part }, place) => ({
			...part,
			measures: { ...byMeasure((one) => estimated(rates[one]!)), ...(skill && { [skill]: skills![place] }) },
		})),
		gaps: {
			...byMeasure((one) => gap(parts.map(({ rates }) => rates[one]!))),
			...(skill && { [skill]: skillGap(skill, skills!) }),
		},
	};
}

/** Returns the measure that a full tally has for groups or sites, and each one's value. */
function skillsOf(
	tally: Tally,
	noiseVariance: number,
	kind: "groups" | "sites",
	count: number,
): [keyof Skill, (Estimated | undefined)[]] {
	const losses = tally.shares(kind === "groups" ? "groupLosses" : "siteLosses", noiseVariance);
	const places = [...Array(count).keys()];
	if (losses.length === 0)
		return ["auc", places.map((at) => binnedAuc(tally.histograms(noiseVariance, kind, at)))];
	if (tally.shape.classes > 0)
		return ["logLoss", losses.map((share) => mapped(estimated(share), (loss) => loss * MAX_LOG_LOSS))];
	const r2Of = (at: number) => {
		const squared = estimated(losses[2 * at]!);
		return squared && explained(squared, losses[2 * at + 1]!);
	};
	return ["r2", places.map(r2Of)];
}

function skillGap(skill: keyof Skill, values: readonly (Estimated | undefined)[]): Estimated | undefined {
	const found = gapAmong(values);
	return found && skill === "auc" ? withinUnit(found.value, ...found.interval) : found;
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
