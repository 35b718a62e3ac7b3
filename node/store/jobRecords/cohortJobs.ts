/** Reads the stored jobs that summed each round over several cohorts, which was possible up to version 0.5.0. */
import { z } from "zod";
import { decodeCanonical } from "#crypto/encoding/cbor.ts";
import { corruptionAmong } from "#protocols/aggregation/index.ts";
import { proposalAmong } from "#protocols/agreement/index.ts";
import type { Charter } from "#protocols/federation/index.ts";
import type { Participation } from "#src/jobs/participation.ts";

const withCohorts = z.object({ aggregation: z.object({ cohortSize: z.number() }) });

/**
 * Whether a job uses cohorts. Returns false if its proposal is not among the records.
 * @param agreement the journal records of the job's agreement
 */
export function hasCohorts(agreement: readonly Uint8Array[]): boolean {
	const proposal = proposalAmong(agreement);
	return proposal !== undefined && withCohorts.safeParse(decodeCanonical(proposal.spec)).success;
}

/**
 * Returns the numbers for which such a job's noise was sized. Each cohort's sum was revealed, so they are the worst case
 * over the cohorts, whose sizes differed by at most one.
 */
export function deriveCohortParticipation(
	{ participants, corruption, cohortSize }: Record<"participants" | "corruption" | "cohortSize", number>,
	{ minimumSurvivorFraction }: Pick<Charter["rules"], "minimumSurvivorFraction">,
): Participation {
	const largest = Math.ceil(participants / Math.floor(participants / cohortSize));
	const cohorts = Math.ceil(participants / largest);
	const sizes = [Math.floor(participants / cohorts), Math.ceil(participants / cohorts)];
	const everybody = { members: new Array<undefined>(participants), corruption };
	const countSurvivors = (size: number) => size - Math.floor((1 - minimumSurvivorFraction) * size + 1e-9);
	return {
		participants,
		corruption: Math.max(...sizes.map((size) => corruptionAmong(everybody, size, cohorts))),
		minimumSurvivors: Math.min(...sizes.map(countSurvivors)),
		cohorts,
	};
}
