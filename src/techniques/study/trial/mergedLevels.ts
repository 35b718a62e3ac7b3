/**
 * Finds a level with a few units that one analysis merges with others, and that other sums separate from them. The guards
 * count only the merged level, so they do not protect the difference.
 */
import { sumOf } from "#src/statistics/sumOf.ts";
import { distinctBy } from "../contract/lists.ts";
import { type Coding, findState, hasUnion, listGroup } from "../recoding/codings.ts";
import type { Census } from "./census.ts";
import type { Finding } from "./findings.ts";
import { AGREEMENT } from "./nearCopies.ts";
import type { Part } from "./parts.ts";
import type { Passes } from "./records.ts";
import type { Slice } from "./slice.ts";

interface Use {
	readonly part: Part;
	readonly coding: Coding;
}

/** Some rows whose sums an analysis reveals. */
interface RowGroup {
	readonly part: Part;
	readonly name: string;
	/** Equal for the groups of one variable, whose sums can be added up. */
	readonly variable: string;
	select(slice: Slice): (row: number) => boolean;
}

interface Merge extends Use {
	readonly groups: readonly number[];
	/** The other uses of the column. One of each pair belongs to the study on trial. */
	readonly others: readonly Use[];
	/** The groups and selections that other columns define, each with the part's rows in it by state. */
	readonly unrelated: readonly (RowGroup & { readonly rows: Uint32Array })[];
	/** For each state, the tags of the part's units that have it, up to the smallest cell. */
	readonly units: readonly number[][];
}

/** A merged level, which the pooled counts may make, and the groups of another variable that come closest to it. */
interface Cover {
	readonly merge: Merge;
	/** The state with a few units, and all states of the merged level. */
	readonly state: number;
	readonly joined: readonly number[];
	readonly other: readonly RowGroup[];
	/** The units in only one of the two. */
	readonly differing: number[];
	/** The rows in both, and in neither. */
	inside: number;
	outside: number;
}

export function* findSplitMerges(census: Census): Passes<Finding[]> {
	const merges = listMerges(census);
	if (merges.length === 0) return [];

	yield (slice) => {
		for (const { part, coding, units, unrelated } of merges) {
			census.requireTime();
			const { isIn } = slice.read(part);
			const states = slice.codes.get(coding.column.name)!.map((code) => findState(coding, code));
			for (const [state, tags] of units.entries())
				slice.addUnits(tags, (row) => isIn[row] === 1 && states[row] === state, census.smallestCell);
			for (const { select, rows } of unrelated) {
				const isInGroup = select(slice);
				for (const [row, state] of states.entries()) if (isIn[row] === 1 && isInGroup(row)) rows[state]!++;
			}
		}
	};

	const covers = yield* census.nearPairs(
		() => listCovers(merges, census),
		(cover, slice) => compareCover(cover, slice, census.few),
	);
	return [
		...merges.flatMap((merge) => [...merge.units.keys()].flatMap((state) => judge(merge, state, census))),
		...covers.flatMap(({ merge, state, other, differing, inside, outside }) => {
			const isClose = Math.min(inside, outside) > AGREEMENT * differing.length;
			const isSeparated = merge.units[state]!.some((tag) => differing.includes(tag));
			return isClose && isSeparated ? createFinding(merge, state, other[0]!, differing, census) : [];
		}),
	];
}

/** Pairs each level that a rare one may form with each other variable. */
function* listCovers(merges: readonly Merge[], census: Census): Generator<Cover> {
	for (const merge of merges) {
		const { coding, groups, units, unrelated } = merge;
		const variables = [...Map.groupBy(unrelated, ({ variable }) => variable).values()];
		for (const [state, own] of groups.entries()) {
			if (!census.isFew(units[state]!.length)) continue;

			const neighbors = new Set(listPartners(merge, state, census.smallestCell).map((one) => groups[one]!));
			if (listGroup(groups, state).length === 1) neighbors.delete(own);
			for (const neighbor of neighbors) {
				const [first, last] = [Math.min(own, neighbor), Math.max(own, neighbor)];
				const joined = [...groups.keys()].filter((one) => groups[one]! >= first && groups[one]! <= last);
				const countNeighbors = (rows: Uint32Array) =>
					sumOf(joined.map((one) => (one === state ? 0 : rows[one]!)));
				for (const all of variables) {
					const covering = all.filter(({ rows }) => 2 * countNeighbors(rows) > sumOf([...rows]));
					// Near copies compare a stated merge with each single group.
					const singles = coding.mergesRare ? covering.map((one) => [one]) : [];
					for (const other of covering.length > 1 ? [...singles, covering] : singles)
						yield { merge, state, joined, other, differing: [], inside: 0, outside: 0 };
				}
			}
		}
	}
}

function compareCover(cover: Cover, slice: Slice, few: number): void {
	const { merge, joined, other, differing } = cover;
	const { isIn } = slice.read(merge.part);
	const codes = slice.codes.get(merge.coding.column.name)!;
	const selectors = other.map(({ select }) => select(slice));

	const differs = (row: number) => {
		if (isIn[row] === 0) return false;
		const isJoined = joined.includes(findState(merge.coding, codes[row]!));
		if (isJoined !== selectors.some((isInGroup) => isInGroup(row))) return true;
		cover[isJoined ? "inside" : "outside"]++;
		return false;
	};
	slice.addUnits(differing, differs, few);
}

function listMerges(census: Census): Merge[] {
	const all = census.parts.flatMap((part) =>
		part.codings.flatMap((coding) => (coding.role === "tabulated" ? [] : { part, coding })),
	);
	// The columns of a Table 1, and the analyses of a long history, repeat the same few uses.
	const uses = distinctBy(all, ({ part, coding }) =>
		JSON.stringify([
			part.isNew,
			census.sizeOf(part).rowsPrint,
			coding,
			part.codings.flatMap(({ conditionKey }) => conditionKey ?? []),
		]),
	);
	const byColumn = Map.groupBy(uses, ({ coding }) => coding.column.name);

	return uses.flatMap(({ part, coding }) => {
		const { groups, role, mergesRare, column, states } = coding;
		if (groups === undefined || role !== "counted" || !(mergesRare || hasUnion(coding))) return [];

		census.requireTime();
		const own = new Set(part.codings.flatMap(({ conditionKey }) => conditionKey ?? []));
		const others = byColumn.get(column.name)!.filter((other) => {
			const { conditionKey } = other.coding;
			const isShared = conditionKey !== undefined && own.has(conditionKey);
			return (part.isNew || other.part.isNew) && !isShared && !isSameCoding(coding, other.coding);
		});
		const ofLevels = distinctBy(
			uses.filter(
				({
					part: its,
					coding: {
						groups,
						column: { name },
					},
				}) => (part.isNew || its.isNew) && groups !== undefined && name !== column.name,
			),
			({ coding }) => JSON.stringify([coding.column.name, coding.states, coding.groups]),
		).flatMap(listLevelGroups);
		const unrelated = [...ofLevels, ...listComputedGroups(part, census)].map((one) => ({
			...one,
			rows: new Uint32Array(states.length),
		}));
		if (others.length + unrelated.length === 0) return [];
		return { part, coding, groups, others, unrelated, units: states.map((): number[] => []) };
	});
}

function listLevelGroups({ part, coding }: Use): RowGroup[] {
	return [...new Set(coding.groups)].map((group) => ({
		part,
		name: coding.name,
		variable: [coding.column.name, coding.groups].join(),
		select(slice) {
			const codes = slice.codes.get(coding.column.name)!;
			return (row) => Object.is(coding.groups![findState(coding, codes[row]!)] ?? Number.NaN, group);
		},
	}));
}

/** Returns the groups and selections that no one column's levels describe, such as a range of a number. */
function listComputedGroups(merging: Part, census: Census): RowGroup[] {
	const isCompared = (part: Part) => merging.isNew || part.isNew;
	const indicators = census
		.distinctValues(({ part, registered }) => isCompared(part) && registered === undefined)
		.flatMap(({ part, name, input = name, index, groups }) =>
			groups.map(
				(group): RowGroup => ({
					part,
					name,
					variable: part.key + input,
					select(slice) {
						const values = slice.read(part).values[index]!;
						return (row) => values[row] === group;
					},
				}),
			),
		);

	const selecting = census.parts.filter((part) => isCompared(part) && hasComputedCondition(part));
	// The sums of the rows that a selection leaves out follow from the totals.
	const selections = distinctBy(selecting, (part) => census.sizeOf(part).selectionPrint).flatMap((part) =>
		[1, 0].map(
			(side): RowGroup => ({
				part,
				name: "where",
				variable: "where",
				select(slice) {
					const { isSelected } = slice.read(part);
					return (row) => isSelected[row] === side;
				},
			}),
		),
	);
	return [...indicators, ...selections];
}

function hasComputedCondition({ conditions, codings }: Part): boolean {
	// A number can have values between its levels.
	const coded = codings.filter((one) => one.conditionKey && one.groups && one.column.kind !== "number");
	return [...conditions].some((name) => !coded.some(({ column }) => column.name === name));
}

/** Merges by count follow the order of the groups, so two with one order never give a rare level different neighbors. */
function isSameCoding(one: Coding, other: Coding): boolean {
	return other.role === "counted" && [one.states, one.groups].join() === [other.states, other.groups].join();
}

function judge(merge: Merge, state: number, census: Census): Finding[] {
	const { units, others } = merge;
	if (!census.isFew(units[state]!.length)) return [];

	const partners = listPartners(merge, state, census.smallestCell);
	for (const other of others) {
		census.requireTime();
		const chosen = listSeparated(merge, state, partners, other.coding).flatMap((one) => units[one]!);
		const named = { part: other.part, name: other.coding.name };
		if (census.isFew(chosen.length)) return [createFinding(merge, state, named, chosen, census)];
	}
	return [];
}

function createFinding(
	{ part, coding }: Merge,
	state: number,
	other: Pick<RowGroup, "part" | "name">,
	chosen: number[],
	census: Census,
): Finding {
	const column = coding.column.name;
	const facts = {
		code: "split_merge",
		units: census.countUnits(chosen.length),
		column,
		merged: { name: coding.name, analysis: part.name.analysis },
		other: { name: other.name, analysis: other.part.name.analysis },
	} as const;
	const origin = [census.originOf([part]), column, state].join();
	return { facts, sides: [[part], [other.part]], units: chosen.length, chosen, topic: column, origin };
}

/** Returns the states that may share a merged level with this one. A group with enough units here is common when pooled. */
function listPartners({ coding, groups, units }: Merge, state: number, smallestCell: number): number[] {
	const isCommon = (group: number) =>
		groups.some((own, other) => own === group && units[other]!.length >= smallestCell);
	const own = groups[state]!;
	if (!coding.mergesRare || isCommon(own)) return listGroup(groups, state);

	const common = groups.filter(isCommon);
	const before = Math.max(...common.filter((group) => group < own));
	const after = Math.min(...common.filter((group) => group > own));
	const last = Number.isFinite(before) ? own : after;
	return [...groups.keys()].filter((other) => groups[other]! >= before && groups[other]! <= last);
}

/** Returns the states that another coding leaves with this one, if it separates them from some partners without a guard. */
function listSeparated(
	{ coding, groups }: Merge,
	state: number,
	partners: readonly number[],
	other: Coding,
): number[] {
	if (partners.length < 2) return [];
	if (other.groups === undefined) return [state];

	// Two jobs can list other levels of a number.
	const theirs = coding.states.map(
		(code) => other.groups![other.states.findIndex((one) => Object.is(one, code))] ?? Number.NaN,
	);
	const isDropped = Number.isNaN(theirs[state]);
	// Dropping a row for a missing value is ordinary, and the checks of row sets judge it.
	if (isDropped && state >= coding.levelCount) return [];

	const together = partners.filter((one) => Object.is(theirs[one], theirs[state]));
	const isSplit = partners.some((one) => one < coding.levelCount && !together.includes(one));
	const isCounted =
		other.role === "counted" &&
		!other.mergesRare &&
		!isDropped &&
		listGroup(theirs, state).every((one) => groups[one] === groups[state]);
	return isSplit && !isCounted ? together : [];
}
