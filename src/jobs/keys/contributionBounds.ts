/** The keys of `privacy` that bound one person's contribution to a statistic. */
import { z } from "zod";
import type { RowLimits } from "../../data/persons/contributions.ts";
import { MAX_ROWS_PER_PERSON } from "./personLimits.ts";
import {
	type PersonBounds,
	personBoundsOf,
	type UnitChoice,
	unitContradiction,
	unitKeys,
} from "./privacyUnit.ts";

const limit = z.int().min(1).max(MAX_ROWS_PER_PERSON).optional();

/** The unit keys, and the tighter bounds for statistics with several cells. */
export const contributionKeys = {
	...unitKeys,
	rowsPerPerson: limit.describe(
		"With `unit: person`, the maximum number of a person's matching rows that are used, drawn at random. A sum uses all rows, and clamps the absolute value of a person's total to this many times the largest absolute bound. The default is `cellsPerPerson` times `rowsPerCell`, or 1.",
	),
	cellsPerPerson: limit.describe(
		"With `unit: person`, the maximum number of cells that a person counts in, drawn at random. The default is `rowsPerPerson`, or 1.",
	),
	rowsPerCell: limit.describe(
		"With `unit: person`, the maximum number of a person's rows that count in one cell. The default is `rowsPerPerson`, or 1.",
	),
};

export interface ContributionChoice extends UnitChoice {
	readonly cellsPerPerson?: number | undefined;
	readonly rowsPerCell?: number | undefined;
}

export type ContributionBounds = PersonBounds & RowLimits;

/** Returns the bounds with their defaults, or undefined if the unit of privacy is not the person. */
export function contributionBoundsOf(privacy: ContributionChoice): ContributionBounds | undefined {
	const { rowsPerPerson = 1, cellsPerPerson = rowsPerPerson, rowsPerCell = rowsPerPerson } = privacy;
	const bounds = personBoundsOf(privacy, cellsPerPerson * rowsPerCell);
	return bounds && cellKeyIn(privacy) ? { ...bounds, cellsPerPerson, rowsPerCell } : bounds;
}

/**
 * Returns the conflict among the keys, if there is one.
 * @param hasCells whether the statistic has several cells that a row can fall in
 */
export function contributionContradiction(
	privacy: ContributionChoice,
	hasCells: boolean,
): string | undefined {
	const key = cellKeyIn(privacy);
	if (key === undefined) return unitContradiction(privacy);
	const bounds = contributionBoundsOf(privacy);
	if (bounds === undefined) return `privacy.${key} requires privacy.unit person.`;
	if (!hasCells) return `privacy.${key} applies only to statistics with cells. Use privacy.rowsPerPerson.`;
	if (bounds.rowsPerPerson <= MAX_ROWS_PER_PERSON) return undefined;
	return `privacy.cellsPerPerson times privacy.rowsPerCell exceeds ${MAX_ROWS_PER_PERSON} rows. Lower one of them, or limit the total with privacy.rowsPerPerson.`;
}

function cellKeyIn(privacy: ContributionChoice): string | undefined {
	return (["cellsPerPerson", "rowsPerCell"] as const).find((key) => privacy[key] !== undefined);
}
