/** Says which jobs can never cost a node more than their epsilon. */
import type { Specification } from "../jobs/specification.ts";
import type { JobTraits } from "../jobs/traits.ts";
import { MODEL_KINDS } from "../learning/modelKinds.ts";
import { isMeasuring } from "../techniques/queries/followedBy.ts";

/**
 * Whether a job is held to its planned charges. These are the jobs that `althing train` submits, and job files of the same
 * form. Their rounds are plain sums with fresh noise, so a node can take part in one without its records.
 */
export function isHeldToPlan(spec: Specification, traits: JobTraits): boolean {
	const { promise, run, sums, siteState, recorded } = traits;
	if (promise?.mechanism !== "distributed_gaussian") return false;

	const isOfTraining =
		isMeasuring(spec) || MODEL_KINDS.some((kind) => kind === Reflect.get(recorded.model, "kind"));
	const hasPlainSums =
		(run === "alone" || sums === "synchronous") &&
		(traits.selection ?? traits.cohortSize) === undefined &&
		!traits.showsContributions &&
		!traits.revealsProjections;
	const hasFreshNoise = !traits.hasNoiseHistory && promise.filterEpsilon === undefined;
	return isOfTraining && hasPlainSums && hasFreshNoise && siteState === "none" && !promise.coversOrganization;
}
