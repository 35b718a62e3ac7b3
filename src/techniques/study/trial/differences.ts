/** Tells the differences that a study would reveal from those that accepted jobs already reveal among themselves. */
import type { Tally } from "./census.ts";
import type { Part } from "./parts.ts";

/** A few units that remain when some sums are subtracted from others. */
export interface Difference {
	/** For each of those sums, all parts that have it. */
	readonly sides: readonly (readonly Part[])[];
	readonly units: number;
	/** The units for which no missing value accounts. */
	readonly chosen: Tally;
	/** The keys of the values that differ. Absent if rows differ. */
	readonly subject?: string;
}

/**
 * Keeps the differences that involve the study on trial, unless accepted jobs single out the same units, at least as
 * narrowly, and for all the same columns.
 */
export function newDifferences<One extends Difference>(all: readonly One[]): One[] {
	const keyOf = ({ subject, chosen }: Difference) => [subject, chosen.print].join();
	const isAccepted = ({ sides }: Difference) => sides.every((parts) => parts.some((part) => part.isAccepted));
	const accepted = Map.groupBy(all.filter(isAccepted), keyOf);

	return all.filter((one) => {
		if (!one.sides.flat().some(({ isNew }) => isNew)) return false;
		const same = accepted.get(keyOf(one))?.filter(({ units }) => units <= one.units) ?? [];
		const revealed = same.flatMap(({ sides }) => [
			...sharedColumns(sides.map((parts) => parts.filter((part) => part.isAccepted))),
		]);
		return same.length === 0 || !sharedColumns(one.sides).isSubsetOf(new Set(revealed));
	});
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
