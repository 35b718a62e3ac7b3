/** The results that have a part for each site. */
import type { Counted } from "./counts.ts";
import type { Estimate } from "./estimates.ts";
import type { Cause, Remark } from "./finding.ts";
import type { BasicFamily, Coefficient, CoxFit, Fit, GlmFit, Pearson } from "./fits.ts";
import type { ModelTerms } from "./modelTerms.ts";

export type ModelType = BasicFamily | "cox";

export interface SiteCounts {
	readonly records: number;
	readonly dropped: number;
	readonly persons?: number;
	/** Present for a Cox model, and in a validation also for a logistic one. */
	readonly events?: number;
}

/** A site that is in no fit. */
export interface ExcludedSite {
	/** The organization's peer id. */
	readonly site: string;
	readonly excluded: Cause;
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
	readonly sites: readonly (FittedSite | ExcludedSite)[];
	/** The terms that any site estimates. */
	readonly pooled: readonly PooledTerm[];
	/** Of the sites' fits together. */
	readonly pearson?: Pearson;
}

export interface FittedSite extends SiteCounts {
	readonly site: string;
	/** The terms of the formula that its fit omits, because they are rare or constant there. */
	readonly notAdjustedFor?: readonly string[];
	readonly pearson?: Pearson;
}

export interface PooledTerm {
	readonly term: string;
	/** The sites that estimate the term. Each kind of weight adds up to 1. */
	readonly sites: readonly (Coefficient & {
		readonly site: string;
		readonly fixedWeight: number;
		readonly randomWeight: number;
		readonly notAdjustedFor?: readonly string[];
	})[];
	readonly fixed: Coefficient;
	readonly random: Coefficient;
	/** The same without the sites that omit terms. Present if some of `sites` do, and others do not. */
	readonly fullyAdjusted?: Pick<PooledTerm, "fixed" | "random" | "heterogeneity">;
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
	/** The intervals are those of `model_performance`. A Cox model has its own, as has any stored answer without this field. */
	readonly metrics?: "pooled";
	/** The model of all sites that are not excluded. */
	readonly fit: GlmFit | CoxFit;
	/** A Cox model predicts the risk 1 − exp(−exp(this + linear predictor)) by the horizon, with uncentered terms. */
	readonly logBaselineHazard?: number;
	/** Of `fit`, on the records that it was fitted to. */
	readonly apparent: Performance;
	/** Of all records together, each predicted by the model without its site. */
	readonly crossValidated?: Performance;
	/** In the order of the participants. */
	readonly sites: readonly (ValidatedSite | ExternalSite)[];
}

interface ExternalSite extends ExcludedSite {
	/** Of `fit` on this site's records, rounded as it is printed. `crossValidated` does not include it. */
	readonly performance?: Performance;
}

export interface ValidatedSite {
	readonly site: string;
	/** Of the model without this site, on its records. */
	readonly performance?: Performance;
	/** Why the cross-validation has no performance for this site. */
	readonly withheld?: Remark;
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
