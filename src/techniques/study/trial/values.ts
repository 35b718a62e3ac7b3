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

export function nameValue({ name, part }: Value): ValueName {
	return { name, analysis: part.name.analysis };
}
