/** Finds what nearCopies.ts finds, but among the rows of one group, whose own sums an analysis reveals. */
import { distinctBy } from "../contract/lists.ts";
import type { Census } from "./census.ts";
import { isAlreadyRevealed } from "./differences.ts";
import type { Finding } from "./findings.ts";
import {
	dropRareCells,
	type Group,
	type GroupDifference,
	isNumber,
	isSummedIn,
	listGroups,
	listPartsWith,
	readGroup,
	readsGroup,
	shareSource,
} from "./groups.ts";
import { requireRoomForPairs } from "./limits.ts";
import { AGREEMENT } from "./nearCopies.ts";
import type { Value } from "./parts.ts";
import type { Passes } from "./records.ts";
import { addVote, type Vote } from "./sizes.ts";
import type { Slice } from "./slice.ts";
import { isRegistered, isSame, nameValue } from "./values.ts";

/** A number of the study on trial, in one of its part's groups. */
interface Grouped extends Vote {
	readonly one: Value;
	readonly group: Group;
	/** The numbers that it may copy. */
	readonly others: readonly Value[];
}

interface Pair {
	readonly grouped: Grouped;
	/** Undefined stands for the usual value in the group. */
	readonly other: Value | undefined;
	/** The group's units in which they differ. */
	readonly differing: number[];
	/** The group's rows in which they agree. */
	agreeing: number;
}

export function* findGroupCopies(census: Census): Passes<Finding[]> {
	const all = listGrouped(census);
	const chosen = all.filter(({ one }) => !isRegistered(one));
	if (chosen.length > 0)
		yield (slice) => {
			for (const grouped of chosen) {
				census.requireTime();
				const isIn = readGroup(grouped.group, slice);
				const own = slice.read(grouped.one.part).values[grouped.one.index]!;
				for (let row = 0; row < own.length; row++) if (isIn(row)) addVote(grouped, own[row]!);
			}
		};

	const near = yield* census.nearPairs(
		() => generatePairs(all),
		(pair, slice) => compare(pair, slice, census.few),
	);
	// In a small group, a few equal values are chance.
	const suspects = near
		.filter(({ differing, agreeing }) => agreeing > AGREEMENT * differing.length)
		.map((pair) => describePair(pair, census))
		.filter((one) => one.sides.every((parts) => parts.length > 0) && !isAlreadyRevealed(one, [one]));
	return yield* dropRareCells(suspects, census);
}

function listGrouped(census: Census): Grouped[] {
	const numbers = census.distinctValues((value) => isNumber(value, census));
	const expressions = numbers.filter((value) => !isRegistered(value));
	if (expressions.length === 0) return [];

	const all: Grouped[] = [];
	for (const part of census.parts.filter(({ isNew }) => isNew)) {
		const groups = listGroups(part, census);
		const { selectionPrint } = census.sizeOf(part);
		for (const one of part.values.filter((value) => isNumber(value, census))) {
			census.requireTime();
			const others = (isRegistered(one) ? expressions : numbers).filter(
				(other) =>
					other.key !== one.key &&
					census.sizeOf(other.part).selectionPrint === selectionPrint &&
					shareSource(one, other),
			);
			if (isRegistered(one) && others.length === 0) continue;
			for (const group of groups.filter((group) => isSummedIn(group, one)))
				requireRoomForPairs(all.push({ one, group, others, usual: Number.NaN, lead: 0 }));
		}
	}
	return distinctBy(all, ({ one, group }) => [census.sizeOf(one.part).rowsPrint, one.key, group.key].join());
}

function* generatePairs(all: readonly Grouped[]): Generator<Pair> {
	for (const grouped of all) {
		const constant = isRegistered(grouped.one) ? [] : [undefined];
		for (const other of [...constant, ...grouped.others])
			yield { grouped, other, differing: [], agreeing: 0 };
	}
}

function compare(pair: Pair, slice: Slice, few: number): void {
	const { grouped, other } = pair;
	const { one, group, usual } = grouped;
	const isIn = readGroup(group, slice);
	const ones = slice.read(one.part).values[one.index]!;
	const its = slice.read((other ?? one).part);
	const others = other && its.values[other.index]!;
	const differs = (row: number) => {
		if (its.isIn[row] === 0 || !isIn(row)) return false;
		if (!isSame(ones[row]!, others?.[row] ?? usual)) return true;
		// Two numbers that are both mostly 0 agree by chance.
		pair.agreeing += Number(others === undefined || ones[row] !== 0);
		return false;
	};
	slice.addUnits(pair.differing, differs, few);
}

function describePair(
	{ grouped: { one, group }, other, differing }: Pair,
	census: Census,
): Finding & GroupDifference {
	const values = other ? [one, other] : [one];
	const grouping = listPartsWith(group, census);
	const topic = [one.key, other?.key].sort().join();
	const units = census.countUnits(differing.length);
	const value = nameValue(one);
	return {
		group,
		values,
		sides: [
			census.partsWith(one).filter((part) => grouping.includes(part)),
			...(other ? [census.partsWith(other).filter((part) => readsGroup(part, group))] : []),
		],
		units: differing.length,
		chosen: differing,
		facts: {
			code: "within_group",
			units,
			group: group.levels.map(({ value }) => value.name),
			finding: other
				? { code: "near_copy", units, one: value, other: nameValue(other) }
				: { code: "near_constant", units, value },
		},
		topic,
		origin: topic + group.key + census.originOf(values.map(({ part }) => part)),
	};
}
