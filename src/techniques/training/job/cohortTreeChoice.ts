/** Validation of `aggregation.cohortSize`, which aggregates each round over a tree of cohorts. */
import type { JobSpec } from "./jobSchema.ts";

/** The keys that govern a job's rounds, whatever its model. */
export interface RoundKeys extends Pick<JobSpec, "selection" | "robustness"> {
	readonly aggregation: Omit<JobSpec["aggregation"], "updateNormBound">;
	readonly training: Pick<JobSpec["training"], "schedule">;
	readonly privacy: { readonly mechanism: string; readonly correlation?: string };
}

/**
 * Returns the size of the largest cohort when the participants are split evenly into cohorts of at least
 * `cohortSize`; undefined if there are too few for two cohorts.
 */
export function maxCohortSize(participants: number, cohortSize: number): number | undefined {
	const count = Math.floor(participants / cohortSize);
	return count < 2 ? undefined : Math.ceil(participants / count);
}

/** Returns the first conflict between `aggregation.cohortSize` and other keys, and how to resolve it. */
export function cohortTreeContradiction({
	aggregation,
	training,
	privacy,
	selection,
	robustness,
}: RoundKeys): string | undefined {
	if (aggregation.cohortSize === undefined) return undefined;
	if (training.schedule !== "synchronous")
		return `aggregation.cohortSize requires training.schedule synchronous, because ${training.schedule} has no round in which all cohorts take part.`;
	if (aggregation.minimumSurvivors !== undefined)
		return "aggregation.cohortSize uses the charter's minimumSurvivorFraction for each cohort. Remove aggregation.minimumSurvivors.";
	if (selection !== undefined)
		return "aggregation.cohortSize assigns participants to fixed cohorts, and a selection would change them in each round. Remove selection.";
	if (robustness !== undefined && robustness.mode !== "none")
		return `robustness.mode ${robustness.mode} needs all updates in one aggregation, and aggregation.cohortSize splits them. Remove aggregation.cohortSize, or set robustness: {mode: none}, which uses a plain mean that a single participant can corrupt.`;
	if ((privacy.correlation ?? "none") !== "none")
		return "privacy.correlation cancels the noise of earlier rounds, but with aggregation.cohortSize a cohort can miss a round. Use correlation none.";
	return undefined;
}
