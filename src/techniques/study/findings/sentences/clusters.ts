/** The sentences about random intercepts, strata and clustered errors. They are in no certified state, so you can reword them. */
import type { SharedSentences } from "../facts.ts";

const nameClusters = (onlyScored: boolean) =>
	onlyScored ? "clusters that contribute to the fit" : "clusters";

export const CLUSTER_SENTENCES = {
	"study.disclosive/random_sites": ({ smallestCell }) =>
		`(1 | site) can reveal each organization's own totals, and an organization has fewer than ${smallestCell} complete records or persons.`,
	"study.disclosive/random_persons": ({ smallestCell }) =>
		`Fewer than ${smallestCell} persons have several complete records, so the sums would reveal them. Remove the random term.`,
	"study.disclosive/random_small_site": ({ column, smallestCell }) =>
		`(1 | ${column}) can reveal a cluster's own totals, and an organization has fewer than ${smallestCell} complete records or persons.`,
	"study.disclosive/random_small_cluster": ({ column, smallestCell, clusters }) =>
		`(1 | ${column}) can reveal a cluster's own totals, and one of only ${clusters} clusters has fewer than ${smallestCell} complete records or persons.`,
	"study.disclosive/random_small_clusters": ({ column, smallestCell }) =>
		`(1 | ${column}) can reveal a cluster's own totals, and the small clusters together have fewer than ${smallestCell} complete records or persons.`,
	"study.disclosive/errors_small_cluster": ({ column, minClusters, onlyScored, smallestCell }) =>
		`With fewer than ${minClusters} ${nameClusters(onlyScored)}, cluster(${column}) can reveal each cluster's own totals, and a cluster has fewer than ${smallestCell} complete records or persons.`,
	"study.disclosive/errors_small_site": ({ column, minClusters, onlyScored }) =>
		`With fewer than ${minClusters} ${nameClusters(onlyScored)}, cluster(${column}) can reveal each cluster's own totals, and an organization has too few records or persons, either in total or with a particular level or value.`,
	"study.disclosive/cluster_strata": ({ column, smallestCell }) =>
		`strata(${column}) compares outcomes within clusters, and fewer than ${smallestCell} records or persons are in clusters where such a comparison is possible.`,
	"study.too_few_records/random_sites": () =>
		"Only one organization has complete records. Remove (1 | site).",
	"study.too_few_records/random_persons": () =>
		"No person has several complete records, so the random intercepts cannot be distinguished from the residuals. Remove the random term.",
	"study.too_few_records/random_clusters": ({ column, smallestCell }) =>
		`(1 | ${column}) needs at least two clusters, and at least ${smallestCell} more complete records than clusters.`,
	"study.too_few_records/error_clusters": ({ column, onlyScored }) =>
		`cluster(${column}) needs at least two ${onlyScored ? "clusters that contribute to the fit" : "clusters with complete records"}.`,
	"study.too_many_clusters": ({ column, limit, dependsOnTerms }) =>
		`An organization has more than ${limit} clusters in "${column}", the limit for this model. Use larger clusters${dependsOnTerms ? " or fewer terms" : ""}. If the clusters are persons, set the schema's key \`person\`.`,
	"study.outcome/random_perfect_fit": () => "The terms fit the outcome perfectly. Remove the random term.",
	"study.not_converged/random": () =>
		"The variance of the random intercepts has no finite estimate, or the fit did not converge. Check that the outcome varies within the clusters, or remove the random term.",
	"study.collinear/random": () =>
		"The terms already give each cluster its own intercept, so random intercepts cannot be estimated. Remove either the random term or the terms that are constant within clusters.",
	"study.small_clusters": ({ column, minRecords }) =>
		`The clusters have fewer than ${minRecords} records on average, so fitting a fixed intercept for each cluster biases the odds ratios away from 1. Compare with (1 | ${column}).`,
	"study.singular": () =>
		"The variance of the random intercepts is estimated as 0, so the coefficients are those of the model without them. This does not show that the clusters are alike.",
	"study.few_clusters/random": ({ clusters }) =>
		`With ${clusters} clusters, the intercepts' standard deviation is imprecise. The intervals of the intercept and of terms that vary mainly between clusters are too narrow.`,
	"study.few_clusters/errors": ({ clusters, onlyScored, minClusters }) =>
		`There are only ${clusters} ${nameClusters(onlyScored)}. With fewer than ${minClusters}, cluster-robust standard errors tend to be too small, especially if the clusters differ in size.`,
	"study.model_errors/random_sites": () =>
		"(1 | site) treats a person's repeated records as independent, so the intervals may be too narrow. Write site() + (1 | person), or strata(site()), whose errors are clustered by person.",
	"study.model_errors/random_clusters": ({ column }) =>
		`(1 | ${column}) treats a person's repeated records as independent, so the intervals may be too narrow. Write cluster(${column}), or strata(${column}), whose errors are clustered by person.`,
	"study.advice/within_strata": ({ column }) => {
		const groups = column === undefined ? "organizations" : "clusters";
		return `With strata(${column ?? "site()"}), the fit uses only the variation within ${groups}. To estimate a term that varies only between ${groups}, write (1 | ${column ?? "site"}).`;
	},
	"study.advice/pooled_survival": () => "For the pooled survival, use kaplan_meier without `by`.",
	"study.advice/unstratified_model": ({ formula, needsCommonBaseline, removedKeys, ignoresClusters }) => {
		const keys = [
			...(needsCommonBaseline ? [" with `baseline: common`"] : []),
			...removedKeys.map((key) => ` without \`${key}\``),
		];
		const caution = ignoresClusters ? ", whose intervals ignore the clusters and may be much too narrow" : "";
		return `If a term is constant within each cluster, or most clusters are tiny, fit \`${formula}\`${keys.join(" and")}${caution}.`;
	},
	"study.advice/nearest_model": ({ formula, change, isSecondChoice }) => {
		const keys = {
			none: "",
			per_site_baseline: ", with `baseline: per_site`,",
			no_reml: ", without `reml`,",
		}[change];
		return `${isSecondChoice ? "Otherwise, the" : "The"} closest permitted model${keys} is: ${formula}`;
	},
} satisfies Partial<SharedSentences>;
