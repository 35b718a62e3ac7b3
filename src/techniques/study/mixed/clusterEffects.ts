/**
 * The conditional modes of the random effects, on request, for clusters that have public names: organizations and the
 * listed levels of a column. A level's modes obey one linear equation for each term that is constant within its clusters.
 * A hidden mode could follow from the others, so one small cluster withholds them all.
 */

import { multiplyVector } from "#src/statistics/matrices.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import { refuseJob } from "../contract/addedKeys.ts";
import type { ExactSum, Steps } from "../contract/analysis.ts";
import type { ClusterEffects, GlmFit } from "../contract/answer.ts";
import { together } from "../contract/composition.ts";
import { splitByLengths } from "../contract/lists.ts";
import { raiseMaximum, type Scans, valuesFrom } from "../contract/scan.ts";
import type { StudySetting, StudyTable } from "../contract/table.ts";
import { createFinding } from "../findings/shared.ts";
import { combinations } from "../formula/contrasts.ts";
import { type GlmModel, rowReader } from "../regression/glmModel.ts";
import type { StatedGlm } from "../regression/keys.ts";
import { preciseSum } from "../regression/preciseSum.ts";
import { isSmall } from "../regression/smallCounts.ts";
import { measureClusters } from "./clusterSizes.ts";
import { describeLevelSums, findCoordinates, type Level } from "./componentCoordinates.ts";
import type { ComponentProblem } from "./componentLikelihood.ts";
import type { ComponentFit } from "./componentSearch.ts";
import { regressOnEffects } from "./crossProducts.ts";
import { type Grouping, indexGrouping, readCodes } from "./groupings.ts";
import { sumOuterClusters } from "./levelSums.ts";

export const MAX_EFFECT_SUMS = 2;
/** Combinations of a grouping's listed labels. Every organization has a place in the sum for each. */
const MAX_LABELS = 1000;

type Request = Pick<StatedGlm, "clusterEffects">;

/** Whether the answer gives the effects of the grouping's clusters, unless one is small. */
export function reportsEffects({ hasPerson, columns }: Grouping, { clusterEffects }: Request): boolean {
	return clusterEffects === true && !hasPerson && columns.every(({ levels }) => levels !== undefined);
}

/**
 * Returns the most words in the sum of the effects.
 * @throws AlthingError `job.invalid` if the job asks for effects that it cannot get
 */
export function countEffectWords(
	groupings: readonly Grouping[],
	effects: number,
	request: Request,
	setting: StudySetting,
): number {
	const labels = groupings.filter((one) => reportsEffects(one, request)).map(countLabels);
	if (request.clusterEffects && labels.length === 0)
		throw refuseJob(
			"`clusterEffects` needs a random term whose clusters have public names: organizations, or a column under the schema's `clusters` that is also a category under `features`. A person's effects are never reported. Remove the key.",
		);
	if (labels.some((count) => count > MAX_LABELS))
		throw refuseJob(
			`\`clusterEffects\` takes at most ${MAX_LABELS} combinations of listed labels. Remove the key.`,
		);
	return 2 * setting.organizations.length * sumOf(labels) * (1 + effects);
}

function countLabels({ columns }: Grouping): number {
	return columns.reduce((count, { levels }) => count * levels!.length, 1);
}

export interface ReportedLevel extends Level {
	readonly hasSmallCluster: boolean;
}

/** Finds the levels to report. A cluster is also small if only a few of its units differ in the outcome or in a slope. */
export function* guardEffects(
	{ data }: GlmModel,
	levels: readonly Level[],
	request: Request,
): Steps<ExactSum, ReportedLevel[]> {
	const reported = levels.filter(({ grouping }) => reportsEffects(grouping, request));
	if (reported.length === 0) return [];

	// One level's modes add up to those of the level around it, so its cells are those of both levels' slopes.
	const slopes = levels.flatMap(({ blocks }) => blocks.flat().flatMap(({ values }) => values ?? []));
	const columns = [(block: StudyTable) => data.frameOf(block).y, ...slopes];
	function* scans(): Scans<Float64Array> {
		const flags = new Float64Array(reported.length);
		for (const [at, { grouping }] of reported.entries()) {
			const clusters = yield* measureClusters(data, yield* indexGrouping(data, grouping), columns);
			flags[at] = Number(
				clusters.some(({ units, smallCells }) => isSmall(units, data.smallestCell) || smallCells.length > 0),
			);
		}
		return flags;
	}
	const sites = yield {
		name: "small clusters",
		length: reported.length,
		span: "counts",
		...valuesFrom(scans),
	};
	return reported.map((level, at) => ({ ...level, hasSmallCluster: sites[at]! > 0 }));
}

/** How an organization finds the modes of one level. */
export interface Modes {
	/** For each effect, a size that the modes rarely exceed. */
	readonly sizes: readonly number[];
	/** Returns the modes of each cluster, in the order of {@link indexGrouping}. */
	find(): Scans<readonly ArrayLike<number>[]>;
}

/** Returns the field `clusterEffects`, or no field if no level is reported. */
export function* sumEffects(
	model: GlmModel,
	levels: readonly ReportedLevel[],
	setting: StudySetting,
	describeModes: (level: Level) => Modes,
): Steps<ExactSum, Pick<GlmFit, "clusterEffects">> {
	if (levels.length === 0) return {};
	const steps = levels.map((level) => sumLevelEffects(model, level, setting, describeModes(level)));
	return { clusterEffects: yield* together(steps) };
}

function* sumLevelEffects(
	{ data }: GlmModel,
	{ grouping, blocks, hasSmallCluster }: ReportedLevel,
	{ organizations, smallestCell }: StudySetting,
	{ sizes, find }: Modes,
): Steps<ExactSum, ClusterEffects> {
	const named = { group: grouping.name, terms: blocks.flat().map(({ name }) => name) };
	if (hasSmallCluster)
		return { ...named, withheld: createFinding("study.withheld/small_cluster", { smallestCell }) };

	const labels = combinations(grouping.columns.map(({ levels }) => levels!));
	const width = 1 + sizes.length;
	const length = organizations.length * labels.length * width;
	function* scans(): Scans<Float64Array> {
		const { size, locate } = yield* indexGrouping(data, grouping);
		const { maxima: places } = yield {
			maxima: size,
			add(block, tally) {
				const codes = readCodes(grouping, block, data.frameOf(block));
				for (const [row, cluster] of locate(block).entries()) {
					const place = codes.reduceRight(
						(later, column, j) => later * grouping.columns[j]!.levels!.length + column[row]!,
						block.organization,
					);
					raiseMaximum(tally, cluster, place);
				}
			},
		};
		const modes = yield* find();
		const values = new Float64Array(length);
		for (const [cluster, place] of places.entries())
			if (place >= 0) values.set([1, ...Array.from(modes[cluster]!)], place * width);
		return values;
	}
	const span = new Float64Array(length).map((_, at) => 64 * (sizes[(at % width) - 1] ?? 1));
	const { total } = yield* preciseSum(
		{ name: "cluster effects", length, span, ...valuesFrom(scans) },
		organizations.length,
	);

	const places = organizations.flatMap((site) => labels.map((own) => ({ site, labels: own })));
	const clusters = places.flatMap((place, at) =>
		total[at * width]! > 0.5
			? [{ ...place, estimates: [...total.subarray(at * width + 1, (at + 1) * width)] }]
			: [],
	);
	return { ...named, clusters };
}

/** In a linear model, the modes are the best linear unbiased predictions. */
export function sumLinearEffects(
	{ model, levels }: ComponentProblem,
	fit: ComponentFit,
	reported: readonly ReportedLevel[],
	setting: StudySetting,
): Steps<ExactSum, Pick<GlmFit, "clusterEffects">> {
	const coordinates = findCoordinates(levels, model.data.records, fit.covariances);
	const readRows = (block: StudyTable) => {
		const read = rowReader(model, model.data.frameOf(block), fit.beta);
		return (row: number, columns: Float64Array) => {
			const { residual, variance: weight } = read(row);
			columns[0] = residual / weight;
			return weight;
		};
	};
	const sums = describeLevelSums(model, levels, coordinates, { count: 1, readRows });

	return sumEffects(model, reported, setting, ({ blocks }) => {
		const depth = levels.findIndex((level) => level.blocks === blocks);
		const first = depth === 0 ? 0 : levels[0]!.blocks.length;
		const lengths = blocks.map(({ length }) => length);
		const toOwnScale = (modes: Float64Array) =>
			splitByLengths(modes, lengths).flatMap((own, block) => [
				...multiplyVector(coordinates[first + block]!.toOwnScale, own),
			]);
		function* find(): Scans<number[][]> {
			const found: number[][] = [];
			for (const { products, index, parts } of yield* sumOuterClusters(sums)) {
				const outer = regressOnEffects(products, sums.levels.at(-1)!);
				if (depth === levels.length - 1) {
					found[index] = toOwnScale(outer);
					continue;
				}
				const toResidual = Float64Array.of(...outer.map((mode) => -mode), 1);
				for (const part of parts)
					found[part.index] = toOwnScale(
						multiplyVector(regressOnEffects(part.products, sums.levels[0]!), toResidual),
					);
			}
			return found;
		}
		const sizes = blocks.flatMap((block, at) =>
			block.map((_, j) => Math.sqrt(Math.abs(fit.components[first + at]![j * block.length + j]!)) || 1),
		);
		return { sizes, find };
	});
}
