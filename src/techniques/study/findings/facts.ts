/**
 * The facts of each finding that the built-in analyses share. They are part of the certified state, so stored answers
 * hold their keys and facts. To add one, see ../README.md.
 */
import { z } from "zod";
import { findingSchema, type Sentences } from "./table.ts";

const name = z.string();
const names = z.array(name).readonly();
const number = z.number();
const flag = z.boolean();

const column = name;
const smallestCell = number;
const family = z.enum(["binomial", "poisson", "quasibinomial", "quasipoisson", "negative_binomial", "gamma"]);
const unit = z.enum(["records", "persons"]);
/** The term or column at fault. A site's fit reads it from a refusal, to omit the term or to say why it is excluded. */
const subject = name;
/** In a refusal, the terms at fault. They are read like `subject`. */
const terms = names;
/** Absent if ../cohort/countedWarnings.ts has hidden it. */
const hideableCount = number.optional();
/** Whether two levels are common, so that `smallLevels: merge` would avoid the refusal. */
const canMerge = flag.optional();

const GUARD_FACTS = {
	"study.disclosive/few_units": { smallestCell },
	"study.disclosive/many_parameters": { maxPerUnit: number },
	/** `comparison` is a term that merges the rare levels with a common one. */
	"study.disclosive/rare_levels": {
		subject,
		smallestCell,
		levels: names,
		hasMore: flag,
		comparison: name.optional(),
		canMerge,
	},
	"study.disclosive/rare_combination": { subject, smallestCell },
	"study.disclosive/rare_value": { subject, smallestCell },
	"study.disclosive/near_copy": { subject, other: name, smallestCell },
	/** `guard` is the variant of the guard that failed. */
	"study.disclosive/rare_outcome": { subject, smallestCell, guard: name },
	"study.disclosive/far_values": { subject, smallestCell },
	"study.disclosive/weights": { subject, smallestCell },
	"study.disclosive/treatment_weights": { smallestCell },
	"study.disclosive/site_term": { term: name.optional(), smallestCell, isSurvival: flag },
	"study.disclosive/polynomial": { spline: name },
	"study.disclosive/knots": { spline: name, minUnits: number },
	"study.empty_level/one_level": { factor: name },
	"study.empty_level/reference": { factor: name, level: name },
	"study.empty_level/other_reference": { subject: subject.optional() },
	"study.underflow/values": { column },
};

const CLUSTER_FACTS = {
	"study.disclosive/random_sites": { smallestCell },
	"study.disclosive/random_persons": { smallestCell },
	"study.disclosive/random_small_site": { column, smallestCell },
	"study.disclosive/random_small_cluster": { column, smallestCell, clusters: number },
	"study.disclosive/random_small_clusters": { column, smallestCell },
	/** `onlyScored` is set if some clusters add nothing to the fit, and so were not counted. */
	"study.disclosive/errors_small_cluster": { column, minClusters: number, onlyScored: flag, smallestCell },
	"study.disclosive/errors_small_site": { column, minClusters: number, onlyScored: flag },
	"study.disclosive/cluster_strata": { column, smallestCell },
	"study.too_few_records/random_sites": {},
	"study.too_few_records/random_persons": {},
	"study.too_few_records/random_clusters": { column, smallestCell },
	"study.too_few_records/error_clusters": { column, onlyScored: flag },
	"study.too_many_clusters": { column, limit: number, dependsOnTerms: flag },
	"study.outcome/random_perfect_fit": {},
	"study.not_converged/random": {},
	"study.collinear/random": {},
	"study.small_clusters": { column, minRecords: number },
	"study.singular": {},
	"study.few_clusters/random": { clusters: number },
	"study.few_clusters/errors": { clusters: number, onlyScored: flag, minClusters: number },
	"study.model_errors/random_sites": {},
	"study.model_errors/random_clusters": { column },
	"study.advice/within_strata": { column: column.optional() },
	"study.advice/pooled_survival": {},
	"study.advice/unstratified_model": {
		formula: name,
		needsCommonBaseline: flag,
		removedKeys: names,
		ignoresClusters: flag,
	},
	"study.advice/nearest_model": {
		formula: name,
		change: z.enum(["none", "per_site_baseline", "no_reml"]),
		isSecondChoice: flag,
	},
};

/** A group is named as in the formula, such as `clinic:region`. */
const COMPONENT_FACTS = {
	"study.disclosive/level_small_site": { group: name, smallestCell },
	"study.disclosive/level_small_clusters": { group: name, smallestCell, minClusters: number },
	"study.disclosive/slope_small_cells": { group: name, smallestCell, minClusters: number },
	"study.disclosive/slope_few_persons": { group: name, slope: name, smallestCell },
	"study.disclosive/levels_nearly_equal": { inner: name, outer: name, minShared: number },
	"study.too_few_records/level": { group: name },
	"study.too_few_records/level_residuals": { group: name, effects: number, hasPerson: flag, smallestCell },
	"study.not_nested": { inner: name, outer: name },
	"study.collinear/levels": { inner: name, outer: name },
	"study.collinear/components": {},
	"study.not_converged/components": {},
	"study.not_converged/near_maximum": {},
	"study.singular/components": {},
	"study.few_clusters/level": { group: name, clusters: number },
	"study.model_errors/components": {},
	"study.withheld/small_cluster": { smallestCell },
	"study.advice/simpler_model": { formula: name, dropsReml: flag },
};

const FIT_FACTS = {
	"study.outcome/out_of_range": { outcome: name, family },
	"study.outcome/fractional": { outcome: name, family },
	"study.outcome/constant": { outcome: name },
	"study.collinear/terms": { terms },
	"study.collinear/knots": { spline: name },
	"study.separation/terms": { terms },
	"study.separation/sites": { terms },
	"study.not_converged/fit": {},
	"study.not_converged/inverse_link": {},
	"study.not_converged/theta": {},
	"study.infinite_theta": {},
	"study.disclosive/few_degrees": { smallestCell },
	"study.withheld/perfect_fit": {},
	"study.withheld/zero_variance": {},
	"study.imprecise": {},
	/** The gate adds it. `other` is the number of an analysis, from 1. */
	"study.rounded_fit": {
		other: number.optional(),
		job: name.optional(),
		smallestCell: number.optional(),
		isSplit: z.literal(true).optional(),
		lacking: name.optional(),
		columns: name.optional(),
	},
	"study.ridge": {},
	"study.model_errors/glm": {},
	"study.known_weights": {},
	"study.no_weights": {},
	/** The percentages are whole numbers. */
	"study.poor_overlap": { extremePercent: number, oddsFactor: number, effectivePercent: number },
	"study.imbalance": { terms, maxDifference: number },
	"study.overflow/sum": {},
	"study.overflow/not_finite": {},
	"study.overflow/knots": {},
	"study.advice/far_values": {},
	"study.advice/many_event_times": {},
	"study.too_many_sums": { maxSums: number },
	"study.failed/totals": {},
};

const COHORT_FACTS = {
	"study.outside_bounds/category": { column },
	"study.outside_bounds/listed": { column },
	"study.outside_bounds/number": { column, formsGroups: flag },
	"study.outside_bounds/time": { time: name },
	"study.negative_times": { time: name, records: hideableCount },
	"study.late_times": { time: name, records: hideableCount, bound: number },
	"study.rounded_times": { records: hideableCount, step: number },
	"study.bad_starts": { start: name, records: hideableCount, isBounded: flag },
	"study.absent_organizations": { contributors: number, organizations: number },
	"study.not_a_level/dropped": { column },
	"study.not_a_level/possible": { column },
	"study.not_finite": { term: name },
	"study.tied_rows": {},
	"study.levels_merged": { factor: name, levels: names, smallestCell },
};

const SURVIVAL_FACTS = {
	"study.disclosive/few_events": { smallestCell },
	"study.disclosive/grid_interval": { ends: z.enum(["events", "censorings"]), time: number, smallestCell },
	"study.disclosive/chosen_interval": { smallestCell },
	"study.disclosive/few_at_risk": { stratum: name.optional(), smallestCell },
	"study.disclosive/curve_sites": { smallestCell, unit },
	"study.disclosive/curve_cohort": { by: name.optional(), smallestCell, unit },
	"study.disclosive/curve_groups": { by: name, groups: names, smallestCell, unit, canMerge },
	"study.disclosive/curve_weights": { group: name, smallestCell },
	"study.underflow/weights": {},
	"study.underflow/times": {},
	"study.overflow/hazards": {},
	"study.separation/cox": { terms },
	"study.collinear/cox": {
		terms,
		within: z.array(z.enum(["organization", "stratum"])).readonly(),
		allowsCommonBaseline: flag,
	},
	"study.too_many_times/events": { limit: number },
	"study.too_many_times/strata": { limit: number },
	"study.coarse_baseline": { intervals: number, strata: number },
	"study.model_errors/cox": {},
	"study.untested_hazards/time_zero": {},
	"study.untested_hazards/one_time": {},
	"study.repeated_persons/curves": {},
};

const SITE_FACTS = {
	"study.disclosive/at_site": { term: name.optional(), smallestCell },
	"study.empty_level/at_site": { term: name.optional() },
	"study.collinear/at_site": { term: name.optional() },
	"study.separation/at_site": { term: name.optional() },
	"study.not_converged/at_site": { term: name.optional() },
	"study.outcome/at_site": { term: name.optional() },
	"study.too_many_times/at_site": { term: name.optional() },
	"study.failed/at_site": { term: name.optional() },
	"study.sites_excluded": { excluded: number, sites: number, hasExternalTests: flag },
	"study.terms_omitted": { omitting: number, sites: number, terms },
	"study.model_errors/meta_analysis": {},
	/** `analysis` is a line of YAML for a job file. */
	"study.advice/stratified_fit": { analysis: name },
	"study.advice/unadjusted_fit": { analysis: name },
	"study.advice/unvalidated_fit": { analysis: name },
	"study.advice/ask_excluded_sites": {},
	"study.advice/no_cross_validation": {},
	"study.advice/not_tested": {},
	"study.disclosive/no_site": { model: z.enum(["gaussian", "binomial", "cox"]), smallestCell },
	"study.disclosive/few_outcomes": {},
	"study.outcome/not_binary": {},
	"study.withheld/fold_refused": { refusal: findingSchema },
	"study.withheld/own_level": {},
	"study.withheld/extreme_predictions": {},
	"study.not_cross_validated": {},
	"study.partly_cross_validated": {},
};

const TABLE_ONE_FACTS = {
	"study.disclosive/table_cohort": { smallestCell },
	"study.disclosive/table_site": { subject, smallestCell },
	"study.disclosive/table_group": { subject, groups: names, smallestCell, canMerge },
	"study.withheld/few_values": { smallestCell, guardsMissing: z.literal(true) },
	"study.withheld/rare_value": { smallestCell },
	"study.withheld/small_level": { smallestCell },
	/** The gate adds it. */
	"study.rounded_table": {},
	"study.fisher_too_large": { column },
	"study.small_expected_counts": { column, minExpected: number },
	"study.sites_joined": { smallestCell },
	"study.repeated_persons/table": {},
};

const IMPUTATION_FACTS = {
	"study.not_imputed/nothing": {},
	"study.not_imputed/few_missing": { column, smallestCell },
	"study.imputation_unsettled": { columns: names, sweeps: number, advisedSweeps: number.optional() },
	"study.imputed_curve": { columns: names },
	"study.imputed_skew": { columns: names },
	"study.imputed_strong_effect": { columns: names },
	"study.imputed_outside": {},
	"study.unsupported/streamed_persons": {},
};

const NOISE_FACTS = {
	"study.too_few_records/noise": {},
	"study.grouped_times": { intervals: number },
	/** `limit` has two significant digits. Only a model of counts has `countFloor`. */
	"study.cut_residuals": { limit: number, countFloor: number.optional() },
	"study.withheld/hidden_term": {},
	"study.withheld/few_records": {},
	"study.withheld/few_events": {},
	"study.withheld/not_converged": {},
	"study.withheld/rare_level": {},
	"study.withheld/unadjusted": { term: name },
	"study.skewed_term/coefficient": {},
	"study.skewed_term/fit": { term: name },
	"study.intervals_withheld": { terms },
	"study.persons_weighted": { rowsPerPerson: number },
	"study.private_ridge": {},
	"study.weighted_persons": { rowsPerPerson: number },
	/** `noise` is a standard deviation, rounded up to a whole number. */
	"study.noisy_curves": {
		noise: number,
		end: number,
		negativeTimes: z.enum(["impossible", "dropped"]),
	},
	"study.small_groups/curves": { groups: names },
	"study.noisy_table": { noise: number },
	"study.small_groups/table": { groups: names },
	"study.no_tests": {},
	/** The new bounds are rounded outward. */
	"study.narrowed_bounds": { columns: z.array(z.object({ column, low: number, high: number })).readonly() },
};

export const FACTS = {
	...GUARD_FACTS,
	...CLUSTER_FACTS,
	...COMPONENT_FACTS,
	...FIT_FACTS,
	...COHORT_FACTS,
	...SURVIVAL_FACTS,
	...SITE_FACTS,
	...TABLE_ONE_FACTS,
	...IMPUTATION_FACTS,
	...NOISE_FACTS,
};

export type SharedSentences = Sentences<typeof FACTS>;
