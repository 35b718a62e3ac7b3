/** Counts the records and events in the cells of a design's factors, and decides which groups' events stay hidden. */
import type { Counted } from "../contract/counts.ts";
import type { StudySetting } from "../contract/table.ts";
import { nameLevel } from "../formula/levelNames.ts";
import type { Design, Frame } from "../formula/types.ts";
import type { Guarded } from "../regression/guards.ts";
import { isSmall, unitsByPart, unitsTogether } from "../regression/smallCounts.ts";
import { cellFindings } from "./findings.ts";

/** What the results of these analyses share. */
export interface GroupedEvents<Group extends EventGroup> extends Counted {
	readonly formula: string;
	/** The column whose levels are the groups, or else the formula's term. Absent if all records form one group. */
	readonly by?: string;
	/** The level of the outcome that counts as an event, if it has two. */
	readonly eventLevel?: string;
	readonly events: number;
	/** Those that have records, with the reference first. */
	readonly groups: readonly Group[];
}

export interface EventGroup {
	readonly group: string;
	readonly records: number;
	/** It is null if it is a small cell, or would reveal one by subtraction. So is all that follows from it. */
	readonly events: number | null;
}

/** One group's numbers of units with an event, and with a record without one. */
type Units = readonly [withEvent: number, without: number];

export function countGroups({ factors }: Design): number {
	return factors[0]?.levels.length ?? 1;
}

export function findGroup({ levels }: Frame, row: number): number {
	return levels[0]?.[row] ?? 0;
}

/** Returns the {@link Units} of one group after another. */
export function countUnitsByGroup(frame: Frame, groups: number): Float64Array {
	const partOf = (_: Frame, row: number) => 2 * findGroup(frame, row) + Number(frame.y[row] === 0);
	return unitsByPart(frame, { parts: 2 * groups, partOf });
}

/**
 * Returns whether each group's events are hidden. Beside the small groups, it hides those with the fewest events, until
 * the total less the shown groups covers at least two groups and is not small.
 * @param totals as {@link countUnitsByGroup} returns them
 * @param isBinary whether the records without an event follow from the events
 * @param hasRepeats whether a person has several records, and so may be in several groups
 */
export function chooseHiddenGroups(
	totals: Float64Array,
	isBinary: boolean,
	{ smallestCell }: StudySetting,
	hasRepeats: boolean,
): boolean[] {
	const units = Array.from(
		{ length: totals.length / 2 },
		(_, g): Units => [totals[2 * g]!, totals[2 * g + 1]!],
	);
	const sides = isBinary ? ([0, 1] as const) : ([0] as const);
	const areFew = (groups: readonly Units[]) =>
		sides.some((side) =>
			isSmall(
				unitsTogether(
					groups.map((one) => one[side]),
					hasRepeats,
				),
				smallestCell,
			),
		);

	const hidden = units.filter((one) => areFew([one]));
	for (const next of units.toSorted((a, b) => a[0] - b[0])) {
		if (hidden.length !== 1 && !areFew(hidden)) break;
		if (!hidden.includes(next)) hidden.push(next);
	}
	return units.map((one) => hidden.includes(one));
}

/** Returns the groups' names, and the fields of a result that the guards have found. */
export function describeCohort(guarded: Guarded, formula: string, { hasPersons }: StudySetting) {
	const { design, records, dropped, units, warnings } = guarded;
	const [factor] = design.factors;
	return {
		names: factor?.levels.map((level) => nameLevel(factor.column, level)) ?? ["all"],
		formula,
		...(factor && { by: factor.column?.name ?? factor.name }),
		...(design.response.levels && { eventLevel: design.response.levels[1] }),
		records,
		dropped,
		...(hasPersons && { persons: units }),
		warnings: [
			...warnings,
			...(units < records ? [cellFindings.create("study.repeated_persons/cells")] : []),
		],
	};
}
