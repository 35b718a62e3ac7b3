/** The guards of `cluster()`, and of intercepts and strata for a column of clusters. See ../mixed/README.md. */
import { hasCode } from "#crypto/error.ts";
import { MAX_CLUSTERS } from "#src/data/features/clusterColumns.ts";
import { packedLength } from "#src/statistics/matrices.ts";
import type { ExactSum, Steps } from "../contract/analysis.ts";
import type { ClusterCount } from "../contract/fits.ts";
import { type Scans, sumOverBlocks, valuesFrom } from "../contract/scan.ts";
import { createFinding, createRefusal } from "../findings/shared.ts";
import type { Design, Frame } from "../formula/types.ts";
import type { GlmFamily } from "./families.ts";
import { type Guarded, type GuardOptions, guardEachOrganization } from "./guards.ts";
import { type ClusterRole, indexClusters, sumByCluster } from "./localClusters.ts";
import { TermRefusal } from "./refusedTerm.ts";
import { countUnitsWhere, isSmall, refuseManyParameters, unitsByPart } from "./smallCounts.ts";

/** Among fewer clusters, none may be small. */
const MANY_CLUSTERS = 10;
/** With fewer, clustered errors are known to be too small (Cameron and Miller, 2015). */
const RELIABLE_CLUSTERS = 30;
/** Bounds the sums that an organization holds for all its random intercepts at once, at a usual number of nodes. */
export const MAX_HELD_SUMS = 2 ** 22;
const USUAL_NODES = 32;

/** Returns the most sums that these guards take. */
export function clusterGuardSums({ grouping, errorClusters }: Design): number {
	return (grouping === undefined ? 0 : 1) + (errorClusters === undefined ? 0 : 2);
}

/**
 * Counts the clusters of `cluster()`, if the formula has it. The scores of a few clusters can be told apart, so those get
 * the guards of `site()`.
 * @param range present if organizations or clusters are strata, as in {@link guardClusterStrata}
 * @param parameters the length of a cluster's score
 * @throws AlthingError `study.disclosive`, `study.too_few_records`, `study.too_many_clusters`
 */
export function* guardErrorClusters(
	data: Guarded,
	options: GuardOptions,
	range: Range | undefined,
	parameters = data.terms.length,
): Steps<ExactSum, Guarded> {
	const column = data.design.errorClusters;
	if (column === undefined) return data;

	const { smallestCell } = data;
	const { clusters, selected, scored } = yield* countClusters(data, "errorClusters", {
		selects: ({ units, hasScore }) => hasScore && units < smallestCell,
		range,
	});
	const onlyScored = scored < clusters;
	if (scored < 2)
		throw new TermRefusal(
			"errors",
			createRefusal("study.too_few_records/error_clusters", { column, onlyScored }),
		);

	const minClusters = clustersThatHideScores(parameters);
	if (scored < minClusters) {
		const facts = { column, minClusters, onlyScored };
		if (selected > 0)
			throw new TermRefusal(
				"errors",
				createRefusal("study.disclosive/errors_small_cluster", { ...facts, smallestCell }),
			);
		try {
			yield* guardEachOrganization(options);
		} catch (error) {
			if (!hasCode(error, "study.disclosive")) throw error;
			throw new TermRefusal("errors", createRefusal("study.disclosive/errors_small_site", facts));
		}
	}

	const few = { clusters: scored, onlyScored, minClusters: RELIABLE_CLUSTERS };
	const warnings = scored < RELIABLE_CLUSTERS ? [createFinding("study.few_clusters/errors", few)] : [];
	return { ...data, errorClusters: { column, clusters }, warnings: [...data.warnings, ...warnings] };
}

export function clustersThatHideScores(parameters: number): number {
	return Math.max(MANY_CLUSTERS, parameters + 2);
}

/**
 * Returns the number of clusters that get a random intercept.
 * @throws AlthingError as {@link guardErrorClusters}
 */
export function* guardRandomClusters(data: Guarded): Steps<ExactSum, number> {
	const { smallestCell, design, terms } = data;
	const sumsOfEach = packedLength(terms.length + 1) + USUAL_NODES * (terms.length + 1);
	const { clusters, selected, smallSites } = yield* countClusters(data, "grouping", {
		selects: ({ units }) => units < smallestCell,
		limit: Math.min(MAX_CLUSTERS, Math.floor(MAX_HELD_SUMS / sumsOfEach)),
		countsSites: true,
	});

	const facts = { column: design.grouping!, smallestCell };
	const term = clusters < clustersThatHideScores(terms.length) ? "random" : "manyRandom";
	if (smallSites > 0) throw new TermRefusal(term, createRefusal("study.disclosive/random_small_site", facts));
	if (selected > 0 && clusters < MANY_CLUSTERS)
		throw new TermRefusal(
			term,
			createRefusal("study.disclosive/random_small_cluster", { ...facts, clusters }),
		);
	if (isSmall(selected, smallestCell))
		throw new TermRefusal(term, createRefusal("study.disclosive/random_small_clusters", facts));
	// The sums within clusters cover only the records beyond each one's first.
	if (clusters >= 2 && data.records - clusters >= smallestCell) return clusters;
	throw new TermRefusal("grouping", createRefusal("study.too_few_records/random_clusters", facts));
}

/**
 * Counts the clusters of `strata()`. Only those within which outcomes can be compared enter the sums.
 * @param range a cluster whose outcomes are all at one of these ends says nothing about the terms
 * @throws AlthingError `study.disclosive`, `study.too_many_clusters`
 */
export function* guardClusterStrata(data: Guarded, range: Range): Steps<ExactSum, ClusterCount> {
	const column = data.design.grouping!;
	const selects = ({ hasScore }: OwnCluster) => hasScore;
	const { clusters, selected } = yield* countClusters(data, "grouping", { selects, range });
	if (selected < data.smallestCell)
		throw new TermRefusal(
			"grouping",
			createRefusal("study.disclosive/cluster_strata", { column, smallestCell: data.smallestCell }),
		);

	refuseManyParameters(data.terms.length, selected);
	return { column, clusters };
}

type Range = readonly [least: number, largest: number];

export function outcomeRange(family: GlmFamily | undefined): Range {
	return family ? [0, family.largest] : [-Infinity, Infinity];
}

interface OwnCluster {
	readonly units: number;
	/** Whether any of its rows enters the sums of the fit. */
	readonly hasScore: boolean;
}

interface Counting {
	/** Whether a cluster's units count as `selected`. A person in several such clusters counts once. */
	selects(cluster: OwnCluster): boolean;
	readonly range?: Range | undefined;
	/** The most clusters at one organization. */
	readonly limit?: number;
	/** Whether to count the organizations that have only a few units. */
	readonly countsSites?: boolean;
}

function* countClusters(data: Guarded, role: ClusterRole, counting: Counting) {
	const { limit = MAX_CLUSTERS } = counting;
	const values = valuesFrom(() => countOwnClusters(data, role, limit, counting));
	const totals: Float64Array = yield {
		name: "clusters",
		length: 5,
		span: "counts",
		...values,
	} satisfies ExactSum;

	const [overfull = 0, clusters = 0, selected = 0, smallSites = 0, scored = 0] = totals;
	if (overfull === 0) return { clusters, selected, smallSites, scored };
	throw createRefusal("study.too_many_clusters", {
		column: data.design[role]!,
		limit,
		dependsOnTerms: limit < MAX_CLUSTERS,
	});
}

function* countOwnClusters(
	data: Guarded,
	role: ClusterRole,
	limit: number,
	{ selects, countsSites = false, range }: Counting,
): Scans<Float64Array> {
	const index = yield* indexClusters(data, role);
	if (index.size > limit) return Float64Array.of(1, 0, 0, 0, 0);

	const isCompared = range ? yield* findComparedRows(data, range) : () => true;
	const counts = yield* sumByCluster(index, 2, (block, sumsOf) => {
		const frame = data.frameOf(block);
		const codes = frame[role]!;
		const units = unitsByPart(frame, { parts: index.size, partOf: (_, row) => index.get(codes[row]!)! });
		for (const [code, at] of index) sumsOf(code)[0] = units[at]!;
		for (let row = 0; row < frame.rows; row++) if (isCompared(frame, row)) sumsOf(codes[row]!)[1]!++;
	});
	const own = counts.map(([units = 0, rows = 0]) => ({ units, hasScore: rows > 0 }));
	const isSelected = own.map(selects);

	const [selected = 0, units = 0] = yield* sumOverBlocks(2, (block) => {
		const frame = data.frameOf(block);
		const units = countUnitsWhere(frame, (row) => Boolean(isSelected[index.get(frame[role]![row]!)!]));
		return [units, frame.unitStarts.length - 1];
	});
	const scored = role === "errorClusters" ? own.filter(({ hasScore }) => hasScore).length : 0;
	return Float64Array.of(
		0,
		index.size,
		selected,
		Number(countsSites && isSmall(units, data.smallestCell)),
		scored,
	);
}

/** Finds the rows of the strata within which outcomes can be compared. Without a `grouping`, the organization is one. */
function* findComparedRows(
	data: Guarded,
	[least, largest]: Range,
): Scans<(frame: Frame, row: number) => boolean> {
	const index =
		data.design.grouping === undefined ? new Map([[0, 0]]) : yield* indexClusters(data, "grouping");
	// The guard of the strata refuses these.
	if (index.size > MAX_CLUSTERS) return () => true;

	const counts = yield* sumByCluster(index, 3, (block, sumsOf) => {
		const { rows, y, grouping } = data.frameOf(block);
		for (let row = 0; row < rows; row++) {
			const sums = sumsOf(grouping?.[row] ?? 0);
			sums[0]!++;
			if (y[row]! > least) sums[1]!++;
			if (y[row]! < largest) sums[2]!++;
		}
	});
	const isCompared = counts.map(([rows = 0, above = 0, below = 0]) => rows > 1 && above > 0 && below > 0);
	return ({ grouping }, row) => isCompared[index.get(grouping?.[row] ?? 0)!]!;
}
