/** Determines from a job's journal records, before it resumes, whether it uses hierarchical aggregation. */
import { z } from "zod";
import { decodeCanonical } from "#crypto/encoding/cbor.ts";
import { proposalAmong } from "#protocols/agreement/index.ts";

const withCohorts = z.object({ aggregation: z.object({ cohortSize: z.number() }) });

/**
 * Whether a job uses cohorts. Returns false if its proposal is not among the records.
 * @param agreement the journal records of the job's agreement
 */
export function hasCohorts(agreement: readonly Uint8Array[]): boolean {
	const proposal = proposalAmong(agreement);
	return proposal !== undefined && withCohorts.safeParse(decodeCanonical(proposal.spec)).success;
}
