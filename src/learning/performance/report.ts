/** The result of an evaluation. A figure that the rows do not determine is absent. */

export interface Estimate {
	readonly value: number;
	/** The 95% confidence interval. */
	readonly interval: [low: number, high: number];
	readonly standardError: number;
}

/** In the order in which they are shown: discrimination, calibration, and then overall error. */
export const MEASURES = [
	"concordance",
	"auc",
	"r2",
	"calibrationIntercept",
	"calibrationSlope",
	"meanPredicted",
	"meanObserved",
	"brier",
	"logLoss",
	"accuracy",
	"meanAbsoluteError",
	"rootMeanSquaredError",
] as const;

/** The measures of discrimination and calibration, which each subgroup, site or class shows in one line. */
export const LEADING_MEASURES = [
	"concordance",
	"auc",
	"r2",
	"calibrationIntercept",
	"calibrationSlope",
] as const;

export type Measures = { [Name in (typeof MEASURES)[number]]?: Estimate | undefined };

/** A group of rows with similar predictions. */
export interface CalibrationPoint {
	/** The sum of the rows' weights. */
	readonly records: number;
	readonly predicted: number;
	readonly observed?: Estimate | undefined;
}

/** What follows from calling every row positive whose probability is at least the threshold. */
export interface ThresholdRow {
	readonly threshold: number;
	readonly positiveRate?: Estimate | undefined;
	readonly sensitivity?: Estimate | undefined;
	readonly specificity?: Estimate | undefined;
	readonly positivePredictiveValue?: Estimate | undefined;
	readonly negativePredictiveValue?: Estimate | undefined;
}

export interface DecisionPoint {
	readonly threshold: number;
	readonly netBenefit: Estimate;
	/** The net benefit of treating everyone. That of treating nobody is 0. */
	readonly treatAll: number;
}

/** One class against all others. */
export interface ClassPerformance {
	/** The rows of this class. */
	readonly events: number;
	readonly measures: Measures;
	readonly calibration: CalibrationPoint[];
	readonly thresholds: ThresholdRow[];
}

export interface HorizonPerformance {
	readonly time: number;
	/** The rows with an event up to this time. */
	readonly events: number;
	/** The rows that are known to have had no event up to this time. Without any, there are no measures. */
	readonly eventFree: number;
	readonly measures: Measures;
	readonly calibration: CalibrationPoint[];
}

/** In the outcome's unit. `ValueQuality` defines the first two. */
export interface Caps {
	readonly errorCap: number;
	readonly gainCap: number;
	/** The typical label, over which gains are measured. */
	readonly centre: number;
	/** The cap on each error in the calibration slope and curve. */
	readonly calibrationCap: number;
}

export interface Performance {
	/** The rows of the second of two classes, or those with an event. */
	readonly events?: number;
	readonly measures: Measures;
	readonly calibration?: CalibrationPoint[];
	readonly thresholds?: ThresholdRow[];
	readonly decisionCurve?: DecisionPoint[];
	/** Present for more than two classes, in their order. */
	readonly classes?: ClassPerformance[];
	readonly horizons?: HorizonPerformance[];
	/** Present for a regression with noise, whose measures are those of capped records. */
	readonly caps?: Caps;
}

export interface CountedPerformance extends Performance {
	readonly records: number;
	/** The number of independent units. */
	readonly units: number;
}

/** The measures by which two models are compared, in the order in which they are shown. */
export const COMPARED_MEASURES = [
	"concordance",
	"auc",
	"r2",
	"brier",
	"logLoss",
	"meanAbsoluteError",
	"rootMeanSquaredError",
] as const;

/** One measure of two models on the same rows. */
export interface Compared {
	readonly model: number;
	readonly other: number;
	/** Positive if the model is the better one, also for a loss. Absent if there are too few rows for an interval. */
	readonly gain?: Estimate | undefined;
}

export type ComparedMeasures = { [Name in (typeof COMPARED_MEASURES)[number]]?: Compared | undefined };

export interface PairedPerformance {
	readonly measures: ComparedMeasures;
	readonly horizons?: { readonly time: number; readonly measures: ComparedMeasures }[];
}
