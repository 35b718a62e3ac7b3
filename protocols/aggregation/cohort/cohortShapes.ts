/** The sizes and corruption bounds of a job's cohorts. Admission derives the job's noise and guarantee from them. */

import { PAIR } from "#crypto/aggregation/limits.ts";
import { AlthingError } from "#crypto/error.ts";
import { MAX_COMPLETE_COHORT } from "../wire/limits.ts";
import { type CohortParameters, cohortParameters, corruptionAmong } from "./cohortParameters.ts";

/** The maximum number of cohorts, whose certificates must fit in one message. */
export const MAX_COHORTS = 64;

/** The parameters of any cohort of a given size. */
export interface CohortShape {
	readonly members: number;
	/** The bound on corrupt members. It fails with probability 2^-41 over all cohorts and 2^32 beacons. */
	readonly corruption: number;
	readonly minimumSurvivors: number;
	readonly parameters: CohortParameters;
}

export interface ShapeRules {
	/** Over all members. */
	readonly members: number;
	readonly corruption: number;
	readonly cohortSize: number;
	readonly toleratedDropout: number;
}

/**
 * Returns the cohorts' shapes, whose sizes differ by at most one. Each cohort must assume more than its
 * proportional share of corrupt members, and smaller cohorts pay more.
 * @throws AlthingError `hierarchy.bad_size`, `aggregation.no_parameters` if the cohorts cannot be secured
 */
export function cohortShapes(rules: ShapeRules): CohortShape[] {
	const { members, corruption, cohortSize, toleratedDropout } = rules;
	if (!Number.isInteger(cohortSize) || cohortSize < 3 || members < 3)
		throw badSize(`cohorts of ${cohortSize} cannot be made of ${members} members`);
	const count = Math.ceil(members / cohortSize);
	const everybody = { members: new Array<undefined>(members).fill(undefined), corruption };
	const shapes = new Map<number, CohortShape>();
	return Array.from({ length: count }, (_, index) => {
		const size = Math.floor((members - index - 1) / count) + 1;
		return shapes.getOrInsertComputed(size, () =>
			shapeOf(size, corruptionAmong(everybody, size, count), toleratedDropout),
		);
	});
}

function shapeOf(members: number, corruption: number, toleratedDropout: number): CohortShape {
	const minimumSurvivors = members - Math.floor(toleratedDropout * members + 1e-9);
	const votes = Math.floor((members + corruption) / 2) + 1;
	if (votes > minimumSurvivors)
		throw badSize(
			`a cohort of ${members} with up to ${corruption} corrupt members needs ${votes} votes, but only ${minimumSurvivors} members are sure to be present; make cohorts larger or tolerate less dropout`,
		);
	// The corrupt members must not be a majority of any roster.
	if (members <= MAX_COMPLETE_COHORT && 2 * corruption > minimumSurvivors)
		throw badSize(
			`a cohort of ${members} may have ${corruption} corrupt members, and its minimum of ${minimumSurvivors} survivors must be at least twice as many; make cohorts larger or tolerate less dropout`,
		);
	if (minimumSurvivors <= PAIR)
		throw badSize(
			`a cohort of ${members} may shrink to ${minimumSurvivors}, which is too few for a session; make cohorts larger or tolerate less dropout`,
		);
	if (minimumSurvivors < corruption + 2)
		throw badSize(
			`if only ${minimumSurvivors} of a cohort of ${members} survive, all but one may be corrupt and learn that member's input; make cohorts larger or tolerate less dropout`,
		);
	const parameters = cohortParameters({ members, corruption, dropped: members - minimumSurvivors });
	return { members, corruption, minimumSurvivors, parameters };
}

function badSize(why: string): AlthingError {
	return new AlthingError("hierarchy.bad_size", `The members cannot be assigned to cohorts: ${why}.`);
}
