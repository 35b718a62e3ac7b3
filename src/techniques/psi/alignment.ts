/** The job keys shared by all techniques that first align their records with PSI. */
import { z } from "zod";
import { keysSchema, type SingleKeyForms } from "../../data/keys/keyForms.ts";
import type { Alignment } from "../../jobs/traits.ts";
import { KEYS_AS_WRITTEN } from "./keyRecords.ts";

const MAX_RECORDS = 1_000_000;

/** The schema of `data.maximumRecords`. */
export const maximumRecords = z
	.int()
	.min(10)
	.max(20_000_000)
	.optional()
	.describe("A public upper bound on the number of records at each organization. Defaults to 1,000,000.");

/** The schema of `data.oneRowPerPerson`. */
export const oneRowPerPerson = z
	.literal(true)
	.optional()
	.describe(
		"Uses only one row per person when records are joined across organizations. Each organization picks that row at random, independently of the others. A job without noise requires it if any schema names a `person`. With noise, `privacy.unit: person` implies it.",
	);

export const alignedKeys = keysSchema
	.optional()
	.describe(
		"How keys are normalized before they are compared. Without this section, case, accents and punctuation are significant, but 101.0 equals 101. If different keys at one organization become equal after normalization, they never match.",
	);

/** The keys under `data` that decide an alignment. */
export interface AlignedData {
	readonly records: number;
	readonly maximumRecords?: number | undefined;
	readonly oneRowPerPerson?: true | undefined;
}

export function alignmentOf({
	data,
	keys = KEYS_AS_WRITTEN,
}: {
	readonly data: AlignedData;
	readonly keys?: SingleKeyForms | undefined;
}): Alignment {
	const { records: fewest, maximumRecords = MAX_RECORDS, oneRowPerPerson } = data;
	return { keys, fewest, maximumRecords, ...(oneRowPerPerson && { oneRowPerPerson }) };
}

/**
 * Returns why a dataset of this size cannot take part, or undefined if it can.
 * @param set the dataset's name
 */
export function otherCount(
	set: string,
	records: number,
	{ fewest, maximumRecords: most }: Alignment,
): string | undefined {
	if (records < fewest)
		return `dataset ${set} has fewer records here than the ${fewest} that the job requires`;
	if (records > most)
		return `dataset ${set} may have more records here than the job's ${most} (data.maximumRecords)`;
	return undefined;
}
