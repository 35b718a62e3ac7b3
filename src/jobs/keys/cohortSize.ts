/** `aggregation.cohortSize`, which the schemas read only because stored jobs, which keep their hashes, may have it. */
import { z } from "zod";
import { AlthingError } from "#crypto/error.ts";
import type { Disclosure } from "../disclosure.ts";
import type { Specification } from "../specification.ts";

export const cohortSize = z.int().min(3).max(1024).optional().meta({ deprecated: true });

/**
 * Checks a job that is about to be submitted or accepted.
 * @param where names the job in errors
 * @throws AlthingError `job.invalid`
 */
export function refuseCohortSize({ aggregation }: Specification, where = "job"): void {
	if (aggregation.cohortSize === undefined) return;
	throw new AlthingError(
		"job.invalid",
		`${where}: aggregation.cohortSize is no longer supported. Remove the key. The job then adds up all participants in a single sum, which needs less noise for the same epsilon.`,
		{ where, key: "aggregation.cohortSize" },
	);
}

/** Marks the statement of a stored job with the key as its release did. */
export function withCohortStatus(statement: Disclosure, { aggregation }: Specification): Disclosure {
	if (aggregation.cohortSize === undefined) return statement;
	const reason = "Aggregation over cohorts is our own protocol and has had no independent review.";
	const statusReason = [statement.statusReason, reason].filter(Boolean).join(" ");
	return { ...statement, status: "experimental", statusReason };
}
