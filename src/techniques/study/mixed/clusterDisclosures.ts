/** What a cluster term adds to the sums of a model, as noun phrases for the disclosure statement. */

import type { ClusterUse } from "../contract/spec.ts";
import type { StudySetting } from "../contract/table.ts";
import { callsIn, findErrorClusters, findLocalStrata } from "../formula/clusterCalls.ts";
import { parseFormula } from "../formula/parse.ts";
import { isCall } from "../formula/syntax.ts";
import { type ClusterTerm, clusterTermOf } from "./clusterTerm.ts";
import { listComponentHeadlines } from "./componentDisclosures.ts";

const CONSTANT = "the part of the log likelihood that depends on the outcomes and weights alone";

export function clusterReveals(
	{ cluster, column, isRandom }: ClusterTerm,
	{ smallestCell }: StudySetting,
): string[] {
	if (column !== undefined)
		return [CONSTANT, isRandom ? randomReveals(column, smallestCell) : strataReveal(column)];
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

const COUNTS =
	"the number of clusters with complete records (but no label), how many organizations have too many";

function randomReveals(column: string, smallestCell: number): string {
	return `because of (1 | ${column}), ${COUNTS} or have fewer than ${smallestCell} records or persons, the number of records or persons in clusters below that size, and at every step, sums over the clusters of functions of their own totals. These can be solved for the clusters' sizes and for the totals of the outcome and of every term in a cluster whose size no other has, even if it is a single record. Its size can tell which cluster it is`;
}

function strataReveal(column: string): string {
	return `because of strata(${column}), ${COUNTS}, and the number of records or persons in the clusters within which outcomes can be compared. The fit's sums are of differences within those clusters, so with the pooled variances they show how far the clusters' means lie apart, and with few clusters they can give those means. A term that varies within only one cluster gives that cluster's own sums, however small it is`;
}

interface Model extends ClusterUse {
	readonly formula: string;
}

/** Returns what `cluster()` adds, and a cluster column in the strata of a Cox model. */
export function clusterCallsReveal(
	{ clusters, formula }: Model,
	setting: StudySetting,
): { headline: string; detail: string }[] {
	const calls = callsIn(parseFormula(formula).predictors);
	const strata = calls
		.flatMap((call) => (clusters === "baselines" && isCall(call, "strata") ? call.args : []))
		.flatMap(({ value }) => findLocalStrata(value, setting) ?? [])
		.map((column) => ({
			headline: headlineOf({ cluster: "column", column, isRandom: false }),
			detail: strataReveal(column),
		}));
	const column = findErrorClusters(calls, setting);
	if (column === undefined) return strata;

	const headline = `with cluster(${column}), possibly one cluster's own totals of residuals`;
	const detail = `because of cluster(${column}), ${COUNTS}, the number of clusters that add to the fit (under strata, one without events or with one record does not), the number of records or persons in such clusters of fewer than ${setting.smallestCell}, with few clusters how many organizations fail a disclosure guard on each term, and the sum over the clusters of the products of their totals of residuals times terms. This can give a cluster's own totals if few clusters are left after subtracting one's own, or if a term varies in only a few`;
	return [...strata, { headline, detail }];
}

/** Admits the worst of {@link clusterReveals}, for a study's models of all kinds. */
export function clusterHeadlines(models: readonly Model[], setting: StudySetting): string[] {
	const terms = models.flatMap(
		({ clusters, formula }) => (clusters === "intercepts" && clusterTermOf(formula, setting)) || [],
	);
	const calls = models.flatMap((model) => clusterCallsReveal(model, setting));
	const components = models.flatMap((model) => listComponentHeadlines(model, setting));
	return [...new Set([...terms.map(headlineOf), ...components, ...calls.map(({ headline }) => headline)])];
}

function headlineOf({ cluster, column, isRandom }: ClusterTerm): string {
	if (column !== undefined)
		return isRandom
			? `with (1 | ${column}), the totals of a cluster of unusual size, even of a single record`
			: `with strata(${column}), how far the clusters' means lie apart, and possibly one cluster's own sums`;
	if (!isRandom)
		return "with strata(site()), how far the organizations' means lie apart, and with few organizations possibly those means";
	return cluster === "site"
		? "with (1 | site), each organization's own totals"
		: "with (1 | person), the totals of a person with an unusual number of records";
}
