/** Compares and names the values that analyses sum. */
import type { ValueName } from "./facts.ts";
import type { Value } from "./parts.ts";

/** Values count as equal within this share of their size, which covers the rounding of a few operations. */
const TOLERANCE = 1e-13;

/** NaN equals nothing. */
export function isSame(one: number, other: number): boolean {
	return Math.abs(one - other) <= TOLERANCE * Math.abs(one);
}

/** NaN differs from nothing. */
export function isDifferent(one: number, other: number): boolean {
	return Math.abs(one - other) > TOLERANCE * Math.abs(one);
}

/** Whether it is a registered column or one of its levels, and not the submitter's expression or merge. */
export function isRegistered({ registered, mergeKey }: Value): boolean {
	return registered !== undefined && mergeKey === undefined;
}

/** Whether all values are levels of one registered column, of which some are merged. mergedLevels.ts judges those. */
export function areMergesOfOneColumn(values: readonly Value[]): boolean {
	const name = values.find(({ mergeKey }) => mergeKey !== undefined)?.registered?.name;
	return name !== undefined && values.every(({ registered }) => registered?.name === name);
}

/** Whether all values are levels of one merge, which the guards count. Several merges can cancel all but a rare level. */
export function areLevelsOfOneMerge(values: readonly Value[]): boolean {
	return areMergesOfOneColumn(values) && values.every(({ mergeKey }) => mergeKey === values[0]!.mergeKey);
}

export function nameValue({ name, part }: Value): ValueName {
	return { name, analysis: part.name.analysis };
}
