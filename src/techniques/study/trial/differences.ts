/** Tells the differences that a study would reveal from those that accepted jobs already reveal among themselves. */

import { sumOf } from "#src/statistics/sumOf.ts";
import type { Census } from "./census.ts";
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
		.map(({ sides }) => sides.map((parts) => parts.filter(isAccepted)))
		.filter((sides) => sides.every((parts) => parts.length > 0));
	const revealed = new Set(same.flatMap((sides) => [...sharedColumns(sides)]));
	return same.length > 0 && sharedColumns(one.sides).isSubsetOf(revealed);
}

/**
 * Returns two parts, one with each set of rows, whose results subtract exactly. One is of the job on trial, and so
 * is the other only if the gate cannot round them. Returns nothing if accepted jobs already allow that subtraction for the same columns.
 */
export function findSubtraction(one: Part, other: Part, census: Census): [Part, Part] | undefined {
	const [ones, others] = [census.partsLike(one), census.partsLike(other)];
	const listPairs = (isFirst: (part: Part) => boolean, isSecond: (part: Part) => boolean) =>
		[...ones, ...others].filter(isFirst).flatMap((part) => {
			census.requireTime();
			const opposite = (ones.includes(part) ? others : ones).filter(isSecond);
			return opposite.filter((its) => canSubtract(part, its)).map((its): [Part, Part] => [part, its]);
		});
	const fresh = listPairs(isNew, () => true).filter(
		([own, its]) => !isNew(its) || its.gated === undefined || isRepeated(own, its),
	);
	if (fresh.length === 0) return undefined;

	const listShared = (pair: readonly Part[]) => [...sharedColumns(pair.map((part) => [part]))];
	const known = new Set(listPairs(isAccepted, isAccepted).flatMap(listShared));
	return fresh.find((pair) => listShared(pair).some((name) => !known.has(name)));
}

const isNew = (part: Part) => part.isNew;
const isAccepted = (part: Part) => part.isAccepted;

function canSubtract(one: Part, other: Part): boolean {
	if (isRepeated(one, other)) return true;
	const givesSums = ({ gives }: Part) => gives === "means" || gives === "time" || gives === "totals";
	if (!givesSums(one) || !givesSums(other) || isGated(one, other)) return false;
	return !one.summarized.isDisjointFrom(other.summarized);
}

/** Whether both are the same model or curves. Rounding one does not hide the direction in which a record moves it. */
function isRepeated({ gives, weighting, values, summarized }: Part, other: Part): boolean {
	if (gives !== other.gives || weighting !== other.weighting) return false;
	if (gives === "curve") return summarized.symmetricDifference(other.summarized).size === 0;
	return (gives === "coefficients" || gives === "totals") && nameTerms(values) === nameTerms(other.values);
}

/** Neither the order of the terms, nor `factor()`, nor a horizon makes another model. */
function nameTerms(values: Part["values"]): string {
	const names = values.map(({ role, cut, registered, name }) => {
		const factors = (cut?.whole.name ?? registered?.name ?? name).split(":");
		return [role, ...factors.sort()].join();
	});
	return String(names.sort());
}

/**
 * Whether the gate compares the two results, and rounds one. It cannot round person-time, and a recipient without records
 * cannot tell that two names have the same records.
 */
function isGated(one: Part, other: Part): boolean {
	if (one.gives === "time" || other.gives === "time") return false;
	return one.gated !== undefined && one.gated === other.gated;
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
