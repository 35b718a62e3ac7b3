/** Finds an expression that equals a constant, and two values that equal each other, in all but a few units. */
import type { Coding } from "../recoding/codings.ts";
import { isBeyond } from "../survival/timeGrid.ts";
import type { Census } from "./census.ts";
import { type Difference, isAlreadyRevealed } from "./differences.ts";
import type { FindingFacts } from "./facts.ts";
import type { Finding } from "./findings.ts";
import type { Part, Value } from "./parts.ts";
import type { Passes } from "./records.ts";
import type { Slice } from "./slice.ts";
import { areMergesOfOneColumn, isDifferent, isRegistered, isSame, nameValue } from "./values.ts";

/** Two rare indicators differ in few rows by chance, so near copies must agree this many times as often on 0 and on 1. */
export const AGREEMENT = 4;

interface Pair {
	readonly one: Value;
	/** Undefined stands for the first one's usual value. */
	readonly other: Value | undefined;
	/** Whether one of two indicators is compared with the other's opposite. */
	readonly isOpposite: boolean;
	/** The units that have both values, and in which they differ. */
	readonly differing: number[];
	/** The rows in which they agree on another value than 0, and than 1. */
	notZero: number;
	notOne: number;
	/** Present if only one of them ends at a horizon. */
	readonly horizon: Horizon | undefined;
	/** For an indicator alone, the registered columns that are 0 exactly where it has its usual value. */
	readonly zeroColumns: Set<string>;
}

interface Horizon {
	readonly cut: Value;
	readonly other: Value;
	/** Whether the other value is the same event, over the whole follow-up. */
	isWhole: boolean;
	/** The units that have both values, and are followed beyond the horizon. */
	readonly beyond: number[];
}

interface ValueDifference extends Required<Difference>, Pick<Pair, "isOpposite"> {
	readonly values: readonly [Value] | readonly [Value, Value];
}

export function* findNearCopies(census: Census): Passes<(Finding & { readonly values: readonly Value[] })[]> {
	const own = yield* differencesOf(census, () => newPairs(census));
	const suspects = own.filter((one) => !isAlreadyRevealed(one, own));
	// The same values in accepted jobs show which differences are not new.
	const known = [...own, ...(yield* differencesOf(census, () => acceptedPairs(census, suspects)))];

	return suspects
		.filter((one) => !isAlreadyRevealed(one, known))
		.map((difference) => {
			const { values, subject, isOpposite } = difference;
			const [one, other] = values;
			const units = census.countUnits(difference.units);
			const facts: FindingFacts = other
				? {
						code: "near_copy",
						units,
						one: nameValue(one),
						other: nameValue(other),
						...(isOpposite && { isOpposite }),
					}
				: { code: "near_constant", units, value: nameValue(one) };
			return {
				...difference,
				facts,
				topic: subject,
				origin: subject + census.originOf(values.map(({ part }) => part)),
			};
		});
}

function comparedValues(census: Census, isWanted: (value: Value) => boolean): Value[] {
	return census.distinctValues(isWanted).filter(({ part }) => census.sizeOf(part).units > census.few);
}

function* newPairs(census: Census): Generator<Pair> {
	const own = comparedValues(census, ({ part }) => part.isNew);
	const others = comparedValues(census, () => true).filter(({ part }) => !part.isNew);
	for (const [index, one] of own.entries()) {
		if (census.isChosen(one) && !one.isReference) yield pairOf(one, undefined);
		for (const other of [...own.slice(index + 1), ...others])
			if (other.key !== one.key && !isExempt(one, other, census)) yield* listPairs(one, other);
	}
}

function isExempt(one: Value, other: Value, census: Census): boolean {
	if (!isRegistered(one) || !isRegistered(other)) return isGuardedMerge(one, other, census);
	// The guards count a column's own levels. It differs from itself if only one of two jobs clamps it.
	if (one.registered!.name === other.registered!.name)
		return one.name !== other.name || isUnclamped(one) === isUnclamped(other);
	// A job of another technique counts as a summary of all its columns, and most wide tables have two that nearly agree.
	if (one.part.readJob === other.part.readJob && one.part.name.analysis.entry === undefined) return true;
	// Columns can agree by chance in the few rows that two sets share, whose sums do not subtract.
	return Math.abs(census.sizeOf(one.part).units - census.sizeOf(other.part).units) > census.few;
}

/** Two columns can code the same fact either way round, as `died` and `alive` do. */
function* listPairs(one: Value, other: Value): Generator<Pair> {
	yield pairOf(one, other);
	const areColumns = isRegistered(one) && isRegistered(other);
	const areIndicators = one.groups.length > 0 && other.groups.length > 0;
	if (areColumns && areIndicators) yield { ...pairOf(one, other), isOpposite: true };
}

/**
 * Whether both are levels of one column, and mergedLevels.ts or the guards judge their difference. A table hides a small
 * count instead of refusing it, so its levels are exempt only beside registered levels that the guards count, or that
 * their own tables hide together with the rest of the merged level.
 */
function isGuardedMerge(one: Value, other: Value, census: Census): boolean {
	if (!areMergesOfOneColumn([one, other])) return false;

	const { name } = one.registered!;
	const listUsers = (value: Value, isUse: (coding: Coding) => boolean) =>
		census
			.partsWith(value)
			.filter(({ codings }) => codings.some((own) => own.column.name === name && isUse(own)));
	const listTables = (value: Value) => listUsers(value, ({ role }) => role === "tabulated");
	const isProtected = (level: Value, merged: Value) =>
		isRegistered(level) &&
		listUsers(level, ({ mergesRare }) => mergesRare).length === 0 &&
		listTables(level).every((table) => hidesMerge(table, merged, census));
	return isProtected(one, other) || isProtected(other, one) || [one, other].flatMap(listTables).length === 0;
}

/** A table knows only the merges of its own job. */
function hidesMerge(table: Part, { registered, mergeKey }: Value, census: Census): boolean {
	const isSameMerge = (value: Value) =>
		value.mergeKey === mergeKey && value.registered?.name === registered!.name;
	return (
		table.hidesMergedLevels &&
		census.parts.some(({ readJob, values }) => readJob === table.readJob && values.some(isSameMerge))
	);
}

function isUnclamped({ registered }: Value): boolean {
	return registered !== undefined && "isUnclamped" in registered;
}

function* acceptedPairs(census: Census, suspects: readonly ValueDifference[]): Generator<Pair> {
	const like = ({ key }: Value) =>
		comparedValues(census, (value) => value.key === key && value.part.isAccepted);
	for (const [first, second] of new Map(suspects.map(({ subject, values }) => [subject, values])).values()) {
		const others = second ? like(second) : [];
		for (const one of like(first)) for (const other of others) yield* listPairs(one, other);
	}
}

function pairOf(one: Value, other: Value | undefined): Pair {
	const zeroColumns = new Set(
		other === undefined && one.groups.length > 0 && !one.registered ? one.part.sources : [],
	);
	return {
		one,
		other,
		isOpposite: false,
		differing: [],
		notZero: 0,
		notOne: 0,
		horizon: other && horizonOf(one, other),
		zeroColumns,
	};
}

function* differencesOf(census: Census, candidates: () => Generator<Pair>): Passes<ValueDifference[]> {
	const near = yield* census.nearPairs(candidates, (pair, slice) => compare(pair, slice, census));
	return near.flatMap(({ one, other, isOpposite, differing, notZero, notOne, horizon, zeroColumns }) => {
		const units = differing.length;
		// The submitter has not chosen these rows. The column itself, as a term, is summed over just the same.
		if (zeroColumns.size > 0) return [];
		if (other && Math.min(notZero, notOne) <= AGREEMENT * units) return [];
		// A curve lists the late events anyway. A model has them only relative to all units that are still at risk.
		if (horizon?.isWhole && (horizon.other.part.isCurve || horizon.beyond.length > census.few)) return [];

		const values: ValueDifference["values"] = other ? [one, other] : [one];
		const sides = values.map((value) => census.partsWith(value));
		const subject = [one.key, other?.key].sort().join();
		return { values, sides, units, chosen: differing, subject, isOpposite };
	});
}

function compare(pair: Pair, slice: Slice, census: Census): void {
	const { one, other, isOpposite, differing, horizon } = pair;
	const own = slice.read(one.part);
	const its = other ? slice.read(other.part) : own;
	if (!meet(own.isIn, its.isIn)) return;

	const ones = own.values[one.index]!;
	const others = other
		? its.values[other.index]!
		: new Float64Array(slice.rows).fill(census.sizeOf(one.part).values[one.index]!.usual);
	const differs = (row: number) => {
		if ((own.isIn[row]! & its.isIn[row]!) === 0) return false;
		if (!isSame(ones[row]!, isOpposite ? 1 - others[row]! : others[row]!)) return true;
		pair.notZero += Number(ones[row] !== 0);
		pair.notOne += Number(ones[row] !== 1);
		return false;
	};
	slice.addUnits(differing, differs, census.few);
	for (const name of differing.length <= census.few ? pair.zeroColumns : []) {
		const disagrees = (code: number, row: number) =>
			own.isIn[row] === 1 && (code === 0) !== (ones[row] === others[row]);
		if (slice.codes.get(name)!.some(disagrees)) pair.zeroColumns.delete(name);
	}
	if (horizon && differing.length <= census.few) addFollowUp(horizon, slice, census.few);
}

function meet(one: Uint8Array, other: Uint8Array): boolean {
	for (let row = 0; row < one.length; row++) if (one[row]! & other[row]!) return true;
	return false;
}

function horizonOf(first: Value, second: Value): Horizon | undefined {
	const [cut, other] = first.cut ? [first, second] : [second, first];
	return cut.cut && !other.cut ? { cut, other, isWhole: true, beyond: [] } : undefined;
}

function addFollowUp(horizon: Horizon, slice: Slice, few: number): void {
	const { cut, other, beyond } = horizon;
	const { isIn, values, uncut } = slice.read(cut.part);
	const others = slice.valuesOf(other);
	horizon.isWhole &&= !uncut!.some((event, row) => isIn[row] === 1 && isDifferent(event, others[row]!));

	const isFollowed = (row: number) =>
		isIn[row] === 1 && !Number.isNaN(others[row]) && isBeyond(values[0]![row]!, cut.cut!.horizon);
	slice.addUnits(beyond, isFollowed, few);
}
