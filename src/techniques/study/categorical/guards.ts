/** The disclosure guards of an outcome with several levels. The fit's sums can be solved for each level's own totals. */
import { hasCode } from "#crypto/error.ts";
import type { ExactSum, RowWeights, Steps } from "../contract/analysis.ts";
import type { StudySetting } from "../contract/table.ts";
import { createRefusal } from "../findings/shared.ts";
import type { Frame } from "../formula/types.ts";
import { errorsOf } from "../regression/glmFit.ts";
import { type Guarded, guard, guardLength, MAX_GUARD_SUMS } from "../regression/guards.ts";
import { clusterGuardSums, guardErrorClusters } from "../regression/localGuards.ts";
import {
	factorPartitions,
	isSmall,
	type Partition,
	refuseManyParameters,
	unitsByPart,
	unitsTogether,
} from "../regression/smallCounts.ts";
import { guardCells } from "./cellGuard.ts";
import { type CategoricalDesign, MIN_LEVELS, type Outcome } from "./design.ts";
import { categoricalFindings } from "./findings.ts";

export interface GuardedLevels extends Guarded {
	/** The indices of the outcome's levels that have records, in their order. */
	readonly levels: readonly number[];
	/** The records of each of those. */
	readonly levelRecords: readonly number[];
	/** As {@link guardCells} returns them. */
	readonly groups: readonly (readonly number[])[];
}

export function countGuardSums({ design }: CategoricalDesign): number {
	return MAX_GUARD_SUMS + clusterGuardSums(design) + 2;
}

/** Returns the words of the longest sum of {@link guardLevels}. */
export function countGuardWords({ design, outcome: { levels } }: CategoricalDesign): number {
	const parts = factorPartitions(design).reduce((sum, one) => sum + one.parts, 3 * design.terms.length);
	return Math.max(guardLength(design, 3 * levels.length), parts * levels.length);
}

/** @throws AlthingError `study.disclosive`, `study.outcome`, `study.empty_level`, and as {@link guardErrorClusters} */
export function* guardLevels(
	model: CategoricalDesign,
	setting: StudySetting,
	weights: RowWeights | undefined,
): Steps<ExactSum, GuardedLevels> {
	const { design, outcome, countParameters } = model;
	const byLevel = partitionByLevel(outcome);
	const local = (frame: Frame) => {
		const records = new Float64Array(byLevel.parts);
		for (const level of frame.y) records[level]!++;
		return [...records, ...unitsByPart(frame, byLevel)];
	};
	const extra = { length: 2 * byLevel.parts, local };
	const options = { design, setting, weights, guardsResponse: false, partitions: [byLevel], extra };
	const guarded = yield* guard(options);

	const levels = listOccupied(outcome, guarded.extra);
	const parameters = countParameters(levels.length, guarded.terms.length);
	const units = levels.map((level) => guarded.extra[byLevel.parts + level]!).sort((a, b) => b - a);
	refuseFewEvents(outcome, parameters, unitsTogether(units.slice(1), guarded.units < guarded.records));

	const data = yield* guardErrorClusters(guarded, options, undefined, parameters);
	const levelRecords = levels.map((level) => data.extra[level]!);
	const { needsRobust, isRobust } = errorsOf(model, data, weights);
	const isWeighted = needsRobust || isRobust || design.weights !== undefined;
	const groups = yield* guardCells(data, model, { levels, levelRecords, isWeighted });
	return {
		...data,
		levels,
		levelRecords,
		groups,
		warnings: [...data.warnings, ...warnOfUnusedLevels(outcome, levels)],
	};
}

function partitionByLevel({ name, levels }: Outcome): Partition {
	return {
		subject: name,
		parts: levels.length,
		partOf: ({ y }, row) => y[row]!,
		refuse: (smallestCell, units) =>
			categoricalFindings.refuse("study.disclosive/outcome_levels", {
				subject: name,
				levels: levels.filter((_, level) => isSmall(units[level]!, smallestCell)),
				smallestCell,
			}),
	};
}

function listOccupied({ name, levels, isChosen, unordered = 0 }: Outcome, records: Float64Array): number[] {
	const occupied = [...levels.keys()].filter((level) => records[level]! > 0);
	const unlisted = occupied.filter((level) => level >= levels.length - unordered);
	if (unlisted.length > 0)
		throw categoricalFindings.refuse("study.outcome/unordered_levels", {
			outcome: name,
			levels: unlisted.map((level) => levels[level]!),
		});
	if (occupied.length < MIN_LEVELS)
		throw categoricalFindings.refuse("study.outcome/few_levels", { outcome: name });
	if (isChosen && occupied[0] !== 0)
		throw createRefusal("study.empty_level/reference", { factor: name, level: levels[0]! });
	return occupied;
}

/** A number's levels are all integers within its bounds, so nobody expects each of them to occur. */
function warnOfUnusedLevels({ name, levels, column, unordered = 0 }: Outcome, occupied: readonly number[]) {
	const unused = levels.slice(0, levels.length - unordered).filter((_, level) => !occupied.includes(level));
	if (unused.length === 0 || (column?.kind === "number" && column.listed === undefined)) return [];
	return [categoricalFindings.create("study.unused_levels", { outcome: name, levels: unused })];
}

/** @param events the units outside the outcome's most common level */
function refuseFewEvents({ name }: Outcome, parameters: number, events: number): void {
	try {
		refuseManyParameters(parameters, events);
	} catch (error) {
		if (!hasCode(error, "study.disclosive")) throw error;
		throw categoricalFindings.refuse("study.disclosive/outcome_parameters", { outcome: name, parameters });
	}
}
