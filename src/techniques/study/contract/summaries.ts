/** The results that describe a cohort: curves and Table 1. */
import type { GroupComparison, GroupContrast } from "./contrasts.ts";
import type { Counted } from "./counts.ts";
import type { Estimate, HypothesisTest } from "./estimates.ts";
import type { Remark } from "./finding.ts";

export interface TimedEstimate extends Estimate {
	readonly time: number;
}

export interface SurvivalPoint extends TimedEstimate {
	/** The number at risk just before `time`. Like the other counts, it is not weighted. */
	readonly atRisk: number;
	readonly events: number;
	readonly censored: number;
}

export interface Curve {
	/** A level of `by`, or `all`. */
	readonly group: string;
	readonly records: number;
	readonly events: number;
	readonly points: readonly SurvivalPoint[];
	/** One for each of the key `times`. It is null after the group's follow-up has ended. */
	readonly atTimes?: readonly TimedEstimate[];
}

export interface SurvivalCurve extends Curve {
	readonly median: Estimate;
}

export interface CurveAnalysis extends Counted {
	readonly time: string;
	readonly event: string;
	readonly by?: string;
	/** The width of the grid's intervals, in the unit of `time`. */
	readonly step: number;
	/**
	 * Present in an exact study without `revealTimes`. A point then counts the steps that end since the previous point, and
	 * `atRisk` is the number before them. All are rounded. A curve may end before its last records leave, and always has
	 * `atTimes`.
	 */
	readonly isGrouped?: true;
	/** Without it, the intervals of an exact study are on the log-log scale. */
	readonly intervalScale?: "log-log" | "log";
}

export interface KaplanMeier extends CurveAnalysis {
	readonly kind: "kaplan_meier";
	/** The level of the event column that counts as an event. */
	readonly eventLevel?: string;
	readonly curves: readonly SurvivalCurve[];
	/** The events of all groups together. Present if the gate hides those of each group, but not their total. */
	readonly totalEvents?: number;
	readonly logRank?: HypothesisTest;
	/** Present if the log-rank test is stratified, by these columns. The curves are not. */
	readonly strata?: readonly string[];
	/** Compares one minus the survival at each of `times`. Present with several groups, in an exact study. */
	readonly riskContrasts?: readonly GroupContrast[];
	/** Present with `restrictedMean`. A group whose follow-up ends earlier has null. */
	readonly restrictedMeans?: GroupComparison;
}

export interface CumulativeIncidence extends CurveAnalysis {
	readonly kind: "cumulative_incidence";
	readonly censoredLevel: string;
	/** One for each other level of the event column. Its curves count only its own events, and `test` is Gray's. */
	readonly causes: readonly {
		readonly cause: string;
		readonly curves: readonly Curve[];
		readonly test?: HypothesisTest;
	}[];
}

/** A numeric column within one group. All values are null if the group is hidden. */
export interface NumberSummary {
	readonly count: number | null;
	readonly missing: number | null;
	readonly mean: number | null;
	readonly standardDeviation: number | null;
	readonly lowerQuartile: number | null;
	readonly median: number | null;
	readonly upperQuartile: number | null;
	/** Present if `count` and `missing` are null because few values are missing, here or in one of the groups. */
	readonly hasFewMissing?: true;
	/** The mean and the standard deviation are then rounded to this many decimals, and the row's comparison is rounded too. */
	readonly decimals?: number;
	/** In a differentially private study, the mean's interval, which includes the noise. */
	readonly meanInterval?: readonly [number, number];
}

/** A categorical or yes-no column within one group. Proportions are of the values that are not missing. A null count is hidden. */
export interface LevelSummary {
	readonly count: number | null;
	readonly missing: number | null;
	/** As for a number. Those few values are counted with a level, and are in the proportions' denominator. */
	readonly hasFewMissing?: true;
	readonly levels: readonly {
		readonly level: string;
		readonly count: number | null;
		readonly proportion: number | null;
		/** This level and the few missing values together. Its own count and proportion are then null. */
		readonly withMissing?: { readonly count: number; readonly proportion: number };
		/** In a differentially private study, the proportion's interval, which includes the noise. */
		readonly interval?: readonly [number, number];
	}[];
}

/** The statistic of Wilcoxon's test is W of the first group, and that of Fisher's test is the table's probability. */
export interface TableTest extends HypothesisTest {
	/** Present if a rank test is of binned values. The test of the values themselves has a p-value in this range. */
	readonly pValueBounds?: readonly [lower: number, upper: number];
	/** Present with the bounds. That p-value lies here for about 99 % of the orders that the bins' values can have. */
	readonly likelyPValues?: readonly [lower: number, upper: number];
}

interface Summarized<Kind, Summary> {
	readonly column: string;
	readonly kind: Kind;
	readonly overall: Summary;
	/** In the order of the table's groups. */
	readonly groups: readonly Summary[];
	/** Present if values are hidden to protect a small cell. The row then has no comparison, except for Fisher's test of counts that are all shown. */
	readonly hasHidden?: true;
	/** The absolute standardized mean difference, averaged over all pairs of groups. */
	readonly standardizedDifference?: number;
	readonly test?: TableTest;
	/** Present for a number that the job lists under `skewed`. Its test is a rank test, and tables omit its mean. */
	readonly isSkewed?: true;
}

export type TableOneRow =
	| Summarized<"number" | "date", NumberSummary>
	| Summarized<"category", LevelSummary>
	| { readonly column: string; readonly kind: "withheld"; readonly reason: Remark };

export interface TableOne extends Counted {
	readonly kind: "table_one";
	readonly by?: string;
	/** Empty without `by`. Organizations that are joined have their peer ids in one name, with ` + ` between them. */
	readonly groups: readonly { readonly group: string; readonly records: number }[];
	readonly rows: readonly TableOneRow[];
}
