/** Tells the differences that a study would reveal from those that accepted jobs already reveal among themselves. */

import { sumOf } from "#src/statistics/sumOf.ts";
import type { Part } from "./parts.ts";

/** A few units that remain when some sums are subtracted from others. */
export interface Difference {
	/** For each of those sums, all parts that have it. */
	readonly sides: readonly (readonly Part[])[];
	readonly units: number;
	/** The tags of the units for which no missing value accounts. */
	readonly chosen: readonly number[];
	/** The keys of the values that differ. Absent if rows differ. */
	readonly subject?: string;
}

/** Whether accepted jobs single out the same units, at least as narrowly, and for all the same columns. */
export function isAlreadyRevealed(one: Difference, all: readonly Difference[]): boolean {
	const same = all
		.filter(
			({ subject, units, chosen }) =>
				subject === one.subject && units <= one.units && chosen.length === one.chosen.length,
		)
		.filter(({ chosen }) => sumOf(chosen) === sumOf(one.chosen))
		.map(({ sides }) => sides.map((parts) => parts.filter(({ isAccepted }) => isAccepted)))
		.filter((sides) => sides.every((parts) => parts.length > 0));
	const revealed = new Set(same.flatMap((sides) => [...sharedColumns(sides)]));
	return same.length > 0 && sharedColumns(one.sides).isSubsetOf(revealed);
}

/** A subtraction reveals only the registered columns that every side reads. */
export function sharedColumns(
	sides: Difference["sides"],
	which: "sources" | "summarized" = "sources",
): Set<string> {
	return sides
		.map((parts) => new Set(parts.flatMap((part) => [...part[which]])))
		.reduce((shared, columns) => shared.intersection(columns));
}
