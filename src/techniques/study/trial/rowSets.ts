/** Finds sets of rows that are small, or that differ by a few units. Missing values excuse a difference that the gate hides. */
import type { Census } from "./census.ts";
import { type Difference, findSubtraction, isAlreadyRevealed } from "./differences.ts";
import { digestOf } from "./digest.ts";
import type { Finding } from "./findings.ts";
import type { Part, Value } from "./parts.ts";
import type { Passes } from "./records.ts";
import type { Slice } from "./slice.ts";
import { nameValue } from "./values.ts";

/** A part's rows, or those in which one of its indicators has a level. */
interface RowSet {
	readonly part: Part;
	readonly units: number;
	readonly group?: { readonly value: Value; readonly level: number };
}

interface Pair {
	readonly one: Part;
	readonly other: RowSet;
	/** The units in only one of the two sets. */
	readonly differing: number[];
}

type RowDifference = Difference & Pair;

export function* findSmallSets(census: Census): Passes<Finding[]> {
	const small = census.sets
		.filter((part) => part.isNew && census.isFew(census.sizeOf(part).units))
		.map((part) => ({
			part,
			sides: [census.partsLike(part)],
			units: census.sizeOf(part).units,
			chosen: [] as number[],
		}))
		.filter((one) => !isAlreadyRevealed(one, [one]));
	if (small.length === 0) return [];

	yield (slice) => {
		for (const { part, chosen } of small) {
			const { isIn } = slice.read(part);
			slice.addUnits(chosen, (row) => isIn[row] === 1, census.few);
		}
	};
	return small.map(({ part, ...difference }) => ({
		...difference,
		facts: { code: "small_set", units: census.countUnits(difference.units), part: part.name },
		// Each column of a Table 1 would repeat the finding.
		topic: digestOf(part.name.analysis),
		origin: census.originOf([part]),
	}));
}

export function* findNearSets(census: Census): Passes<Finding[]> {
	const own = yield* differencesOf(census, () => newPairs(census));
	const suspects = own.filter((one) => one.chosen.length > 0 && !isAlreadyRevealed(one, own));
	// Pairs of accepted sets show which differences are not new. A study without a suspect never pays for them.
	const known = [
		...own,
		...(suspects.length > 0 ? yield* differencesOf(census, () => acceptedPairs(census)) : []),
	];

	const findings = suspects
		.filter((one) => !isAlreadyRevealed(one, known))
		.map(
			({ one, other, sides, units, chosen }): Finding => ({
				sides,
				units,
				chosen,
				facts: {
					code: "near_sets",
					units: census.countUnits(units),
					one: one.name,
					other: other.part.name,
					group: other.group && { value: nameValue(other.group.value), level: other.group.level },
					chosen: chosen.length,
				},
				topic: digestOf(one.name.analysis) + digestOf(other.part.name.analysis),
				origin: [census.originOf([one, other.part]), other.group?.value.key, other.group?.level].join(),
			}),
		);
	const ordinary = own.filter(({ other, chosen }) => !other.group && chosen.length === 0);
	return [...findings, ...ordinary.flatMap((pair) => judgeMissing(pair, census))];
}

/** The gate does not hide what missing values leave between a study and another kind of job, or unrelated conditions. */
function judgeMissing({ one, other, differing, units }: RowDifference, census: Census): Finding | [] {
	// Sets that small are findings of their own.
	if ([one, other.part].every((part) => census.isFew(census.sizeOf(part).units))) return [];
	const parts = findSubtraction(one, other.part, census);
	if (parts === undefined) return [];
	const [own, its] = parts;
	return {
		sides: [[own], [its]],
		units,
		chosen: differing,
		facts: { code: "near_jobs", units: census.countUnits(units), one: own.name, other: its.name },
		topic: digestOf(own.name.analysis) + digestOf(its.name.analysis),
		origin: `${census.originOf(parts)} ${[...differing].sort()}`,
	};
}

/** Yields the pairs with a set or a group of the study on trial, if their sizes differ by at most a few. */
function* newPairs(census: Census): Generator<Pair> {
	const sets = census.sets.map((part): RowSet => ({ part, units: census.sizeOf(part).units }));
	const groups = census
		.distinctValues(({ groups }) => groups.length > 0)
		.flatMap((value) => {
			const { groupUnits } = census.sizeOf(value.part).values[value.index]!;
			return value.groups.map(
				(level, at): RowSet => ({ part: value.part, units: groupUnits[at]!, group: { value, level } }),
			);
		});
	const newGroups = groups.filter(({ part }) => part.isNew);

	for (const [index, { part: one, units }] of sets.entries()) {
		// Two small groups are alike by chance.
		const matches = ({ part }: RowSet) => units > 4 * census.few && census.sizeOf(part).units > units;
		for (const other of one.isNew ? [...sets.slice(index + 1), ...groups] : newGroups)
			if (Math.abs(other.units - units) <= census.few && (!other.group || matches(other)))
				yield { one, other, differing: [] };
	}
}

function* acceptedPairs(census: Census): Generator<Pair> {
	const sets = census.sets
		.filter((part) => !part.isNew && census.partsLike(part).some(({ isAccepted }) => isAccepted))
		.map((part) => ({ part, units: census.sizeOf(part).units }))
		.sort((one, other) => one.units - other.units);

	for (const [index, { part: one, units }] of sets.entries())
		for (let at = index + 1; at < sets.length && sets[at]!.units - units <= census.few; at++)
			yield { one, other: sets[at]!, differing: [] };
}

/** One pass finds the near pairs, and a second one why they differ. */
function* differencesOf(census: Census, candidates: () => Generator<Pair>): Passes<RowDifference[]> {
	const { few } = census;
	const near = yield* census.nearPairs(candidates, (pair, slice) =>
		slice.addUnits(pair.differing, differsIn(pair, slice), few),
	);
	if (near.length === 0) return [];

	// For a group, `excluded` has the units of its part that the first set excludes, and not for a missing value.
	const pairs = near.map((pair) => ({ ...pair, chosen: [] as number[], excluded: [] as number[] }));
	const parts = [...new Set(near.flatMap(({ one, other }) => [one, other.part]))];
	const picked = new Map(parts.map((part) => [part, new Set<string>()]));
	yield (slice) => {
		const excused = new Map(parts.map((part) => [part, slice.lacking(census.completeIn(part))]));
		for (const [part, names] of picked)
			for (const name of pickedColumns(census, part, slice, excused.get(part)!)) names.add(name);

		for (const pair of pairs) {
			census.requireTime();
			const { one, other } = pair;
			const [inOwn, inOther] = [slice.read(one).isIn, slice.read(other.part).isIn];
			const [lacksOwn, lacksOther] = [excused.get(one)!, excused.get(other.part)!];
			const differs = differsIn(pair, slice);
			slice.addUnits(
				pair.chosen,
				(row) => differs(row) && (inOwn[row] === 1 ? lacksOther : lacksOwn)[row] === 0,
				few,
			);
			if (other.group)
				slice.addUnits(
					pair.excluded,
					(row) => inOwn[row] === 0 && inOther[row] === 1 && lacksOwn[row] === 0,
					few,
				);
		}
	};

	// Missing values do not account for a difference if one set has picked some of the rows that lack them.
	const adds = (part: Part, to: Part) => !picked.get(part)!.isSubsetOf(census.sizeOf(to).lacked);
	return pairs.flatMap(({ one, other, differing, chosen, excluded }) => {
		// A part differs from a group of its own rows by a rare level.
		if (other.group && excluded.length <= few) return [];

		const isPicked = !other.group && (adds(one, other.part) || adds(other.part, one));
		const others = other.group ? census.partsWith(other.group.value) : census.partsLike(other.part);
		const sides = [census.partsLike(one), others];
		return { one, other, differing, sides, units: differing.length, chosen: isPicked ? differing : chosen };
	});
}

function differsIn({ one, other: { part, group } }: Pair, slice: Slice): (row: number) => boolean {
	const inOwn = slice.read(one).isIn;
	const { isIn, values } = slice.read(part);
	if (group === undefined) return (row) => inOwn[row] !== isIn[row];

	const levels = values[group.value.index]!;
	return (row) => (inOwn[row] === 1) !== (isIn[row] === 1 && levels[row] === group.level);
}

/**
 * Returns the columns whose missing values the part reads, and then keeps some of their rows but not others.
 * @param isExcused 1 for each row that the part may have dropped for a missing value
 */
function pickedColumns(census: Census, part: Part, slice: Slice, isExcused: Uint8Array): string[] {
	const { isIn, isSelected } = slice.read(part);
	return [...part.conditions.union(part.sources).intersection(census.sizeOf(part).lacked)].filter((name) => {
		const isLeftOut = (row: number) =>
			isIn[row] === 0 && isExcused[row] === 0 && (isSelected[row] === 1 || part.conditions.has(name));
		return slice.gaps.get(name)?.some(isLeftOut);
	});
}
