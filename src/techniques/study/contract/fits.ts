/** The results of regression models. */
import type { Standardized } from "./contrasts.ts";
import type { Counted } from "./counts.ts";
import type { Estimate, HypothesisTest } from "./estimates.ts";
import type { Remark } from "./finding.ts";
import type { Expression, ModelTerms, ProportionalHazards, TermTest } from "./modelTerms.ts";
import type { ClusterEffects, VarianceComponents } from "./randomEffects.ts";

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
	readonly withheld?: Remark;
	/** Why the coefficient may estimate something else than in an exact study. */
	readonly caution?: Remark;
	/** After imputation: those of its interval, and the share of its variance that is due to missing values. */
	readonly degreesOfFreedom?: number;
	readonly missingInformation?: number;
}

export interface Imputation {
	readonly copies: number;
	readonly sweeps: number;
	/** Whether the sweeps settled before their limit. Some stored answers lack it. */
	readonly hasSettled?: boolean;
	/** Whether each organization has its own intercept in the imputation models, as it has in the analysis. */
	readonly adjustsForSites?: boolean;
	/** The imputed columns, each with its number of missing values. */
	readonly columns: readonly { readonly column: string; readonly missing: number }[];
}

export interface ClusterCount {
	readonly column: string;
	/** The number of those that have a complete record, at all organizations. */
	readonly clusters: number;
}

export interface Fit extends Counted, ModelTerms {
	readonly formula: string;
	/** The intercept first, then in the formula's order, with interactions after main effects. */
	readonly coefficients: readonly Coefficient[];
	/** In the order of the coefficients. It includes the privacy noise. */
	readonly covariance: readonly (readonly (number | null)[])[];
	readonly errors: "model" | "robust" | "clustered";
	/** With `cluster()`, by what the errors are clustered instead of by person. The column may be `site()`. */
	readonly errorClusters?: ClusterCount;
	/** With `strata()` of a cluster column, the clusters that have an intercept or a baseline hazard of their own. */
	readonly clusterStrata?: ClusterCount;
	/** Present if intervals and p-values use Student's t instead of the normal distribution. */
	readonly degreesOfFreedom?: number;
	readonly ratio?: "odds" | "rate" | "hazard" | "mean" | "time";
	/** The reference level of each factor. */
	readonly references: readonly { readonly column: string; readonly level: string }[];
	readonly logLikelihood?: number;
	/** Present if the fit pools several imputed copies. */
	readonly imputation?: Imputation;
	/** Present with the key `standardize`, unless a warning says why not. */
	readonly standardized?: Standardized;
}

/** Pearson's estimate of the dispersion of counts. The numbers are null if there are too few degrees of freedom. */
export interface Pearson {
	/** The sum of the squared Pearson residuals. It may be a lower bound if the dispersion is above 10⁷. */
	readonly statistic: number | null;
	/** The complete records minus the parameters, as R's `df.residual`. */
	readonly degreesOfFreedom: number;
	/** The statistic divided by its degrees of freedom. */
	readonly dispersion: number | null;
	/** The approximate standard error of the estimate if the true dispersion is 1. Null if the family does not assume that. */
	readonly standardError: number | null;
}

/** The families that have private fits, random intercepts and meta-analyses. */
export type BasicFamily = "gaussian" | "binomial" | "poisson";

/** A negative binomial count has the variance μ + μ² / theta. Both numbers are null if theta is infinite. */
export interface Theta {
	readonly estimate: number | null;
	/** As in `MASS::glm.nb`, it takes the means as known and the records as independent, whatever `errors` is. */
	readonly standardError: number | null;
}

export interface GlmFit extends Fit {
	readonly kind: "glm";
	readonly family: BasicFamily | "quasibinomial" | "quasipoisson" | "negative_binomial" | "gamma";
	/** Present for the gamma family. */
	readonly link?: "inverse" | "log";
	/** The level of a two-level outcome that counts as 1. */
	readonly eventLevel?: string;
	/** The one that model errors use: a linear model's residual variance, Pearson's in a quasi or gamma family, or else 1. */
	readonly dispersion?: number;
	/**
	 * Present for the quasi and gamma families. In an exact study, it is also present for Poisson counts,
	 * and for binomial proportions with their numbers of trials.
	 */
	readonly pearson?: Pearson;
	/** Present for the negative binomial family, unless the fit pools imputed copies. */
	readonly theta?: Theta;
	readonly deviance?: number;
	readonly nullDeviance?: number;
	readonly aic?: number;
	/** Present with the key `correlation`. The fit then has no likelihood, and its errors have no small-sample factor. */
	readonly workingCorrelation?: WorkingCorrelation;
	readonly randomIntercepts?: RandomIntercepts;
	/** Present instead of `randomIntercepts` with random slopes, with two levels, or with a grouping such as `clinic:arm`. */
	readonly varianceComponents?: VarianceComponents;
	/** One for each group whose clusters have public names. */
	readonly clusterEffects?: readonly ClusterEffects[];
	/** With `strata(site())`, the number of organizations that have an intercept of their own. None is among the coefficients. */
	readonly siteStrata?: number;
}

/** The moment estimates of generalized estimating equations, as in R's `geepack::geeglm`. */
interface WorkingCorrelation {
	readonly structure: "exchangeable";
	/** The correlation of any two records of one cluster. */
	readonly estimate: number;
	/** The mean of the squared Pearson residuals. */
	readonly scale: number;
}

export interface RandomIntercepts {
	readonly cluster: "site" | "person" | "column";
	/** Present if the clusters are those of a column. */
	readonly column?: string;
	/** The number of those that have a complete record. */
	readonly clusters: number;
	/** Restricted or plain maximum likelihood. It also defines the fit's `logLikelihood` and `aic`. */
	readonly method: "reml" | "ml";
	/** Present if a logistic or Poisson model was fitted by Laplace's approximation, instead of quadrature. */
	readonly integration?: "laplace";
	/** On the scale of the linear predictor, like the correlation. */
	readonly standardDeviation: number;
	readonly intraclassCorrelation: number;
}

/**
 * A stratum's cumulative hazard H at one of the fit's `times`. For a record with the terms x, the logarithm of its own
 * cumulative hazard has the variance `variance` / H² + (x − `means`)ᵀ covariance (x − `means`).
 */
export interface TimedHazard {
	readonly time: number;
	/** It counts the events up to the time, so it is more precise than the line between the stratum's points. */
	readonly cumulative: number;
	readonly variance: number;
	/** Each term's risk-weighted mean among those at risk, averaged over the hazard up to the time. */
	readonly means: readonly number[];
}

/** A cumulative hazard that is linear between its points, and starts from 0 at time 0. */
export interface StratumHazard {
	/** Such as `stage=II`. Absent without `strata()`. */
	readonly stratum?: string;
	/** Present with `stratum` in an exact study. A record is in the stratum if all of these are 1. */
	readonly conditions?: readonly Expression[];
	/** Ascending. The last is the end of the follow-up. Empty if the stratum has too few events. */
	readonly times: readonly number[];
	readonly cumulative: readonly number[];
	/** For each of the fit's `times` that the stratum's follow-up reaches. */
	readonly atTimes?: readonly TimedHazard[];
}

/** A record's risk by time t is 1 - exp(-H(t) exp(linear predictor - `center`)), with the H of its stratum. */
export interface FittedBaseline {
	readonly center: number;
	/** One for each combination of the levels in `strata()`, or else one. Each pools all organizations and clusters. */
	readonly strata: readonly StratumHazard[];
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
	/** Present unless the model has too many strata or imputed copies. */
	readonly baselineHazard?: FittedBaseline;
	/** Each term's mean. Only in the certified answer, for the gate to keep the baseline in step with rounded coefficients. */
	readonly termMeans?: readonly number[];
	/** Those of the key `times` that passed the guards. */
	readonly times?: readonly number[];
	/** Present in a Fine-Gray model: the levels of the competing events. The ratios are then subdistribution hazard ratios. */
	readonly competing?: readonly string[];
	/**
	 * Present with `splitAt`. Each coefficient of these terms is replaced by one for each period, named as in `age:(0,90]`
	 * and `age:(90,Inf)`. A term's test is that its coefficients are the same in all periods.
	 */
	readonly split?: { readonly times: readonly number[]; readonly terms: readonly TermTest[] };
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
