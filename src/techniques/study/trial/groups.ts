/** The groups of rows in which an analysis sums its other values separately, and the numbers that it sums in them. */
import type { Census } from "./census.ts";
import type { Difference } from "./differences.ts";
import type { Part, Value } from "./parts.ts";
import type { Passes } from "./records.ts";
import type { Slice } from "./slice.ts";
import { isRegistered } from "./values.ts";

interface Level {
	readonly value: Value;
	readonly level: number;
}

/** The rows of a part that have one level, or several in a cell of an interaction. */
export interface Group {
	readonly part: Part;
	readonly levels: readonly Level[];
	/** The same in all parts that define it in the same way. */
	readonly key: string;
}

/** A few units that some values single out in a group. */
export interface GroupDifference extends Difference {
	readonly group: Group;
	readonly values: readonly Value[];
}

export function listGroups(part: Part, census: Census): Group[] {
	const levelsOf = (value: Value) => listLevels(value, census).map((level): Level => ({ value, level }));
	const interactions = new Map(
		part.values.flatMap(({ crossed }) => (crossed ? [[crossed.join(), crossed]] : [])),
	);
	const cells = [...interactions.values()].flatMap((factors) =>
		factors
			.map((factor) => part.values.filter(({ input }) => input === factor).flatMap(levelsOf))
			.reduce<Level[][]>((all, own) => all.flatMap((cell) => own.map((one) => [...cell, one])), [[]]),
	);
	return [...part.values.flatMap(levelsOf).map((one) => [one]), ...cells].map((levels) => ({
		part,
		levels,
		key: levels.map(({ value, level }) => `${value.key}=${level}`).join(),
	}));
}

/** A number with only two values divides the rows as an indicator does. */
function listLevels({ groups, part, index }: Value, census: Census): readonly number[] {
	return groups.length > 0 ? groups : [...(census.sizeOf(part).values[index]!.levels ?? [])];
}

/** Whether its sum in a group is more than a count, which is small in many ordinary cross-tabulations. */
export function isNumber(value: Value, census: Census): boolean {
	return listLevels(value, census).length === 0 && value.role !== "time" && value.role !== "strata";
}

/** A follow-up that ends on one day for nearly all who have no event is ordinary, so the outcome does not divide it. */
export function isSummedIn({ levels }: Group, { role }: Value): boolean {
	return role !== "exposure" || levels.every(({ value }) => value.role !== "outcome");
}

export function shareSource(one: Value, other: Value): boolean {
	return !one.sources.isDisjointFrom(other.sources);
}

/** Returns the test of whether a row of the slice is in the group. */
export function readGroup(
	{ part, levels }: Pick<Group, "part" | "levels">,
	slice: Slice,
): (row: number) => boolean {
	const { isIn, values } = slice.read(part);
	const tests = levels.map(({ value, level }) => ({ own: values[value.index]!, level }));
	return (row) => {
		for (const { own, level } of tests) if (own[row] !== level) return false;
		return isIn[row] === 1;
	};
}

/** Whether the part may sum its values in the group too, perhaps under another name or with another reference. */
export function readsGroup({ sources }: Part, { levels }: Group): boolean {
	return levels.every(({ value }) => !value.sources.isDisjointFrom(sources));
}

/** Returns the parts with the same rows that have the same group. */
export function listPartsWith({ part, levels }: Group, census: Census): Part[] {
	return census
		.partsLike(part)
		.filter(({ values }) => levels.every(({ value }) => values.some(({ key }) => key === value.key)));
}

/**
 * Drops the differences whose units are the few with a registered level in a registered group or with one outcome. The
 * submitter has not chosen those: an ordinary interaction, such as `sex:age`, is 0 for all others.
 */
export function* dropRareCells<One extends GroupDifference>(
	all: readonly One[],
	census: Census,
): Passes<One[]> {
	const cells = all.flatMap((difference) => {
		const { group, values } = difference;
		if (!group.levels.every(({ value }) => isRegistered(value) || value.role === "outcome")) return [];
		return group.part.values
			.filter((value) => isRegistered(value) && values.some((one) => shareSource(one, value)))
			.flatMap((value) => value.groups.map((level) => [...group.levels, { value, level }]))
			.map((levels) => ({ difference, part: group.part, levels, tags: [] as number[] }));
	});
	if (cells.length === 0) return [...all];

	yield (slice) => {
		for (const cell of cells) {
			census.requireTime();
			slice.addUnits(cell.tags, readGroup(cell, slice), census.few);
		}
	};
	const rare = cells.filter(
		({ difference, tags }) =>
			census.isFew(tags.length) && difference.chosen.every((tag) => tags.includes(tag)),
	);
	const ordinary = new Set(rare.map(({ difference }) => difference));
	return all.filter((one) => !ordinary.has(one));
}
