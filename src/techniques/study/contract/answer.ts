/** A study's answer, as `job.show` returns it. Intervals are at 95 %, and values are on the columns' own scale. */
import type { AnswerWarning } from "../../../jobs/results/answerWarnings.ts";
import type { Estimate, HypothesisTest } from "./estimates.ts";
import type { ModelTerms, ProportionalHazards } from "./modelTerms.ts";

export type { Estimate, HypothesisTest };

export interface StudyAnswer {
	/** In the order of the job file. */
	readonly analyses: readonly AnalysisAnswer[];
	/** The number of organizations in every sum. */
	readonly organizations: number;
	/** The number of secure aggregation rounds. */
	readonly rounds: number;
	/** The warnings and refusals of all analyses. Absent if there are none. */
	readonly warnings?: readonly AnswerWarning[];
}

export type AnalysisResult =
	| TableOne
	| GlmFit
	| CoxFit
	| KaplanMeier
	| CumulativeIncidence
	| Propensity
	| MetaAnalysis
	| Validation;
export type AnalysisAnswer = (AnalysisResult | Refusal) & { readonly name?: string };

/** An analysis that a disclosure guard stopped, or that has no finite estimate. */
export interface Refusal {
	readonly kind: AnalysisResult["kind"];
	readonly refused: { readonly code: string; readonly reason: string };
}

interface Counted {
	/** The number of rows used. Like every count, it is noisy in a differentially private study. */
	readonly records: number;
	/** The number of rows dropped for missing values. */
	readonly dropped: number;
	readonly persons?: number;
	/** The number of organizations with a complete record. Like `flow`, it is only in a revised exact study. */
	readonly contributors?: number;
	readonly flow?: CohortFlow;
	readonly warnings: readonly AnswerWarning[];
}

/** How the study's cohort becomes the records of an analysis. A count below the smallest cell is joined with others. */
export interface CohortFlow {
	/** The size of the study's cohort. It is null if it would give away a hidden count. */
	readonly records: number | null;
	/**
	 * Each covers the next few `steps`, which are the conditions of `where` and then `onePerPerson`. A count is null if
	 * all steps together exclude fewer units than the smallest cell.
	 */
	readonly exclusions: readonly { readonly steps: number; readonly records: number | null }[];
	/** The number of records after the exclusions. */
	readonly selected: number;
	/** The selected records that were not used, each under its first reason, in the order of the reasons. */
	readonly dropped: readonly { readonly reasons: readonly DropReason[]; readonly records: number }[];
}

export interface DropReason {
	readonly cause:
		| "excluded_site"
		| "missing"
		| "unlisted"
		| "not_a_level"
		| "not_finite"
		| "negative"
		| "bad_start"
		| "after_horizon"
		| "no_weight"
		| "other";
	/** A column, or a term as R prints it. The causes `excluded_site` and `other` have none. */
	readonly subject?: string;
}

export interface Coefficient extends Estimate {
	/** As R names it, such as `(Intercept)`, `stageII` or `age:armB`. */
	readonly term: string;
	readonly standardError: number | null;
	/** The estimate divided by its standard error. */
	readonly statistic: number | null;
	readonly pValue: number | null;
	/** The exponential of the estimate and its interval, if the fit has a `ratio`. */
	readonly ratio?: Estimate;
	/** Why the coefficient has no interval. */
	readonly withheld?: string;
	/** Why the coefficient may estimate something else than in an exact study. */
	readonly caution?: string;
	/** After imputation: those of its interval, and the share of its variance that is due to missing values. */
	readonly degreesOfFreedom?: number;
	readonly missingInformation?: number;
}

export interface Imputation {
	readonly copies: number;
	readonly sweeps: number;
	/** Whether the sweeps settled before their limit. Absent before revision 3, which made five and did not check. */
	readonly hasSettled?: boolean;
	/** Whether each organization has its own intercept in the imputation models, as it has in the analysis. */
	readonly adjustsForSites?: boolean;
	/** The imputed columns, each with its number of missing values. */
	readonly columns: readonly { readonly column: string; readonly missing: number }[];
}

export interface Fit extends Counted, ModelTerms {
	readonly formula: string;
	/** The intercept first, then in the formula's order, with interactions after main effects. */
	readonly coefficients: readonly Coefficient[];
	/** In the order of the coefficients. It includes the privacy noise. */
	readonly covariance: readonly (readonly (number | null)[])[];
	readonly errors: "model" | "robust" | "clustered";
	/** Present if intervals and p-values use Student's t instead of the normal distribution. */
	readonly degreesOfFreedom?: number;
	readonly ratio?: "odds" | "rate" | "hazard";
	/** The reference level of each factor. */
	readonly references: readonly { readonly column: string; readonly level: string }[];
	readonly logLikelihood?: number;
	/** Present if the fit pools several imputed copies. */
	readonly imputation?: Imputation;
}

export interface GlmFit extends Fit {
	readonly kind: "glm";
	readonly family: "gaussian" | "binomial" | "poisson";
	/** The level of a two-level outcome that counts as 1. */
	readonly eventLevel?: string;
	readonly dispersion?: number;
	readonly deviance?: number;
	readonly nullDeviance?: number;
	readonly aic?: number;
	readonly randomIntercepts?: RandomIntercepts;
	/** With `strata(site())`, the number of organizations that have an intercept of their own. None is among the coefficients. */
	readonly siteStrata?: number;
}

export interface RandomIntercepts {
	readonly cluster: "site" | "person";
	/** The number of those that have a complete record. */
	readonly clusters: number;
	/** Restricted or plain maximum likelihood. It also defines the fit's `logLikelihood` and `aic`. */
	readonly method: "reml" | "ml";
	/** On the scale of the linear predictor, like the correlation. */
	readonly standardDeviation: number;
	readonly intraclassCorrelation: number;
}

export interface CoxFit extends Fit {
	readonly kind: "cox";
	/** A differentially private study fits a piecewise exponential model instead of Cox's partial likelihood. */
	readonly method: "stratified" | "common_baseline" | "piecewise_exponential";
	readonly events: number;
	/** The level of the event column that counts as an event. */
	readonly eventLevel?: string;
	/** The number of intervals that the study chose for a common baseline. The fit is then approximate. */
	readonly intervals?: number;
	/** Harrell's C, over pairs within a stratum. A common baseline has none. */
	readonly concordance?: number;
	readonly tests?: readonly HypothesisTest[];
	readonly proportionalHazards?: ProportionalHazards;
}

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
}

export interface KaplanMeier extends CurveAnalysis {
	readonly kind: "kaplan_meier";
	/** The level of the event column that counts as an event. */
	readonly eventLevel?: string;
	readonly curves: readonly SurvivalCurve[];
	readonly logRank?: HypothesisTest;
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
	/** In a differentially private study, the mean's interval, which includes the noise. */
	readonly meanInterval?: readonly [number, number];
}

/** A categorical or yes-no column within one group. Proportions are of the values that are not missing. A null count is hidden. */
export interface LevelSummary {
	readonly count: number | null;
	readonly missing: number | null;
	readonly levels: readonly {
		readonly level: string;
		readonly count: number | null;
		readonly proportion: number | null;
		/** In a differentially private study, the proportion's interval, which includes the noise. */
		readonly interval?: readonly [number, number];
	}[];
}

interface Summarized<Kind, Summary> {
	readonly column: string;
	readonly kind: Kind;
	readonly overall: Summary;
	/** In the order of the table's groups. */
	readonly groups: readonly Summary[];
	/** Present if values are hidden to protect a small cell. The row then has no comparison. */
	readonly hasHidden?: true;
	/** The absolute standardized mean difference, averaged over all pairs of groups. */
	readonly standardizedDifference?: number;
	readonly test?: HypothesisTest;
}

export type TableOneRow =
	| Summarized<"number" | "date", NumberSummary>
	| Summarized<"category", LevelSummary>
	| { readonly column: string; readonly kind: "withheld"; readonly reason: string };

export interface TableOne extends Counted {
	readonly kind: "table_one";
	readonly by?: string;
	/** Empty without `by`. */
	readonly groups: readonly { readonly group: string; readonly records: number }[];
	readonly rows: readonly TableOneRow[];
}

export interface Propensity extends Fit {
	readonly kind: "propensity";
	readonly estimand: "ate" | "att" | "overlap";
	/** The control group, then the treated one. */
	readonly groups: readonly {
		readonly group: string;
		readonly records: number;
		/** Kish's effective sample size under the weights. */
		readonly effectiveRecords: number;
	}[];
	/** Standardized mean differences, treated minus control, before and after weighting. */
	readonly balance: readonly { readonly term: string; readonly before: number; readonly after: number }[];
}

export type ModelType = GlmFit["family"] | "cox";

export interface SiteCounts {
	readonly records: number;
	readonly dropped: number;
	readonly persons?: number;
	/** Present for a Cox model, and in a validation also for a logistic one. */
	readonly events?: number;
}

/** A site whose own numbers stay unrevealed. */
export interface ExcludedSite {
	/** The organization's peer id. */
	readonly site: string;
	readonly excluded: { readonly code: string; readonly reason: string };
}

/** Its counts are those of the sites that are not excluded. */
interface OverSites extends Counted, Pick<SiteCounts, "events">, Pick<ModelTerms, "splines"> {
	readonly formula: string;
	readonly model: ModelType;
	readonly eventLevel?: string;
}

export interface MetaAnalysis extends OverSites, Pick<Fit, "errors" | "ratio" | "references"> {
	readonly kind: "meta_analysis";
	/** In the order of the participants. */
	readonly sites: readonly ((SiteCounts & { readonly site: string }) | ExcludedSite)[];
	/** The terms that any site estimates. */
	readonly pooled: readonly PooledTerm[];
}

export interface PooledTerm {
	readonly term: string;
	/** The sites that estimate the term. Each kind of weight adds up to 1. */
	readonly sites: readonly (Coefficient & {
		readonly site: string;
		readonly fixedWeight: number;
		readonly randomWeight: number;
	})[];
	readonly fixed: Coefficient;
	readonly random: Coefficient;
	/** Absent if one site alone estimates the term. */
	readonly heterogeneity?: {
		/** Cochran's Q, and its test. */
		readonly q: number;
		readonly degreesOfFreedom: number;
		readonly pValue: number;
		/** The variance between sites, by REML. */
		readonly tauSquared: number;
		/** From 0 to 1. */
		readonly iSquared: number;
		/** The range of a new site's true coefficient. */
		readonly prediction: Estimate & { readonly ratio?: Estimate };
	};
}

export interface Validation extends OverSites {
	readonly kind: "validation";
	/** The model of all sites that are not excluded. */
	readonly fit: GlmFit | CoxFit;
	/** A Cox model predicts the risk 1 − exp(−exp(this + linear predictor)) by the horizon, with uncentered terms. */
	readonly logBaselineHazard?: number;
	/** Of `fit`, on the records that it was fitted to. */
	readonly apparent: Performance;
	/** Of all records together, each predicted by the model without its site. */
	readonly crossValidated?: Performance;
	/** In the order of the participants. */
	readonly sites: readonly (ValidatedSite | ExcludedSite)[];
}

export interface ValidatedSite {
	readonly site: string;
	/** Of the model without this site, on its records. */
	readonly performance?: Performance;
	/** Why the cross-validation has no performance for this site. */
	readonly withheld?: string;
}

/** A measure is absent if it does not apply to the model, or if the records cannot support it. */
export interface Performance extends Omit<SiteCounts, "dropped"> {
	readonly auc?: Estimate;
	/** False-positive and true-positive rates, from (0, 0) to (1, 1). A single site has none. */
	readonly roc?: readonly (readonly [number, number])[];
	/** Harrell's C, over pairs within a site. */
	readonly concordance?: Estimate;
	readonly rSquared?: Estimate;
	readonly rmse?: Estimate;
	/** The coefficient of the linear predictor in a model of the outcome. It should be 1. */
	readonly slope?: Estimate;
	/** The intercept of a model with the linear predictor as its offset. It should be 0. */
	readonly intercept?: Estimate;
	readonly observedOverExpected?: Estimate;
	/** Groups of records, by rising prediction. */
	readonly calibration: readonly CalibrationGroup[];
}

export interface CalibrationGroup {
	readonly records: number;
	/** The mean predicted risk, or outcome. */
	readonly predicted: number;
	readonly observed: Estimate;
}
