/**
 * A model's performance as the tables, notes and figures of this folder take it. A `CountedPerformance` fits, and so does
 * the result of `model.validate`. Whoever passes one has already removed what its reader may not see.
 */

import type { Measures } from "#src/learning/performance/report.ts";
import { LEADING_MEASURES } from "#src/learning/performance/report.ts";
import {
	chooseDecimals,
	formatFixed,
	formatFixedInterval,
	type Interval,
} from "#src/statistics/presentation/digits.ts";

export type Measure = keyof Measures;

interface PrintedEstimate {
	readonly value: number;
	/** The two ends of the 95% interval. */
	readonly interval: readonly number[];
}

/** The spread between sites needs the standard error. */
interface ShownEstimate extends PrintedEstimate {
	readonly standardError: number;
}

export type ShownMeasures = { readonly [Name in Measure]?: ShownEstimate | undefined };

/** A text such as `<5` is printed as it is. A count that is null or absent is withheld. */
export type ShownCount = number | string | null | undefined;

export interface ShownPoint {
	readonly records?: ShownCount;
	readonly predicted: number;
	readonly observed?: ShownEstimate | undefined;
}

interface ShownThreshold {
	readonly threshold: number;
	readonly sensitivity?: PrintedEstimate | undefined;
	readonly specificity?: PrintedEstimate | undefined;
	readonly positivePredictiveValue?: PrintedEstimate | undefined;
	readonly negativePredictiveValue?: PrintedEstimate | undefined;
}

interface ShownDecision {
	readonly threshold: number;
	readonly netBenefit: PrintedEstimate;
	readonly treatAll: number;
}

interface Measured {
	readonly events?: ShownCount;
	readonly measures: ShownMeasures;
	readonly calibration?: readonly ShownPoint[] | undefined;
}

interface ShownHorizon extends Measured {
	readonly time: number;
}

/** A subgroup or a site. */
export interface ShownPart {
	readonly name: string;
	readonly records?: ShownCount;
	readonly events?: ShownCount;
	readonly measures?: ShownMeasures | undefined;
	readonly horizons?: readonly ShownHorizon[] | undefined;
	/** Why it has no figures, or only some, as a phrase such as `it has fewer than 5 events`. */
	readonly withheld?: string | undefined;
}

export interface ShownPerformance extends Measured {
	readonly records?: ShownCount;
	readonly thresholds?: readonly ShownThreshold[] | undefined;
	readonly decisionCurve?: readonly ShownDecision[] | undefined;
	readonly classes?: readonly (Measured & { readonly name?: string })[] | undefined;
	readonly horizons?: readonly ShownHorizon[] | undefined;
	readonly groups?: readonly ShownPart[] | undefined;
	/** Their spread is computed from these rows. */
	readonly sites?: readonly ShownPart[] | undefined;
	/** The net benefit of a model that this one is compared with. */
	readonly comparison?:
		| {
				readonly decisionCurve?:
					| readonly { readonly threshold: number; readonly other: number }[]
					| undefined;
		  }
		| undefined;
	/** False-positive and true-positive rates, from (0, 0) to (1, 1). By default, the thresholds give the curve. */
	readonly roc?: readonly (readonly [number, number])[] | undefined;
	/** Further sentences for below the tables, such as what was withheld. */
	readonly notes?: readonly string[] | undefined;
	/** Whether the figures come from noised sums, and their intervals include the noise. */
	readonly isNoised?: boolean | undefined;
	/** Such as `, errors capped at 64`, if the measures are those of capped records. */
	readonly capText?: string | undefined;
	/** What counts equally, if the rows name their person. */
	readonly weights?: "persons" | "rows" | undefined;
}

/** A noised result of persons has not counted any rows. Its `records` and `events` are sums of their weights. */
export function countsOnlyPersons({
	isNoised,
	weights,
}: Pick<ShownPerformance, "isNoised" | "weights">): boolean {
	return isNoised === true && weights === "persons";
}

export const MEASURE_LABELS: Readonly<Record<Measure, string>> = {
	concordance: "concordance",
	auc: "AUC",
	r2: "R squared",
	calibrationIntercept: "calibration intercept",
	calibrationSlope: "calibration slope",
	meanPredicted: "mean predicted",
	meanObserved: "mean observed",
	brier: "Brier score",
	logLoss: "log loss",
	accuracy: "accuracy",
	meanAbsoluteError: "mean absolute error",
	rootMeanSquaredError: "root mean squared error",
};

export function getInterval({ interval }: PrintedEstimate): Interval {
	return [interval[0]!, interval[1]!];
}

/** Returns the decimals that the estimates of one measure share. */
export function chooseColumnDecimals(estimates: readonly (PrintedEstimate | undefined)[]): number {
	return chooseDecimals(estimates.filter((one) => one !== undefined).map(getInterval));
}

/** Returns the texts of the value and of the interval, such as `0.70` and `0.64 to 0.76`. */
export function formatEstimateParts(
	estimate: PrintedEstimate,
	decimals = chooseColumnDecimals([estimate]),
): [value: string, interval: string] {
	return [formatFixed(estimate.value, decimals), formatFixedInterval(getInterval(estimate), decimals)];
}

/** Returns a text such as `0.70 (0.64 to 0.76)`. */
export function formatEstimate(estimate: PrintedEstimate, decimals?: number): string {
	const [value, interval] = formatEstimateParts(estimate, decimals);
	return `${value} (${interval})`;
}

/** Formats the estimates of one measure with the same decimals. A missing one is null. */
export function formatColumn(estimates: readonly (PrintedEstimate | undefined)[]): (string | null)[] {
	const decimals = chooseColumnDecimals(estimates);
	return estimates.map((one) => (one === undefined ? null : formatEstimate(one, decimals)));
}

/** Returns the parts with their figures at one horizon. */
export function selectHorizon(parts: readonly ShownPart[], time: number): ShownPart[] {
	return parts.map(({ name, records, withheld, horizons = [] }) => {
		const { events, measures } = horizons.find((one) => one.time === time) ?? {};
		return { name, records, events, measures, withheld };
	});
}

/** Returns the classes, of which those without a name are numbered. */
export function nameClasses({ classes = [] }: ShownPerformance) {
	return classes.map((one, at) => ({ ...one, name: one.name ?? `class ${at + 1}` }));
}

export function listLeadingMeasures(parts: readonly ShownPart[]): (typeof LEADING_MEASURES)[number][] {
	return LEADING_MEASURES.filter((name) => parts.some(({ measures }) => measures?.[name] !== undefined));
}
