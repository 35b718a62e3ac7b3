/**
 * A model's performance as the tables, notes and figures of this folder take it. A `CountedPerformance` fits, and so does
 * the result of `model.validate`. Whoever passes one has already removed what its reader may not see.
 */
import type { Measures } from "../../../learning/performance/report.ts";
import type { Interval } from "../../../statistics/presentation/digits.ts";
import { roundedInterval, roundedValue } from "../../../statistics/presentation/digits.ts";
import { cellText } from "../presentation.ts";

export type Measure = keyof Measures;

export interface ShownEstimate {
	readonly value: number;
	/** The two ends of the 95% interval. */
	readonly interval: readonly number[];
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

export interface ShownThreshold {
	readonly threshold: number;
	readonly sensitivity?: ShownEstimate | undefined;
	readonly specificity?: ShownEstimate | undefined;
	readonly positivePredictiveValue?: ShownEstimate | undefined;
	readonly negativePredictiveValue?: ShownEstimate | undefined;
}

export interface ShownDecision {
	readonly threshold: number;
	readonly netBenefit: ShownEstimate;
	readonly treatAll: number;
}

interface Measured {
	readonly events?: ShownCount;
	readonly measures: ShownMeasures;
	readonly calibration?: readonly ShownPoint[] | undefined;
}

export interface ShownHorizon extends Measured {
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

/** The measures of discrimination and calibration, which fit in one line for each subgroup, site or class. */
const LEADING_MEASURES = ["concordance", "auc", "r2", "calibrationIntercept", "calibrationSlope"] as const;

export function getInterval({ interval }: Pick<ShownEstimate, "interval">): Interval {
	return [interval[0]!, interval[1]!];
}

/** Rounds an estimate to the digits that its interval supports. */
export function roundEstimate(estimate: Omit<ShownEstimate, "standardError">): {
	value: number;
	interval: Interval;
} {
	const interval = getInterval(estimate);
	return { value: roundedValue({ value: estimate.value, interval }), interval: roundedInterval(interval) };
}

/** Returns a text such as `0.81 (0.78 to 0.84)`. */
export function formatEstimate(estimate: ShownEstimate): string {
	return cellText(roundEstimate(estimate))!;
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
