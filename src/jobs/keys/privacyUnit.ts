/**
 * The keys of `privacy` that make the person the unit of privacy. They have no defaults in the schema, because a
 * default would change the hash of jobs that were signed without them.
 */
import { z } from "zod";
import { MAX_SITES } from "../../privacy/accounting/events.ts";
import { MAX_ROWS_PER_PERSON } from "./personLimits.ts";

export const MAX_SITES_PER_PERSON = MAX_SITES;

export const privacyUnit = z
	.enum(["record", "person"])
	.optional()
	.describe(
		"The unit of privacy. `record`, the default, protects each row. `person` protects all rows of a person together, and is required if the schema names a `person` column.",
	);

export const rowsPerPerson = z
	.int()
	.min(1)
	.max(MAX_ROWS_PER_PERSON)
	.optional()
	.describe("With `unit: person`, the maximum number of a person's rows that are used, drawn at random.");

export const sitesPerPerson = z
	.int()
	.min(1)
	.max(MAX_SITES_PER_PERSON)
	.optional()
	.describe(
		"With `unit: person`, the maximum number of participants that hold rows of the same person. The guarantee assumes it, and no node can check it. The default is 1.",
	);

/** The keys that every technique with noise accepts under `privacy`. */
export const unitKeys = { unit: privacyUnit, rowsPerPerson, sitesPerPerson };

/** The unit keys of any technique. */
export interface UnitChoice {
	readonly unit?: string | undefined;
	readonly rowsPerPerson?: number | undefined;
	readonly sitesPerPerson?: number | undefined;
}

/** The public limits on one person's contribution. */
export interface PersonBounds {
	readonly rowsPerPerson: number;
	readonly sitesPerPerson: number;
}

/**
 * Returns the limits of a job that protects persons, and undefined for any other job.
 * @param defaultRows the technique's default for `rowsPerPerson`
 */
export function personBoundsOf(privacy: UnitChoice, defaultRows: number): PersonBounds | undefined {
	if (privacy.unit !== "person") return undefined;
	return { rowsPerPerson: privacy.rowsPerPerson ?? defaultRows, sitesPerPerson: privacy.sitesPerPerson ?? 1 };
}

/** Returns the conflict between the unit and the keys that only apply to persons, if there is one. */
export function unitContradiction(privacy: UnitChoice): string | undefined {
	if (privacy.unit === "person") return undefined;
	const stray = (["rowsPerPerson", "sitesPerPerson"] as const).find((key) => privacy[key] !== undefined);
	return stray && `privacy.${stray} requires privacy.unit person.`;
}
