/** The guards of random slopes and nested levels, which take one sum of counts. README.md gives their reasons. */

import { MAX_CLUSTERS } from "#src/data/features/clusterColumns.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import type { ExactSum, Steps } from "../contract/analysis.ts";
import type { Finding } from "../contract/finding.ts";
import { splitByLengths } from "../contract/lists.ts";
import { type Scans, sumOverBlocks, valuesFrom } from "../contract/scan.ts";
import type { StudyTable } from "../contract/table.ts";
import { adviseRefusal, createRefusal } from "../findings/shared.ts";
import type { StudyRefusal } from "../findings/table.ts";
import type { Guarded } from "../regression/guards.ts";
import { clustersThatHideScores, MAX_HELD_SUMS } from "../regression/localGuards.ts";
import { isSmall } from "../regression/smallCounts.ts";
import {
	type CountedGrouping,
	countGroupingValues,
	countLargeClusters,
	countPersonalClusters,
	type GroupingCounts,
	packCounts,
	unpackCounts,
} from "./clusterSizes.ts";
import { type CountedLevel, countParameters, type Level } from "./componentCoordinates.ts";
import { countCrossProducts } from "./crossProducts.ts";
import { type Grouping, indexGrouping, intersectGroupings, isWithin } from "./groupings.ts";

/** Returns the advice to fit the model without a level, or without its slopes. */
export type Simplify = (group: string, removed: "level" | "slopes") => Finding;

/** Returns the most values in the guards' sum, for a model with so many effects. */
export function countGuardValues(effects: number): number {
	return 3 * countGroupingValues(0) + 2 * effects;
}

/**
 * Returns the levels with the inner one first, and with the outer one's factors in its grouping.
 * @throws AlthingError `study.disclosive`, `study.too_few_records`, `study.too_many_clusters`, `study.not_nested`
 */
export function* guardComponents(
	data: Guarded,
	levels: readonly Level[],
	simplify: Simplify,
): Steps<ExactSum, CountedLevel[]> {
	const finest = levels.map(({ grouping }) => grouping).reduce(intersectGroupings);
	const counted = levels.map((level) => ({ ...describeLevel(level), limit: findLimit(data, level, levels) }));
	// Only the data can show that (1 | region) + (1 | clinic) is nested.
	if (!isWithin(levels[0]!.grouping, finest))
		counted.push({ grouping: finest, effects: 0, slopes: [], limit: MAX_CLUSTERS });
	const counts = yield* sumCounts(data, counted, finest);

	for (const [at, { grouping }] of levels.entries()) {
		const { limit } = counted[at]!;
		if (counts[at]!.overfull > 0)
			throw createRefusal("study.too_many_clusters", {
				column: grouping.name,
				limit,
				dependsOnTerms: limit < MAX_CLUSTERS,
			});
	}
	const order = levels.length === 1 ? [0] : findNesting(levels, counts, simplify);
	const ordered = order.map((at) => ({ ...levels[at]!, ...counts[at]! }));
	for (const level of ordered) refuseLevel(data, level, simplify);
	const [inner, outer] = ordered;
	if (outer !== undefined) refuseThinNesting(data, inner!, outer, simplify);

	return ordered.map(({ grouping, blocks, clusters }, depth) => ({
		grouping: depth === 0 ? intersectGroupings(grouping, finest) : grouping,
		blocks,
		clusters,
	}));
}

function describeLevel({ grouping, blocks }: Level): CountedGrouping {
	const effects = blocks.flat();
	return { grouping, effects: effects.length, slopes: effects.flatMap(({ values }) => values ?? []) };
}

/** An organization holds sums for all of its clusters at once, and those around persons have derivatives too. */
function findLimit({ terms }: Guarded, level: Level, levels: readonly Level[]): number {
	const personal = levels.filter((other) => other !== level && other.grouping.hasPerson);
	const columns = terms.length + 1 + levels.flatMap(({ blocks }) => blocks.flat()).length;
	return Math.min(
		MAX_CLUSTERS,
		Math.floor(MAX_HELD_SUMS / countCrossProducts(countParameters(personal), columns)),
	);
}

function* sumCounts(
	data: Guarded,
	groupings: readonly (CountedGrouping & { readonly limit: number })[],
	finest: Grouping,
): Steps<ExactSum, GroupingCounts[]> {
	function* scans(): Scans<Float64Array> {
		const values: number[] = [];
		for (const one of groupings) {
			const slopes = one.slopes.length;
			if (one.grouping.hasPerson) {
				const count = (block: StudyTable) =>
					packCounts(countPersonalClusters(data, block, one, finest), slopes);
				values.push(...(yield* sumOverBlocks(countGroupingValues(slopes), count)));
				continue;
			}

			const index = yield* indexGrouping(data, one.grouping);
			if (index.size > one.limit) values.push(...packCounts({ overfull: 1 }, slopes));
			else if (one.effects === 0) values.push(...packCounts({ clusters: index.size }, slopes));
			else values.push(...packCounts(yield* countLargeClusters(data, index, one), slopes));
		}
		return Float64Array.from(values);
	}
	const lengths = groupings.map(({ slopes }) => countGroupingValues(slopes.length));
	const totals = yield { name: "levels", length: sumOf(lengths), span: "counts", ...valuesFrom(scans) };
	return splitByLengths(totals, lengths).map(unpackCounts);
}

/** Returns the indices of the inner and the outer level. The inner one has as many clusters as the intersection. */
function findNesting(
	levels: readonly Level[],
	counts: readonly GroupingCounts[],
	simplify: Simplify,
): number[] {
	const finest = counts[2];
	if (finest === undefined) return [0, 1];
	const inner = [0, 1].find((at) => finest.overfull === 0 && counts[at]!.clusters === finest.clusters);
	if (inner !== undefined) return [inner, 1 - inner];

	const [larger, smaller] = counts[0]!.clusters < counts[1]!.clusters ? levels : levels.toReversed();
	const names = { outer: larger!.grouping.name, inner: smaller!.grouping.name };
	throw adviseRefusal(createRefusal("study.not_nested", names), [simplify(names.outer, "level")]);
}

type GuardedLevel = Level & GroupingCounts;

function refuseLevel({ smallestCell, terms }: Guarded, level: GuardedLevel, simplify: Simplify): void {
	const { grouping, clusters, spare, smallSites, inSmallClusters, inSmallParts, varying, nonzero } = level;
	const effects = level.blocks.flat();
	const slopes = effects.filter(({ values }) => values !== undefined);
	const facts = { group: grouping.name, smallestCell };
	const advise = (refusal: StudyRefusal, removed: "level" | "slopes") =>
		adviseRefusal(refusal, [simplify(grouping.name, slopes.length > 0 ? removed : "level")]);

	if (smallSites > 0) throw advise(createRefusal("study.disclosive/level_small_site", facts), "level");
	if (clusters < 2)
		throw advise(createRefusal("study.too_few_records/level", { group: grouping.name }), "level");
	if (spare < smallestCell) {
		const own = { ...facts, effects: effects.length, hasPerson: grouping.hasPerson };
		throw advise(createRefusal("study.too_few_records/level_residuals", own), "slopes");
	}
	if (grouping.hasPerson) {
		const slope = slopes.find((_, j) => isSmall(varying[j]!, smallestCell))?.name;
		if (slope === undefined) return;
		throw advise(createRefusal("study.disclosive/slope_few_persons", { ...facts, slope }), "slopes");
	}
	if (inSmallParts === 0) return;

	const minClusters = clustersThatHideScores(terms.length);
	if (inSmallClusters > 0 && (clusters < minClusters || inSmallClusters < smallestCell))
		throw advise(createRefusal("study.disclosive/level_small_clusters", { ...facts, minClusters }), "level");
	const isExposed = slopes.some((_, j) => (varying[j] || nonzero[j]!) < minClusters);
	if (isExposed || inSmallParts < smallestCell)
		throw advise(createRefusal("study.disclosive/slope_small_cells", { ...facts, minClusters }), "slopes");
}

/** The two levels' sums differ only by the inner clusters that share an outer one. */
function refuseThinNesting(
	data: Guarded,
	inner: GuardedLevel,
	outer: GuardedLevel,
	simplify: Simplify,
): void {
	const { smallestCell } = data;
	const names = { inner: inner.grouping.name, outer: outer.grouping.name };
	const advice = [simplify(names.outer, "level")];
	const further = inner.clusters - outer.clusters;
	if (further === 0) throw adviseRefusal(createRefusal("study.collinear/levels", names), advice);

	const hasPerson = inner.grouping.hasPerson || outer.grouping.hasPerson;
	if (!hasPerson && inner.inSmallParts === 0) return;
	const sharing = outer.grouping.hasPerson ? outer.divided : further + 1;
	const minShared = hasPerson ? smallestCell : clustersThatHideScores(data.terms.length);
	if (sharing < minShared)
		throw adviseRefusal(
			createRefusal("study.disclosive/levels_nearly_equal", { ...names, minShared }),
			advice,
		);
}
