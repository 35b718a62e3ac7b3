/** Job file keys that several techniques share. */
import { z } from "zod";
import type { Specification } from "../specification.ts";

export const jobName = z
	.string()
	.regex(
		/^[a-z0-9][a-z0-9-]{0,62}$/,
		"must be 1 to 63 lowercase letters, digits and hyphens, and start with a letter or digit; put a title under `description`",
	)
	.describe("A short name for the job.");

export const trainingName = jobName.default("training").describe("A short name for the job.");

export const jobDescription = z
	.string()
	.max(2000)
	.optional()
	.describe("The purpose of the job, which approvers see.");

export const minimumSurvivors = z
	.int()
	.min(2)
	.max(1024)
	.optional()
	.describe(
		"The minimum number of contributions in a revealed sum. The default and lower limit is the charter's fraction of the participants, or of the selected participants if the job has `selection`. Above 128 participants, it also determines how many neighbors each participant masks with.",
	);

export const assumedCorrupt = z
	.literal(1)
	.optional()
	.describe(
		"The number of corrupt participants that the sums withstand if the charter's f is 0. The submitting node sets it, unless the charter lets two of three participants form a sum.",
	);

export const cohortSize = z
	.int()
	.min(3)
	.max(1024)
	.optional()
	.describe(
		"Assigns the participants to cohorts of at least this size, using the beacon of the job's start, and adds the cohorts' sums along a tree. Every participant sees each cohort's sum, so noise shares are calibrated for one cohort. In each cohort, the charter's `minimumSurvivorFraction` and at least three participants must survive. By default, all participants form one sum.",
	);

export const DEFAULT_PHASE_TIMEOUT_MS = 5000;

export const phaseTimeoutMs = z
	.int()
	.min(500)
	.max(600_000)
	.default(DEFAULT_PHASE_TIMEOUT_MS)
	.describe(
		"How long each phase of a round waits for a participant, in milliseconds. At its default, a round of secure aggregation waits a second for each participant, from 5 to 60 seconds, and does not count the time in which participants compute or transfer. Any other value makes its deadlines fixed.",
	);

/**
 * Returns how long a round waits for contributions, in milliseconds. This is never less than the phase
 * timeout.
 */
export function contributionMsOf({
	phaseTimeoutMs,
	contributionTimeoutMs = phaseTimeoutMs,
}: Specification["aggregation"]): number {
	return Math.max(phaseTimeoutMs, contributionTimeoutMs);
}
