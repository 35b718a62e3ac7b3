/** Gives a kind the key `smallLevels`. It merges rare levels before the analysis runs, whose guards then apply unchanged. */

import { z } from "zod";
import { extendKeys, refuseJob } from "../contract/addedKeys.ts";
import type { ExactSum, RowWeights, Steps } from "../contract/analysis.ts";
import type { Counted } from "../contract/counts.ts";
import type { AnalysisKind, AnalysisSpec } from "../contract/kind.ts";
import { distinctBy, splitByLengths } from "../contract/lists.ts";
import type { StudySetting, StudyTable } from "../contract/table.ts";
import { createFinding } from "../findings/shared.ts";
import type { Grouping } from "../formula/columns.ts";
import { canMergeLevels, isSmall, unitsByPart } from "../regression/smallCounts.ts";

const MERGING_SUMS = 2;

const smallLevelsKey = z
	.literal("merge")
	.optional()
	.describe(
		"Merges rare levels instead of refusing the analysis. A level or group with fewer records or persons than `smallestCell` is merged with the nearest earlier level that is large enough, or else the nearest later one. The result names the merged levels. Only in an exact study.",
	);

const REVEALED = [
	"to merge rare levels, the number of records or persons with each level, however small; the answer names the rare ones",
	"all sums over a merged level; the rare level's own sums follow from them by subtraction if other sums cover the level that it joined, or if the reader's own organization holds all records of that level",
];

type Merges = NonNullable<Counted["mergedLevels"]>;
/** `common` is the level that the others join. */
type Choice = Merges[number] & { readonly common: string };

export function withSmallLevels(kind: AnalysisKind): AnalysisKind {
	const stated = kind.keys as unknown as z.ZodObject;
	if (!["formula", "time", "columns"].some((key) => key in stated.shape)) return kind;

	const noised: AnalysisKind["private"] = (spec, setting, bounds) => {
		if (spec.smallLevels === undefined) return kind.private!(spec, setting, bounds);
		throw refuseJob(
			"A differentially private study cannot merge rare levels, because it has no exact counts. It accepts rare levels as they are. Remove `smallLevels`.",
		);
	};
	return {
		...kind,
		keys: extendKeys(kind.keys, { smallLevels: smallLevelsKey }),
		...(kind.private && { private: noised }),
		reveals: (spec, setting) => [
			...(listFactors(kind, spec, setting).length > 0 ? REVEALED : []),
			...kind.reveals(spec, setting),
		],
		exact(spec, setting) {
			const analysis = kind.exact(spec, setting);
			const factors = listFactors(kind, spec, setting);
			if (factors.length === 0) return analysis;

			const length = factors.reduce((sum, { levels }) => sum + levels.length, 0);
			// Fewer groups may get a finer grid of times, and so a longer sum.
			const coarser = listCoarserLengths(kind, spec, setting, factors);
			return {
				maxSums: analysis.maxSums + MERGING_SUMS,
				maxLength: Math.max(analysis.maxLength, length, ...coarser),
				*steps(weights) {
					const select = selectComplete(kind, spec, setting, weights);
					const chosen = yield* chooseMerges(factors, select, setting);
					if (chosen.length === 0) return yield* analysis.steps(weights);

					const mergedLevels = chosen.map(({ factor, levels }) => ({ factor, levels }));
					const merged = { ...withMerged(setting, mergedLevels), commonLevels: chosen };
					const result = yield* kind.exact(spec, merged).steps(weights);
					const { smallestCell } = setting;
					const warnings = mergedLevels.map((one) =>
						createFinding("study.levels_merged", { ...one, smallestCell }),
					);
					return { ...result, mergedLevels, warnings: [...warnings, ...result.warnings] };
				},
			};
		},
	};
}

/** Returns the setting in which designs and groups have these levels merged. */
export function withMerged(setting: StudySetting, merged: Merges = []): StudySetting {
	const byFactor = [...Map.groupBy(merged, ({ factor }) => factor)];
	const merges = new Map(byFactor.map(([factor, groups]) => [factor, groups.map(({ levels }) => levels)]));
	return merges.size === 0 ? setting : { ...setting, merges };
}

/** Returns the factors and groups that the analysis may merge. Two levels must remain, so each has at least three. */
function listFactors(kind: AnalysisKind, spec: AnalysisSpec, setting: StudySetting): Grouping[] {
	if (spec.smallLevels === undefined) return [];

	const inputs = kind.summed(spec, setting).flatMap((set) => set.inputs ?? []);
	const factors = inputs.flatMap(({ name, columns, role, levels = [], values }) =>
		role === "counted" && columns.length > 0 && levels.length > 2 && values ? { name, levels, values } : [],
	);
	return distinctBy(factors, ({ name }) => name);
}

function listCoarserLengths(
	kind: AnalysisKind,
	spec: AnalysisSpec,
	setting: StudySetting,
	factors: readonly Grouping[],
): number[] {
	if (!("time" in spec)) return [];
	return factors.flatMap(({ name, levels }) =>
		levels.slice(2).map((_, at) => {
			const merged = withMerged(setting, [{ factor: name, levels: levels.slice(0, at + 2) }]);
			return kind.exact(spec, merged).maxLength;
		}),
	);
}

/** Returns the function that gives 1 for each row that the analysis would use. */
function selectComplete(
	kind: AnalysisKind,
	spec: AnalysisSpec,
	setting: StudySetting,
	weights: RowWeights | undefined,
) {
	const needs = kind.needs?.(spec, setting) ?? [];
	return (table: StudyTable): Uint8Array => {
		const columns = needs.map(({ values }) => values(table));
		const weight = weights?.(table);
		return new Uint8Array(table.rows).map((_, row) =>
			Number((weight?.[row] ?? 1) > 0 && columns.every((values) => Number.isFinite(values[row]))),
		);
	};
}

/** The units are counted first, as in the guards, because the counts of levels would describe each member of a tiny cohort. */
function* chooseMerges(
	factors: readonly Grouping[],
	select: (table: StudyTable) => Uint8Array,
	{ smallestCell }: StudySetting,
): Steps<ExactSum, Choice[]> {
	const count = (name: string, groupings: readonly Omit<Grouping, "name">[]): ExactSum => ({
		name,
		length: groupings.reduce((sum, { levels }) => sum + levels.length, 0),
		span: "counts",
		local(table) {
			const isComplete = select(table);
			const counts = groupings.flatMap(({ levels, values }) => {
				const own = values(table);
				const partOf = (_: StudyTable, row: number) => (isComplete[row] && own[row]! >= 0 ? own[row]! : -1);
				return [...unitsByPart(table, { parts: levels.length, partOf })];
			});
			return Float64Array.from(counts);
		},
	});

	const everyone = { levels: ["all"], values: ({ rows }: StudyTable) => new Float64Array(rows) };
	const [units = 0] = yield count("units to merge", [everyone]);
	if (units < smallestCell) return [];

	const totals = yield count("levels to merge", factors);
	const lengths = factors.map(({ levels }) => levels.length);
	return splitByLengths(totals, lengths).flatMap((counts, at) => {
		const { name, levels } = factors[at]!;
		return groupLevels(counts, smallestCell).map((group) => ({
			factor: name,
			levels: group.map((level) => levels[level]!),
			common: levels[group.find((level) => counts[level]! >= smallestCell)!]!,
		}));
	});
}

/**
 * Joins each rare level with the nearest common one before it, or with the first common one. It returns the groups of
 * several levels, and none unless two levels are common. The neighbor does not depend on which is smaller, so whatever
 * two analyses' merged levels differ by holds a level that one of them found common.
 */
export function groupLevels(units: Float64Array, smallestCell: number): number[][] {
	if (!canMergeLevels(units, smallestCell)) return [];

	const common = [...units.keys()].filter((level) => units[level]! >= smallestCell);
	const rare = [...units.keys()].filter((level) => isSmall(units[level]!, smallestCell));
	const byNeighbor = Map.groupBy(rare, (level) => common.findLast((one) => one < level) ?? common[0]!);
	return [...byNeighbor].map(([neighbor, own]) => [neighbor, ...own].sort((one, other) => one - other));
}
