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
		"The minimum number of participants that must contribute before an aggregate is revealed. The default, which is also the lowest allowed value, is the charter's `minimumSurvivorFraction` of the participants, or of the selected participants if the job has `selection`. Above 128 participants, it also determines how many neighbors each participant masks with.",
	);

export const assumedCorrupt = z
	.literal(1)
	.optional()
	.describe(
		"The number of corrupt participants that secure aggregation tolerates when the charter assumes none (f = 0). The submitting node sets it, unless the charter allows an aggregate of only two out of three participants.",
	);

export const DEFAULT_PHASE_TIMEOUT_MS = 5000;

export const phaseTimeoutMs = z
	.int()
	.min(500)
	.max(600_000)
	.default(DEFAULT_PHASE_TIMEOUT_MS)
	.describe(
		"How long each phase of a round waits for a participant, in milliseconds. With the default value, secure aggregation adapts the timeout: each phase allows one second per participant, but at least 5 and at most 60 seconds, excluding computation and transfer time. The timeout is fixed with any other value.",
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
