/** The public batch size of a job that leaves `training.expectedBatch` to the sizes that its participants declare. */
import { recordCap } from "#src/jobs/keys/recordCap.ts";
import type { Participation } from "#src/jobs/participation.ts";
import { isAutomatic } from "../job/automaticChoice.ts";
import type { JobSpec } from "../job/jobSchema.ts";
import { recordRate } from "../job/privacyChoice.ts";

/** The usual share of a dataset's public size that is training records. */
const TRAINING_SHARE = 0.8;

type Choice = Pick<JobSpec, "privacy" | "training">;

export interface PlannedBatch {
	/** Replaces `training.expectedBatch` in a job that states none. */
	readonly declaredBatch?: number;
}

/** Whether a job needs a public batch size and states none. */
export function followsDeclaredSizes({ privacy, training }: Choice): boolean {
	return (
		privacy.mechanism === "distributed_gaussian" &&
		privacy.unit !== "client" &&
		training.expectedBatch === undefined
	);
}

/**
 * Returns the expected batch size if every participant were as large as the largest. It is never less than what one
 * participant samples, which the sensitivity relies on (recordReach.ts).
 */
export function declaredBatchOf(spec: Choice, who: Participation): PlannedBatch {
	const { privacy } = spec;
	if (privacy.mechanism === "none" || !followsDeclaredSizes(spec)) return {};
	// The automatic optimizer divides by a noised count instead, so it needs room for one participant only.
	const sites = isAutomatic(spec) ? 1 : Math.max(1, TRAINING_SHARE * who.participants);
	return { declaredBatch: Math.ceil(recordRate(privacy) * recordCap(undefined, who) * sites) };
}

/** Returns a job's public batch size, stated or planned; 0 if it needs none. */
export function expectedBatchOf(
	{ training }: Pick<JobSpec, "training">,
	{ declaredBatch }: PlannedBatch,
): number {
	return training.expectedBatch ?? declaredBatch ?? 0;
}

/**
 * Whether a participant's expected sample is within the job's public batch size, as the kernel
 * requires.
 * @param examples its training records or, with `unit: person`, persons
 */
export function fitsPublicBatch(spec: JobSpec, examples: number, plan: PlannedBatch = {}): boolean {
	const { privacy, training } = spec;
	if (privacy.mechanism === "none" || privacy.unit === "client") return true;
	const batch = privacy.mechanism === "site_gaussian" ? training.localBatch : expectedBatchOf(spec, plan);
	return examples * recordRate(privacy) <= batch;
}
