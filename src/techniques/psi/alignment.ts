/** Keys of job files whose records are put in one order first, alike for all techniques that ask for it. */
import { z } from "zod";
import { keysSchema, type SingleKeyForms } from "../../data/keys/keyForms.ts";
import type { Alignment } from "../../jobs/traits.ts";
import { KEYS_AS_WRITTEN } from "./keyRecords.ts";

const MAX_RECORDS = 1_000_000;

/** Of `data`. */
export const maximumRecords = z
	.int()
	.min(10)
	.max(20_000_000)
	.optional()
	.describe("public: no organization has more records than this; 1000000 by default");

export const alignedKeys = keysSchema
	.optional()
	.describe("how keys are written before they are compared; where absent, as the files have them");

export function alignmentOf({
	data,
	keys = KEYS_AS_WRITTEN,
}: {
	readonly data: { readonly records: number; readonly maximumRecords?: number | undefined };
	readonly keys?: SingleKeyForms | undefined;
}): Alignment {
	return { keys, fewest: data.records, maximumRecords: data.maximumRecords ?? MAX_RECORDS };
}

/** Why a site with so many records cannot take part; undefined where it can. @param set its name */
export function otherCount(
	set: string,
	records: number,
	{ fewest, maximumRecords: most }: Alignment,
): string | undefined {
	if (records < fewest) return `data set ${set} has fewer records here than the ${fewest} of the job`;
	if (records > most)
		return `data set ${set} may have more records here than the job's ${most} (data.maximumRecords)`;
	return undefined;
}
