/** The sentences about random slopes and nested levels. They are in no certified state, so you can reword them. */
import type { SharedSentences } from "../facts.ts";

export const COMPONENT_SENTENCES = {
	"study.disclosive/level_small_site": ({ group, smallestCell }) =>
		`The random effects of ${group} can reveal a cluster's own totals, and an organization has fewer than ${smallestCell} complete records or persons.`,
	"study.disclosive/level_small_clusters": ({ group, smallestCell, minClusters }) =>
		`The random effects of ${group} can reveal a cluster's own totals, and some cluster has fewer than ${smallestCell} complete records or persons. Small clusters are allowed only if the model has at least ${minClusters} clusters, and the small clusters have at least ${smallestCell} records or persons in total.`,
	"study.disclosive/slope_small_cells": ({ group, smallestCell, minClusters }) =>
		`The random slopes of ${group} could reveal the totals of a small group of records. A group is small if it has fewer than ${smallestCell} complete records or persons. It can be a whole cluster, or the part of a cluster that differs from the rest in a variable with a random slope. A model with small groups is allowed only if each slope is estimated from at least ${minClusters} clusters, and the small groups together have at least ${smallestCell} records or persons.`,
	"study.disclosive/slope_few_persons": ({ group, slope, smallestCell }) =>
		`${slope} varies within ${group} for fewer than ${smallestCell} persons, so its random slope would reveal them.`,
	"study.disclosive/levels_nearly_equal": ({ inner, outer, minShared }) =>
		`${inner} and ${outer} have nearly the same clusters, so the difference between their sums could reveal the few that differ. If the clusters are persons or are small, at least ${minShared} of them must differ between the two groupings.`,
	"study.too_few_records/level": ({ group }) =>
		`The random effects of ${group} need at least two clusters with complete records.`,
	"study.too_few_records/level_residuals": ({ group, effects, hasPerson, smallestCell }) => {
		const records = effects === 1 ? "one complete record" : `${effects} complete records`;
		const requirement = hasPerson
			? `At least ${smallestCell} persons, counted across all clusters, must each have more than ${records} in the same cluster.`
			: `At least ${smallestCell} records must remain in total after subtracting ${records} per cluster for the random effects.`;
		return `With random effects for ${group}, too few records are left to estimate the residual variance. ${requirement}`;
	},
	"study.not_nested": ({ inner, outer }) =>
		`${inner} and ${outer} are crossed: a cluster of ${inner} has records in more than one cluster of ${outer}. Crossed effects are not supported. If the labels of ${inner} are only unique within ${outer}, group by ${outer}/${inner}.`,
	"study.collinear/levels": ({ inner, outer }) =>
		`${inner} and ${outer} have the same clusters, so their variances cannot be told apart.`,
	"study.collinear/components": () =>
		"The variances of the random effects are not identifiable from these records. Remove a slope that is constant within clusters, or fixed terms that already give each cluster its own effect. With ||, center a slope whose values lie far from 0.",
	"study.not_converged/components": () =>
		"A variance of the random effects has no finite estimate, or the fit did not converge. Check that the random effects do not fit the outcome perfectly, or remove some.",
	"study.not_converged/near_maximum": () =>
		"The search for the variances did not converge. It stopped within about one standard error of the maximum, so the estimates are approximate. Remove some random effects.",
	"study.singular/components": () =>
		"The fit is singular: a variance of the random effects is estimated as 0, or some effects are estimated to be perfectly correlated. The records do not support so many random effects, so consider removing a slope or a level, or writing || for uncorrelated effects.",
	"study.few_clusters/level": ({ group, clusters }) =>
		`With ${clusters} clusters, the variances for ${group} are imprecise. The intervals are too narrow for terms whose effects vary between those clusters, and for terms that are constant within each cluster.`,
	"study.model_errors/components": () =>
		"The model treats a person's repeated records as independent, so the intervals may be too narrow. Make the person the inner level, as in (x | clinic) + (1 | clinic:person).",
	"study.withheld/small_cluster": ({ smallestCell }) =>
		`In at least one cluster, fewer than ${smallestCell} records or persons have complete data, or fewer than ${smallestCell} differ from the rest in the outcome or in a variable that has a random slope. That cluster's effects could be calculated from those of the others, so none are reported.`,
	"study.advice/simpler_model": ({ formula, dropsReml }) =>
		`A simpler model${dropsReml ? ", without `reml`," : ""} is: ${formula}`,
} satisfies Partial<SharedSentences>;
