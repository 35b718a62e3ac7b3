/** Counts a model's clusters, refuses those that are too small or too few, and warns of what the count implies. */

import { AlthingError } from "../../../../crypto/error.ts";
import type { AnswerWarning } from "../../../jobs/results/answerWarnings.ts";
import type { ExactSum, Steps } from "../contract/analysis.ts";
import type { RandomIntercepts } from "../contract/answer.ts";
import { sumOverBlocks, valuesFrom } from "../contract/scan.ts";
import type { StudyTable } from "../contract/table.ts";
import type { GlmModel } from "../regression/glmModel.ts";
import type { Guarded } from "../regression/guards.ts";
import { guardClusterStrata, guardRandomClusters, outcomeRange } from "../regression/localGuards.ts";
import { refuseTerm } from "../regression/refusedTerm.ts";
import { disclosive, isSmall, refuseManyParameters } from "../regression/smallCounts.ts";
import type { Cluster } from "./clusterTerm.ts";

const FEW_CLUSTERS = 10;
const SMALL_STRATUM = 20;

/**
 * Returns the number of organizations, or clusters of the design's `grouping`, that have a complete record.
 * @throws AlthingError `study.disclosive`
 */
export function* countStrata({ data, family }: GlmModel): Steps<ExactSum, number> {
	const strata =
		data.design.grouping === undefined
			? (yield* countSites(data, [(units) => units > 0]))[0]!
			: (yield* guardClusterStrata(data, outcomeRange(family))).clusters;
	refuseManyParameters(data.terms.length - 1 + strata, data.units);
	return strata;
}

/** An intercept for each small cluster biases odds ratios (Neyman and Scott, 1948). */
export function strataWarnings({ data, family }: GlmModel, strata: number): AnswerWarning[] {
	const { grouping } = data.design;
	if (grouping === undefined || family?.ratio !== "odds" || data.records >= SMALL_STRATUM * strata) return [];
	const message = `The clusters have fewer than ${SMALL_STRATUM} records on average, so an intercept for each biases the odds ratios away from 1. Compare with (1 | ${grouping}).`;
	return [{ code: "study.small_clusters", message }];
}

/** @throws AlthingError `study.disclosive`, `study.too_few_records` */
export function* countRandomClusters(model: GlmModel, cluster: Cluster): Steps<ExactSum, number> {
	const { data } = model;
	const { smallestCell } = data;
	if (cluster === "column") return yield* guardRandomClusters(data);
	if (cluster === "person") {
		yield* refuseSingleRows(model);
		return data.units;
	}

	const [sites = 0, small = 0] = yield* countSites(data, [
		(units) => units > 0,
		(units) => isSmall(units, smallestCell),
	]);
	const reason = `(1 | site) can reveal each organization's own totals, and an organization has fewer than ${smallestCell} complete records or persons.`;
	if (small > 0)
		throw data.behaviors.advisesAlternatives
			? refuseTerm("random", reason)
			: disclosive(`${reason} Write strata(site()) instead.`);
	if (sites >= 2) return sites;
	throw new AlthingError(
		"study.too_few_records",
		"Only one organization has complete records. Remove (1 | site).",
	);
}

/** Counts the organizations whose number of units passes each test. */
function* countSites(
	data: Guarded,
	tests: readonly ((units: number) => boolean)[],
): Steps<ExactSum, Float64Array> {
	const values = valuesFrom(function* () {
		const [units = 0] = yield* sumOverBlocks(1, (block) => [data.frameOf(block).unitStarts.length - 1]);
		return Float64Array.from(tests, (test) => Number(test(units)));
	});
	return yield { name: "clusters", length: tests.length, span: "counts", ...values };
}

/** With one row for each person, only a count's excess variance can tell the intercepts from the residuals. */
function* refuseSingleRows({ data, family }: GlmModel): Steps<ExactSum, void> {
	const local = (table: StudyTable) => {
		const { unitStarts } = data.frameOf(table);
		return Float64Array.of(
			unitStarts.filter((start, unit) => unit > 0 && start > unitStarts[unit - 1]! + 1).length,
		);
	};
	const [repeated = 0] = yield { name: "clusters", length: 1, span: "counts", local };
	if (isSmall(repeated, data.smallestCell))
		throw disclosive(
			`Fewer than ${data.smallestCell} persons have several complete records, so the sums would reveal them. Remove the random term.`,
		);

	const isCount =
		family?.ratio === "rate" ||
		(family !== undefined && data.design.weights !== undefined && data.design.response.levels === undefined);
	if (repeated > 0 || isCount) return;
	throw new AlthingError(
		"study.too_few_records",
		"No person has several complete records, so the intercepts cannot be told from the residuals. Remove the random term.",
	);
}

export function randomWarnings(
	{ cluster, column, clusters, standardDeviation }: RandomIntercepts,
	data: Guarded,
): AnswerWarning[] {
	return [
		standardDeviation === 0 && {
			code: "study.singular",
			message:
				"The variance of the random intercepts is estimated as 0, so the coefficients are those of the model without them. This does not show that the clusters are alike.",
		},
		clusters < FEW_CLUSTERS && {
			code: "study.few_clusters",
			message: `With ${clusters} clusters, the intercepts' standard deviation is imprecise. The intervals of the intercept and of terms that vary mainly between clusters are too narrow.`,
		},
		cluster === "site" &&
			data.units < data.records && {
				code: "study.model_errors",
				message:
					"(1 | site) treats a person's repeated records as independent, so the intervals may be too narrow. Write site() + (1 | person), or strata(site()), whose errors are clustered by person.",
			},
		cluster === "column" &&
			data.units < data.records && {
				code: "study.model_errors",
				message: `(1 | ${column}) treats a person's repeated records as independent, so the intervals may be too narrow. Write cluster(${column}), or strata(${column}), whose errors are clustered by person.`,
			},
	].filter((warning) => warning !== false);
}
