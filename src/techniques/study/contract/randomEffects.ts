/** The parts of a GLM's result that describe its random slopes, its nested levels and its clusters' own effects. */
import type { Remark } from "./finding.ts";

/** Random effects that may be correlated with each other, as one element of lme4's `VarCorr`. */
export interface VarianceComponent {
	/** As lme4 names it, such as `clinic`, or `clinic:region` for the inner level of `region/clinic`. */
	readonly group: string;
	/** Whether the group is the organization, has the person among its factors, or has columns only. */
	readonly cluster: "site" | "person" | "column";
	/** The number of those that have a complete record. */
	readonly clusters: number;
	/** Named as coefficients are, such as `(Intercept)` or `age`. */
	readonly terms: readonly string[];
	readonly standardDeviations: readonly number[];
	/** Shape [terms, terms]. An entry off the diagonal is null if one of its effects has no variance. */
	readonly correlations: readonly (readonly (number | null)[])[];
}

/** The residual variance is the fit's `dispersion`. */
export interface VarianceComponents {
	/** Restricted or plain maximum likelihood. It also defines the fit's `logLikelihood` and `aic`. */
	readonly method: "reml" | "ml";
	/** Whether some combination of one component's effects has the variance 0. */
	readonly isSingular: boolean;
	/** Those of the inner level first, and then in the formula's order. `(x || g)` gives two. */
	readonly components: readonly VarianceComponent[];
}

/** The conditional modes of one group's random effects, as in lme4's `ranef`. It has `clusters` or `withheld`. */
export interface ClusterEffects {
	readonly group: string;
	readonly terms: readonly string[];
	readonly clusters?: readonly {
		/** The peer id of the cluster's organization. */
		readonly site: string;
		/** One for each column of the group. An organization has none. */
		readonly labels: readonly string[];
		/** One for each term, on the scale of the linear predictor. */
		readonly estimates: readonly number[];
	}[];
	readonly withheld?: Remark;
}
