/**
 * Hierarchical aggregation: how a job's participants are assigned to cohorts, and how many faults one cohort
 * tolerates.
 */

import { AlthingError } from "#crypto/error.ts";
import { cohortShapes, MAX_COHORTS } from "#protocols/aggregation/cohort/cohortShapes.ts";
import type { Charter } from "#protocols/federation/index.ts";
import type { TrainingJobOptions } from "#protocols/training/index.ts";
import type { ResolvedSpecification } from "#src/catalog/specification.ts";
import { traitsOf } from "#src/catalog/techniques.ts";
import type { Participation } from "#src/jobs/participation.ts";
import { maxCohortSize } from "#src/techniques/training/job/cohortTreeChoice.ts";

/**
 * @returns undefined for a job that aggregates all participants in one sum
 * @throws AlthingError `job.cohort_too_small` if there would be fewer than two cohorts, or too many
 */
export function cohortTreeOf(
	spec: ResolvedSpecification,
	charter: Charter,
	participants: number,
): TrainingJobOptions["tree"] {
	const { cohortSize: least } = traitsOf(spec);
	if (least === undefined) return undefined;
	const cohortSize = maxCohortSize(participants, least);
	if (cohortSize === undefined || Math.ceil(participants / cohortSize) > MAX_COHORTS)
		throw new AlthingError(
			"job.cohort_too_small",
			`${participants} participants form ${Math.floor(participants / least)} cohorts with aggregation.cohortSize ${least}, but a tree needs 2 to ${MAX_COHORTS}. Choose another size, or omit the key to aggregate all participants together`,
			{ participants, cohortSize: least },
		);
	return { cohortSize, toleratedDropout: 1 - charter.rules.minimumSurvivorFraction };
}

/**
 * Returns the worst case over a tree's cohorts. Each cohort's sum is unmasked separately, so the one with the
 * fewest honest survivors determines the guarantee.
 * @throws AlthingError `hierarchy.bad_size`, `aggregation.no_parameters`
 */
export function cohortParticipation(
	tree: NonNullable<TrainingJobOptions["tree"]>,
	corruption: number,
	participants: number,
): Participation {
	const shapes = cohortShapes({ ...tree, members: participants, corruption });
	return {
		participants,
		corruption: Math.max(...shapes.map(({ corruption }) => corruption)),
		minimumSurvivors: Math.min(...shapes.map(({ minimumSurvivors }) => minimumSurvivors)),
		cohorts: shapes.length,
	};
}
