/** Counts a model's clusters, refuses those that are too small or too few, and warns of what the count implies. */

import type { ExactSum, Steps } from "../contract/analysis.ts";
import type { RandomIntercepts } from "../contract/answer.ts";
import type { Finding } from "../contract/finding.ts";
import { sumOverBlocks, valuesFrom } from "../contract/scan.ts";
import type { StudyTable } from "../contract/table.ts";
import { createFinding, createRefusal } from "../findings/shared.ts";
import type { GlmModel } from "../regression/glmModel.ts";
import type { Guarded } from "../regression/guards.ts";
import { guardClusterStrata, guardRandomClusters, outcomeRange } from "../regression/localGuards.ts";
import { TermRefusal } from "../regression/refusedTerm.ts";
import { isSmall, refuseManyParameters } from "../regression/smallCounts.ts";
import type { Cluster } from "./clusterTerm.ts";

export const FEW_CLUSTERS = 10;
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
export function strataWarnings({ data, family }: GlmModel, strata: number): Finding[] {
	const { grouping } = data.design;
	if (grouping === undefined || family?.ratio !== "odds" || data.records >= SMALL_STRATUM * strata) return [];
	return [createFinding("study.small_clusters", { column: grouping, minRecords: SMALL_STRATUM })];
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
	if (small > 0)
		throw new TermRefusal("random", createRefusal("study.disclosive/random_sites", { smallestCell }));
	if (sites >= 2) return sites;
	throw createRefusal("study.too_few_records/random_sites");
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
		throw createRefusal("study.disclosive/random_persons", { smallestCell: data.smallestCell });

	const isCount =
		family?.ratio === "rate" ||
		(family !== undefined && data.design.weights !== undefined && data.design.response.levels === undefined);
	if (repeated > 0 || isCount) return;
	throw createRefusal("study.too_few_records/random_persons");
}

export function randomWarnings(
	{ cluster, column, clusters, standardDeviation }: RandomIntercepts,
	data: Guarded,
): Finding[] {
	const hasRepeats = data.units < data.records;
	return [
		standardDeviation === 0 && createFinding("study.singular"),
		clusters < FEW_CLUSTERS && createFinding("study.few_clusters/random", { clusters }),
		hasRepeats && cluster === "site" && createFinding("study.model_errors/random_sites"),
		hasRepeats &&
			cluster === "column" &&
			createFinding("study.model_errors/random_clusters", { column: column! }),
	].filter((warning) => warning !== false);
}
