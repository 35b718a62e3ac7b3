/** Writes into a new job the room that its sums need, so that members approve the job as it will run. */
import { WIDE_BITS } from "#crypto/masking/wideRing.ts";
import type { ResolvedSpecification } from "#src/catalog/specification.ts";
import { techniqueOf } from "#src/catalog/techniques.ts";
import type { JobPlan } from "#src/jobs/jobPlan.ts";
import { MAXIMUM_ROOM } from "#src/techniques/training/evaluation/evaluationBudget.ts";
import { requireProposalRoom } from "./resourceLimits.ts";
import { oversizedTestSet } from "./testSetRoom.ts";

type Planned = Pick<JobPlan, "sumWidth" | "testRecordRoom">;

/**
 * @param plan for all members, at the stated cap or the submitter's public size
 * @param own the submitter's dataset, with its public sizes
 * @returns undefined if the job needs no change
 * @throws AlthingError `job.too_large`
 */
export function widened(
	spec: ResolvedSpecification,
	plan: Planned,
	own: Parameters<typeof oversizedTestSet>[2] | undefined,
): ResolvedSpecification | undefined {
	if (plan.sumWidth === "wide" || (plan.sumWidth === "coarse" && techniqueOf(spec).alone))
		return withDefault(spec, "aggregation", "sumBits", WIDE_BITS);
	if (own !== undefined && oversizedTestSet(spec, plan, own) !== undefined)
		return withDefault(spec, "training", "testRecordsPerSite", MAXIMUM_ROOM);
	return undefined;
}

function withDefault(
	spec: ResolvedSpecification,
	section: string,
	key: string,
	value: unknown,
): ResolvedSpecification | undefined {
	const keys: Record<string, unknown> | undefined = Reflect.get(spec, section);
	if (keys?.[key] !== undefined) return undefined;

	const changed = { ...spec, [section]: { ...keys, [key]: value } };
	requireProposalRoom(changed);
	return changed;
}

/** Returns the notice for the submitter of a job that would be more precise with 64 bits. */
export function coarseSumNotices({ sumWidth }: Planned): string[] {
	if (sumWidth !== "coarse") return [];
	return [
		"At the datasets' public sizes, 32-bit sums are rounded coarsely. For full precision at the same epsilon, set aggregation.sumBits to 64 in the job file.",
	];
}
