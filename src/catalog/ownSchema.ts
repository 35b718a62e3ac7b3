/** How one participant reads its dataset in a job, and whether the dataset fits. */

import { AlthingError, unlessRefused } from "../../crypto/error.ts";
import { effectiveSchema } from "../data/derivation/effectiveSchema.ts";
import type { DerivationKeys } from "../data/features/derivationKeys.ts";
import { requirePlainColumns } from "../data/features/featureColumns.ts";
import type { DatasetSchema } from "../data/schema.ts";
import { unfitPersons } from "../jobs/keyedPersons.ts";
import { choiceAt } from "../jobs/keys/columnChoices.ts";
import type { OwnRecords, Unfit } from "../jobs/ownRecords.ts";
import type { Specification } from "../jobs/specification.ts";
import { techniqueOf, traitsOf } from "./techniques.ts";

export type Participant = Pick<OwnRecords, "peer" | "submitted">;

/** Returns the cohort and columns that a job without a shared schema chooses at one participant, if any. */
export function ownChoice(spec: Specification, participant: Participant): DerivationKeys | undefined {
	const { choices, bringsRecords } = traitsOf(spec);
	const { peer } = participant;
	return peer !== undefined && bringsRecords?.(peer) === false ? undefined : choiceAt(choices, participant);
}

/**
 * Returns the schema with which a participant reads its dataset: the job's, or its own under the job's choices.
 * @throws AlthingError `data.bad_derivation`, `expression.*` if the choices do not fit its registered schema
 */
export function ownSchema(
	spec: Specification,
	own: Participant & Pick<OwnRecords, "description">,
): DatasetSchema {
	const choice = ownChoice(spec, own);
	if (choice === undefined) return spec.data.description ?? own.description;
	return effectiveSchema(own.description, choice, traitsOf(spec).choices!.use);
}

/** As {@link ownSchema}, for pages and logs: it returns the registered schema if the choices do not fit. */
export function shownSchema(...[spec, own]: Parameters<typeof ownSchema>): DatasetSchema {
	return unlessRefused(() => ownSchema(spec, own)) ?? own.description;
}

/** Returns why a dataset does not fit a job, judging by its schema and public size alone. */
export function unfitFor(spec: Specification, own: OwnRecords): Unfit | undefined {
	const { set, description: shared } = spec.data;
	let { description } = own;
	try {
		if (shared === undefined) description = ownSchema(spec, own);
		if (traitsOf(spec).choices?.use === "model" && traitsOf(spec).bringsRecords?.(own.peer ?? "") !== false)
			requirePlainColumns("This technique", description.features);
	} catch (error) {
		if (!(error instanceof AlthingError)) throw error;
		const problem = error.message.replace(/\.$/, "");
		return {
			code: error.code,
			reason: `the job's cohort or columns do not fit dataset ${set} here: ${problem}`,
		};
	}
	return unfitPersons(traitsOf(spec), set, own) ?? techniqueOf(spec).unfit(spec, { ...own, description });
}
