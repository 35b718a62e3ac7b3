/** The remedies of every refusal after approval. A test fails if a refusal is missing here. */
import {
	adjustForStrata,
	changeTo,
	dropAll,
	dropClusters,
	dropGroups,
	dropLast,
	dropRandom,
	dropSubject,
	excludeNegativePersonTime,
	excludeZeroTimes,
	forgetReference,
	joinPeriods,
	merge,
	mergeOutcome,
	overlap,
	pool,
	type Remedy,
	set,
	shrink,
	simplify,
	straighten,
	stratify,
	ungroup,
	widen,
} from "./changes.ts";

/** The records or the schema must change, so the refusal ends with the command that shows the columns and their bounds. */
const NO_CHANGE: readonly Remedy[] = [];
const independent = set({ correlation: undefined });
const firstRecord: Remedy = (_, spec) => ({ onePerPerson: { first: (spec as { time?: string }).time } });
const linear = set({ family: "gaussian", link: undefined });

/** By the finding's key, in the order of preference. If none applies, the refusal is treated as with {@link NO_CHANGE}. */
export const REMEDIES: Readonly<Record<string, readonly Remedy[]>> = {
	// Too few records
	"study.disclosive/few_units": [widen],
	"study.disclosive/few_events": [set({ horizon: undefined }), widen],
	"study.disclosive/few_scored": [widen],
	"study.disclosive/few_degrees": [simplify, widen],
	"study.disclosive/many_parameters": [simplify, widen],
	"study.disclosive/outcome_parameters": [simplify, widen],
	"study.disclosive/table_cohort": [widen],
	"study.disclosive/curve_cohort": [ungroup, widen],
	"study.disclosive/no_site": [pool],
	"study.too_few_records/noise": [widen],
	"study.too_noisy/few_scored": [widen],

	// Rare levels and values
	"study.disclosive/rare_levels": [merge, dropSubject, widen],
	"study.disclosive/curve_groups": [merge, ungroup],
	"study.disclosive/table_group": [merge, ungroup],
	"study.disclosive/curve_sites": [ungroup],
	"study.disclosive/curve_strata": [set({ strata: undefined })],
	"study.disclosive/curve_persons": [firstRecord],
	"study.disclosive/table_site": [ungroup],
	"study.disclosive/rare_combination": [dropSubject],
	"study.disclosive/rare_value": [dropSubject],
	"study.disclosive/near_copy": [dropSubject],
	"study.disclosive/far_values": [dropSubject],
	"study.disclosive/polynomial": [straighten],
	"study.disclosive/knots": [straighten],
	"study.empty_level/one_level": [dropSubject, widen],
	"study.empty_level/reference": [forgetReference, widen],

	// Outcomes
	"study.disclosive/rare_outcome": [widen],
	"study.disclosive/outcome_levels": [mergeOutcome, widen],
	"study.disclosive/outcome_cells": [dropSubject],
	"study.outcome/constant": [widen],
	"study.outcome/few_levels": [widen],
	"study.outcome/unordered_levels": [changeTo({ kind: "multinomial" })],
	"study.outcome/fractional": [set({ errors: "robust" })],
	"study.outcome/out_of_range": [linear],
	"study.outcome/not_binary": [linear],

	// Rates and two-by-two tables
	"study.outcome/not_counts": NO_CHANGE,
	"study.outcome/negative_person_time": [excludeNegativePersonTime],
	"study.disclosive/few_followed": [dropGroups],
	"study.disclosive/small_stratum": [adjustForStrata],

	// Weights. A refusal for lack of them gets the remedy of the analysis that was to give them.
	"study.disclosive/weights": [overlap, set({ weights: undefined })],
	"study.disclosive/treatment_weights": [overlap],
	"study.disclosive/curve_weights": [set({ weights: undefined })],
	"study.no_weights": NO_CHANGE,

	// Survival
	"study.disclosive/grid_interval": [set({ step: undefined })],
	"study.disclosive/chosen_interval": [stratify],
	"study.disclosive/few_at_risk": [stratify],
	"study.disclosive/few_competing": [set({ competing: undefined })],
	"study.disclosive/few_in_period": [joinPeriods],
	"study.disclosive/few_censored": [changeTo({ kind: "cox" })],
	"study.outcome/zero_times": [excludeZeroTimes],
	"study.overflow/hazards": [stratify],
	"study.too_many_times/events": [set({ baseline: "common" })],
	"study.too_many_times/strata": [dropClusters, simplify],

	// Sites and clusters. Most of these name the nearest model in their facts, and that comes first.
	"study.disclosive/site_term": NO_CHANGE,
	"study.disclosive/cluster_strata": [dropClusters],
	"study.disclosive/errors_small_cluster": [dropClusters],
	"study.disclosive/errors_small_site": [dropClusters],
	"study.too_few_records/error_clusters": [dropClusters],
	"study.too_many_clusters": [dropRandom, dropClusters],

	// Estimating equations
	"study.disclosive/gee": [independent],
	"study.too_few_records/gee": [independent],
	"study.not_converged/gee": [independent],
	"study.not_converged/gee_correlation": [independent],

	// Random effects
	"study.disclosive/random_sites": [dropRandom],
	"study.disclosive/random_persons": [dropRandom],
	"study.disclosive/random_small_site": [dropRandom],
	"study.disclosive/random_small_cluster": [dropRandom],
	"study.disclosive/random_small_clusters": [dropRandom],
	"study.disclosive/level_small_site": [dropRandom],
	"study.disclosive/level_small_clusters": [dropRandom],
	"study.disclosive/levels_nearly_equal": [dropRandom],
	"study.disclosive/slope_small_cells": [dropRandom],
	"study.disclosive/slope_few_persons": [dropRandom],
	"study.too_few_records/random_sites": [dropRandom],
	"study.too_few_records/random_persons": [dropRandom],
	"study.too_few_records/random_clusters": [dropRandom],
	"study.too_few_records/level": [dropRandom],
	"study.too_few_records/level_residuals": [dropRandom],
	"study.not_nested": [dropRandom],
	"study.outcome/random_perfect_fit": [dropRandom],
	"study.collinear/random": [dropRandom],
	"study.collinear/components": [dropRandom],
	"study.collinear/levels": [dropRandom],
	"study.not_converged/random": [dropRandom],
	"study.not_converged/components": [dropRandom],

	// Fits without an estimate
	"study.collinear/terms": [dropLast],
	"study.collinear/cox": [dropLast],
	"study.collinear/outcome_levels": [dropLast],
	"study.collinear/aft": [dropLast],
	"study.collinear/knots": [straighten],
	"study.separation/terms": [dropAll, shrink],
	"study.separation/sites": [dropAll, shrink],
	"study.separation/cox": [dropAll, shrink],
	"study.separation/outcome_levels": [dropAll],
	"study.separation/aft": [dropAll],
	"study.not_converged/aft": [changeTo({ kind: "cox" })],
	"study.not_converged/fit": [shrink, simplify],
	"study.not_converged/outcome_levels": [simplify],
	"study.not_converged/inverse_link": [set({ link: "log" })],
	"study.not_converged/theta": [set({ family: "quasipoisson" })],
	"study.too_many_sums": [simplify],
	"study.failed/totals": [simplify],

	// Imputation
	"study.imputed_outside": [set({ impute: undefined })],
	"study.unsupported/streamed_persons": [set({ impute: undefined })],

	// Values that do not suit their bounds
	"study.overflow/sum": NO_CHANGE,
	"study.overflow/not_finite": NO_CHANGE,
	"study.overflow/knots": NO_CHANGE,
	"study.underflow/values": NO_CHANGE,
	"study.underflow/weights": NO_CHANGE,
	"study.underflow/times": NO_CHANGE,
};
