/**
 * What follows from a job and its participants: a pure function, so every organization derives the same plan and
 * nobody can be told another. Its hash is part of every session id.
 */

import { techniqueOf } from "#src/catalog/techniques.ts";
import type { JobPlan } from "#src/jobs/jobPlan.ts";
import type { Participation } from "#src/jobs/participation.ts";
import type { Specification } from "#src/jobs/specification.ts";

/** @throws AlthingError when the job cannot be run with these participants */
export function planJob(spec: Specification, who: Participation): JobPlan {
	const technique = techniqueOf(spec);
	return technique.jobPlan(spec, who, technique.plan(spec, who));
}
