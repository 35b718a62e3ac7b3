/** Counts the records and events in the cells of a design's factors, and decides whether the events stay hidden. */
import type { Counted } from "../contract/counts.ts";
import type { StudySetting } from "../contract/table.ts";
import { nameLevel } from "../formula/levelNames.ts";
import type { Design, Frame } from "../formula/types.ts";
import type { Guarded } from "../regression/guards.ts";
import { isSmall, unitsByPart } from "../regression/smallCounts.ts";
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

export function countGroups({ factors }: Design): number {
	return factors[0]?.levels.length ?? 1;
}

export function findGroup({ levels }: Frame, row: number): number {
	return levels[0]?.[row] ?? 0;
}

/** Returns, for one group after another, its numbers of units with an event and with a record without one. */
export function countUnitsByGroup(frame: Frame, groups: number): Float64Array {
	const partOf = (_: Frame, row: number) => 2 * findGroup(frame, row) + Number(frame.y[row] === 0);
	return unitsByPart(frame, { parts: 2 * groups, partOf });
}

/**
 * Whether a group's events are a small cell. Those of all groups are then hidden, because the others could be subtracted
 * from a total.
 * @param totals as {@link countUnitsByGroup} returns them
 * @param isBinary whether the records without an event follow from the events
 */
export function hasSmallGroup(
	totals: Float64Array,
	isBinary: boolean,
	{ smallestCell }: StudySetting,
): boolean {
	return totals.some((units, at) => (isBinary || at % 2 === 0) && isSmall(units, smallestCell));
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
