/**
 * Persons in jobs that compare keys. Where the key is the person column, each person is one record of the job, and
 * the guarantee covers a person's rows at one organization.
 */

import { z } from "zod";
import { isKeyedByPerson } from "../data/features/keyColumns.ts";
import { personBoundsOf, privacyUnit } from "./keys/privacyUnit.ts";
import type { OwnRecords, Unfit } from "./ownRecords.ts";
import type { JobTraits, PrivacyGuarantee } from "./traits.ts";
import { guaranteeOf } from "./traits.ts";

/** The keys under `privacy` of such a job with noise. */
export const keyedUnitKeys = {
	unit: privacyUnit.describe(
		"The unit of privacy. `person` protects all rows of a person at one organization, and requires that each schema's `key` is its `person` column. The default is `record`.",
	),
	sitesPerPerson: z
		.int()
		.refine(
			() => false,
			"does not apply: this job matches persons across organizations, and its epsilon covers a person's rows at one of them. Leave it out",
		)
		.optional()
		.describe(
			"Not allowed, because the guarantee covers a person's rows at one organization. A `minimumSitesPerPerson` above 1 therefore refuses the job.",
		),
};

/** Returns the guarantee of such a job, which uses one row of each person at one organization. */
export function keyedGuarantee(privacy: Parameters<typeof guaranteeOf>[0]): PrivacyGuarantee {
	return guaranteeOf(privacy, personBoundsOf({ unit: privacy.unit }, 1));
}

/**
 * Refuses a dataset in which one person can have several keys. Noise would not cover them, and an alignment's minimum
 * would count that person several times. Also refuses to draw rows unless the signed job says so, because the other
 * participants cannot see this schema.
 */
export function unfitPersons(
	{ promise, alignment, comparesKeys }: JobTraits,
	set: string,
	{ description }: Pick<OwnRecords, "description">,
): Unfit | undefined {
	const { key, person } = description;
	if (!comparesKeys || key === undefined || person === undefined) return undefined;
	if (promise === undefined && alignment === undefined) return undefined;
	if (!isKeyedByPerson(description))
		return {
			code: "policy.unit",
			reason: `this job counts each key once, so the key of dataset ${set} must be its person column. Register it with the same column as \`key\` and \`person\``,
		};
	if (promise !== undefined || alignment?.oneRowPerPerson) return undefined;
	return {
		code: "policy.unit",
		reason: `dataset ${set} may have several rows per person here, and this job joins only one. Add \`data.oneRowPerPerson: true\` to choose that row at random`,
	};
}

/**
 * Returns the public number of records to which a list of keys is padded. It counts rows only for a key other than
 * the person, which {@link unfitPersons} leaves to exact intersections.
 */
export function listedRecords({
	description,
	trainingRows,
	heldOutRows,
	publicRows = 0,
}: Pick<OwnRecords, "description" | "trainingRows" | "heldOutRows" | "publicRows">): number {
	return Math.max(trainingRows + heldOutRows, isKeyedByPerson(description) ? 0 : publicRows);
}

/** Explains how a job treats the rows of this organization's persons. Undefined if there is nothing to explain. */
export function personNotice(
	{ alignment, comparesKeys }: JobTraits,
	description: OwnRecords["description"],
): string | undefined {
	if (!comparesKeys || description.person === undefined) return undefined;
	if (alignment !== undefined) return "this job uses one row of each person here, drawn at random";
	return isKeyedByPerson(description)
		? "this job counts each person here once: a list names a person's first row, and a sum uses their largest value"
		: "the key here is not the person column, so the length of the key list reveals the rounded number of rows";
}
