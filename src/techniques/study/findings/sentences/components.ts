/** The sentences about random slopes and nested levels. They are in no certified state, so you can reword them. */
import type { SharedSentences } from "../facts.ts";

export const COMPONENT_SENTENCES = {
	"study.disclosive/level_small_site": ({ group, smallestCell }) =>
		`The random effects of ${group} can reveal a cluster's own totals, and an organization has fewer than ${smallestCell} complete records or persons.`,
	"study.disclosive/level_small_clusters": ({ group, smallestCell, minClusters }) =>
		`The random effects of ${group} can reveal a cluster's own totals, and some cluster has fewer than ${smallestCell} complete records or persons. That is allowed only among at least ${minClusters} clusters, and if the small ones have ${smallestCell} together.`,
	"study.disclosive/slope_small_cells": ({ group, smallestCell, minClusters }) =>
		`The random slopes of ${group} can reveal a cluster's own totals. Some cluster has fewer than ${smallestCell} complete records or persons, in all or with another value of a slope's column than the rest. That is allowed only if at least ${minClusters} clusters inform each slope, and if such records or persons number ${smallestCell} together.`,
	"study.disclosive/slope_few_persons": ({ group, slope, smallestCell }) =>
		`${slope} varies within ${group} for fewer than ${smallestCell} persons, so its random slope would reveal them.`,
	"study.disclosive/levels_nearly_equal": ({ inner, outer, minShared }) =>
		`${inner} and ${outer} have nearly the same clusters, so the difference between their sums could reveal the few that differ. With persons or small clusters, at least ${minShared} must differ.`,
	"study.too_few_records/level": ({ group }) =>
		`The random effects of ${group} need two clusters with complete records.`,
	"study.too_few_records/level_residuals": ({ group, effects, hasPerson, smallestCell }) => {
		const beyond = effects === 1 ? "one complete record" : `${effects} complete records`;
		const need = hasPerson
			? `${smallestCell} persons must have more than ${beyond} in a cluster`
			: `${smallestCell} records must remain after ${beyond} for each cluster`;
		return `The random effects of ${group} leave too few records for the residual variance. At least ${need}.`;
	},
	"study.not_nested": ({ inner, outer }) =>
		`${inner} and ${outer} are crossed: some cluster of ${inner} has records in several of ${outer}. Crossed effects are not supported. If its records there are separate clusters, group by ${outer}/${inner}.`,
	"study.collinear/levels": ({ inner, outer }) =>
		`${inner} and ${outer} have the same clusters, so their variances cannot be told apart.`,
	"study.collinear/components": () =>
		"The records cannot tell the variances of the random effects apart. Remove a slope that is constant within clusters, or fixed terms that already give each cluster its own effect. With ||, center a slope whose values lie far from 0.",
	"study.not_converged/components": () =>
		"A variance of the random effects has no finite estimate, or the fit did not converge. Check that the random effects do not fit the outcome perfectly, or remove some.",
	"study.not_converged/near_maximum": () =>
		"The search for the variances did not converge. It stopped within about one standard error of the maximum, so the estimates are approximate. Remove some random effects.",
	"study.singular/components": () =>
		"The fit is singular: a variance of the random effects is estimated as 0, or some of them as perfectly correlated. The records do not support so many random effects, so consider removing a slope or a level, or writing || for uncorrelated effects.",
	"study.few_clusters/level": ({ group, clusters }) =>
		`With ${clusters} clusters, the variances for ${group} are imprecise. The intervals of terms whose effects vary between those clusters, and of terms that describe them, are too narrow.`,
	"study.model_errors/components": () =>
		"The model treats a person's repeated records as independent, so the intervals may be too narrow. Make the person the inner level, as in (x | clinic) + (1 | clinic:person).",
	"study.withheld/small_cluster": ({ smallestCell }) =>
		`Some cluster has fewer than ${smallestCell} complete records or persons, in all or with another outcome or value of a slope's column than the rest. Its effects would follow from those of the others, so none are reported.`,
	"study.advice/simpler_model": ({ formula, dropsReml }) =>
		`A simpler model${dropsReml ? ", without `reml`," : ""} is: ${formula}`,
} satisfies Partial<SharedSentences>;
