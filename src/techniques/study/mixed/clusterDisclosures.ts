/** What a cluster term adds to the sums of a GLM, as noun phrases for the disclosure statement. */
import type { StudySetting } from "../contract/table.ts";
import { type ClusterTerm, clusterTermOf } from "./clusterTerm.ts";

const CONSTANT = "the part of the log likelihood that depends on the outcomes and weights alone";

export function clusterReveals({ cluster, isRandom }: ClusterTerm, { smallestCell }: StudySetting): string[] {
	if (!isRandom)
		return [
			CONSTANT,
			"because of strata(site()), the number of organizations with complete records. The fit's sums are of differences from each organization's own means, so with the pooled variances they show how far the organizations' means lie apart, and with few organizations they can give those means, such as a small organization's share of events. A term that varies at only one organization gives that organization's own sums",
		];
	if (cluster === "site")
		return [
			CONSTANT,
			`because of (1 | site), the numbers of organizations with complete records and with fewer than ${smallestCell}, and at every step, sums over the organizations of functions of their own totals. Especially with few organizations, these can be solved for each one's number of records and its totals of the outcome and of every term, even if it has only a few events or a few records with some level. Its size can tell which organization it is`,
		];
	return [
		CONSTANT,
		"because of (1 | person), the number of persons with several records, and at every step, sums over the persons of functions of their own totals, weighted by their numbers of records. These can be solved for sums over the persons with each number of records, which are one person's totals if nobody else has as many",
	];
}

/** Admits the worst of {@link clusterReveals}, for a study's models of all kinds. */
export function clusterHeadlines(
	models: readonly { readonly kind: string; readonly formula: string }[],
	setting: StudySetting,
): string[] {
	const terms = models.flatMap(
		({ kind, formula }) => (kind === "glm" && clusterTermOf(formula, setting)) || [],
	);
	return [...new Set(terms.map(headlineOf))];
}

function headlineOf({ cluster, isRandom }: ClusterTerm): string {
	if (!isRandom)
		return "with strata(site()), how far the organizations' means lie apart, and with few organizations possibly those means";
	return cluster === "site"
		? "with (1 | site), each organization's own totals"
		: "with (1 | person), the totals of a person with an unusual number of records";
}
