/**
 * Finds a level with a few units that one analysis merges with others, and that other sums separate from them. The guards
 * count only the merged level, so they do not protect the difference.
 */
import { type Census, distinctBy } from "./census.ts";
import { type Coding, hasUnion, listGroup, UNLISTED } from "./codings.ts";
import type { Finding } from "./findings.ts";
import type { Part } from "./parts.ts";
import type { Passes } from "./records.ts";

interface Use {
	readonly part: Part;
	readonly coding: Coding;
}

interface Merge extends Use {
	readonly groups: readonly number[];
	/** The other uses of the column. One of each pair belongs to the study on trial. */
	readonly others: readonly Use[];
	/** For each state, the tags of the part's units that have it, up to the smallest cell. */
	readonly units: readonly number[][];
}

export function* findSplitMerges(census: Census): Passes<Finding[]> {
	const merges = listMerges(census);
	if (merges.length === 0) return [];

	yield (slice) => {
		for (const { part, coding, units } of merges) {
			census.requireTime();
			const [{ isIn }, codes] = [slice.read(part), slice.codes.get(coding.column.name)!];
			const least = coding.column.kind === "category" ? UNLISTED : Number.NEGATIVE_INFINITY;
			for (const [state, code] of coding.states.entries()) {
				// Adding 0 turns -0 into 0.
				const hasState = (row: number) =>
					isIn[row] === 1 && Object.is(Math.max(codes[row]!, least) + 0, code);
				slice.addUnits(units[state]!, hasState, census.smallestCell);
			}
		}
	};
	return merges.flatMap((merge) => [...merge.units.keys()].flatMap((state) => judge(merge, state, census)));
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
		return others.length === 0 ? [] : { part, coding, groups, others, units: states.map((): number[] => []) };
	});
}

/** Merges by count follow the order of the groups, so two with one order never give a rare level different neighbors. */
function isSameCoding(one: Coding, other: Coding): boolean {
	return other.role === "counted" && [one.states, one.groups].join() === [other.states, other.groups].join();
}

function judge(merge: Merge, state: number, census: Census): Finding[] {
	const { part, coding, units, others } = merge;
	if (!census.isFew(units[state]!.length)) return [];

	const partners = listPartners(merge, state, census.smallestCell);
	for (const other of others) {
		census.requireTime();
		const chosen = listSeparated(merge, state, partners, other.coding).flatMap((one) => units[one]!);
		if (!census.isFew(chosen.length)) continue;

		const column = coding.column.name;
		const facts = {
			code: "split_merge",
			units: census.countUnits(chosen.length),
			column,
			merged: { name: coding.name, analysis: part.name.analysis },
			other: { name: other.coding.name, analysis: other.part.name.analysis },
		} as const;
		const origin = [census.originOf([part]), column, state].join();
		return [{ facts, sides: [[part], [other.part]], units: chosen.length, chosen, topic: column, origin }];
	}
	return [];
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
