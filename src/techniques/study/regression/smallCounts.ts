import { createRefusal } from "../findings/shared.ts";
import type { StudyRefusal } from "../findings/table.ts";
import { quotedName } from "../formula/syntax.ts";
import type { Bounds, Design, DesignFactor, Frame } from "../formula/types.ts";

const MAX_PARAMETERS_PER_100_UNITS = 33;
const MAX_NAMED_LEVELS = 5;

/** A column of a frame: a term, the response, the offset or the weights. */
export interface Variable {
	readonly name: string;
	readonly bounds: Bounds;
	readonly isIndicator: boolean;
	at(frame: Frame, row: number): number;
}

/** A partition of the rows. No part may hold only a few units. */
export interface Partition {
	readonly subject: string;
	readonly parts: number;
	/** Returns the refusal for a partition with a small part, given the units in each part. */
	refuse(smallestCell: number, units: Float64Array): StudyRefusal;
	/** Returns -1 for a row that is in no part. */
	partOf(frame: Frame, row: number): number;
}

export function isSmall(count: number, smallestCell: number): boolean {
	return count > 0 && count < smallestCell;
}

/** Whether at least two levels would remain once the rare ones have joined common ones. */
export function canMergeLevels(units: Iterable<number>, smallestCell: number): boolean {
	return [...units].filter((count) => count >= smallestCell).length >= 2;
}

/** Returns the fewest units that several cells can have together. A person may be in all of them. */
export function unitsTogether(cells: readonly number[], hasPersons: boolean): number {
	return cells.reduce((all, units) => (hasPersons ? Math.max(all, units) : all + units), 0);
}

/** Returns the number of units that have at least one counted row. */
export function countUnitsWhere(
	rows: Pick<Frame, "unitStarts">,
	isCounted: (row: number) => boolean,
): number {
	return unitsByPart(rows, { parts: 1, partOf: (_, row) => (isCounted(row) ? 0 : -1) })[0]!;
}

/** Returns the number of units that have a row in each part. */
export function unitsByPart<Rows extends Pick<Frame, "unitStarts">>(
	frame: Rows,
	{ parts, partOf }: { readonly parts: number; partOf(frame: Rows, row: number): number },
): Float64Array {
	const counts = new Float64Array(parts);
	const lastUnit = new Int32Array(parts).fill(-1);
	for (let unit = 0; unit + 1 < frame.unitStarts.length; unit++)
		for (let row = frame.unitStarts[unit]!; row < frame.unitStarts[unit + 1]!; row++) {
			const part = partOf(frame, row);
			if (part < 0 || lastUnit[part] === unit) continue;
			lastUnit[part] = unit;
			counts[part]!++;
		}
	return counts;
}

/** Returns each factor's levels, in the design's order, and then the cells of each interaction of factors. */
export function factorPartitions(
	{ factors, terms }: Design,
	readsLevels = false,
): (Partition & { readonly factors: number[] })[] {
	const crossed = terms
		.map(({ levels }) => levels.map(({ factor }) => factor))
		.filter((set) => set.length > 1);
	const sets = [...factors.map((_, f) => [f]), ...new Map(crossed.map((set) => [set.join(), set])).values()];
	return sets.map((set) => {
		const subject = set.map((f) => factors[f]!.name).join(":");
		return {
			subject,
			factors: set,
			parts: set.reduce((cells, f) => cells * factors[f]!.levels.length, 1),
			refuse: (smallestCell, units) =>
				set.length === 1
					? refuseRareLevels(factors[set[0]!]!, units, smallestCell, readsLevels)
					: createRefusal("study.disclosive/rare_combination", { subject, smallestCell }),
			partOf: (frame, row) =>
				set.reduce((cell, f) => cell * factors[f]!.levels.length + frame.levels[f]![row]!, 0),
		};
	});
}

/** Names the rare levels of a factor, whose counts the participants have seen. */
function refuseRareLevels(
	factor: DesignFactor,
	units: Float64Array,
	smallestCell: number,
	readsLevels: boolean,
): StudyRefusal {
	const { name, levels } = factor;
	const comparison = readsLevels ? undefined : suggestComparison(factor, units, smallestCell);
	const rare = levels.filter((_, level) => isSmall(units[level]!, smallestCell));
	return createRefusal("study.disclosive/rare_levels", {
		subject: name,
		smallestCell,
		levels: rare.slice(0, MAX_NAMED_LEVELS),
		hasMore: rare.length > MAX_NAMED_LEVELS,
		...(comparison !== undefined && { comparison }),
		canMerge: canMergeLevels(units, smallestCell),
	});
}

/**
 * Returns a term that compares one common level with all others, such as `I(stage == 'II')`. Returns undefined unless
 * a second level is common too, because the others could then still be rare together.
 */
function suggestComparison(
	{ column, levels }: DesignFactor,
	units: Float64Array,
	smallestCell: number,
): string | undefined {
	const [level, second] = levels.filter((_, index) => units[index]! >= smallestCell);
	if (column === undefined || level === undefined || second === undefined) return undefined;
	const literal = column.kind === "category" ? `'${level.replace(/['\\]/g, "\\$&")}'` : level;
	return `I(${quotedName(column.name)} == ${literal})`;
}

/** Its first part holds the rows in which the variable is not 0. An indicator's second part holds the others. */
export function nonzeroPartition({ name, isIndicator, at }: Variable): Partition {
	return {
		subject: name,
		parts: isIndicator ? 2 : 1,
		refuse: (smallestCell) => createRefusal("study.disclosive/rare_value", { subject: name, smallestCell }),
		partOf: (frame, row) => (at(frame, row) !== 0 ? 0 : isIndicator ? 1 : -1),
	};
}

export function refuseFewUnits(units: number, smallestCell: number): void {
	if (units >= smallestCell) return;
	throw createRefusal("study.disclosive/few_units", { smallestCell });
}

export function refuseManyParameters(parameters: number, units: number): void {
	if (100 * parameters <= MAX_PARAMETERS_PER_100_UNITS * units) return;
	throw createRefusal("study.disclosive/many_parameters", { maxPerUnit: MAX_PARAMETERS_PER_100_UNITS / 100 });
}
