/** How long a round waits for what its participants train (`aggregation.contributionTimeoutMs`), and for which jobs. */
import { z } from "zod";
import type { RoundKeys } from "./cohortTreeChoice.ts";

const DAY_MS = 86_400_000;

export const contributionTimeoutMs = z
	.int()
	.min(500)
	.max(DAY_MS)
	.optional()
	.describe(
		"how long a round waits for contributions, which includes training at the slowest organization; a day at most. phaseTimeoutMs applies if it is longer, and by default",
	);

/** Why a job's rounds cannot wait for everybody's training, and what to change; undefined if they can. */
export function contributionTimeContradiction({
	aggregation,
	training,
	robustness,
}: RoundKeys): string | undefined {
	if (aggregation.contributionTimeoutMs === undefined) return undefined;
	if (training.schedule !== "synchronous")
		return `aggregation.contributionTimeoutMs is for training.schedule synchronous: with ${training.schedule} nobody waits for the slowest; leave it out`;
	if (aggregation.cohortSize !== undefined)
		return "aggregation.contributionTimeoutMs is for one sum of all: cohorts that are quick do not wait for slow ones; leave it or aggregation.cohortSize out";
	if (robustness?.mode === "secret_sharing")
		return "aggregation.contributionTimeoutMs is for sums under masks: rounds on shares have aggregation.phaseTimeoutMs alone; leave it out";
	return undefined;
}
