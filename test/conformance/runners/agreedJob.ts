/** A job file taken through the steps of a node: parsing, each organization's acceptance, and planning. */
import { AlthingError } from "#crypto/error.ts";
import { declaresSize } from "#node/jobs/admission/declaredSize.ts";
import { parseAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { techniqueOf } from "#src/catalog/techniques.ts";
import type { JobPlan } from "#src/jobs/jobPlan.ts";
import { publicSizeOf } from "#src/jobs/keys/recordCap.ts";
import type { OwnRecords } from "#src/jobs/ownRecords.ts";
import type { Participation } from "#src/jobs/participation.ts";
import type { Specification } from "#src/jobs/specification.ts";

/** The privacy section of noised jobs. */
export const NOISED = { mechanism: "distributed_gaussian", epsilon: 1, delta: 1e-6 } as const;
export const EXACT = { mechanism: "none" } as const;

export interface AgreedJob<Spec, Plan> {
	readonly spec: Spec;
	readonly plan: Plan;
	readonly jobPlan: JobPlan;
}

/**
 * @param file the job file's keys; `name` and `data.set` are filled in
 * @param datasets of the organizations that bring records, the submitter's first
 * @throws AlthingError with the code of the first refusal
 */
export function agreedJob<Spec extends Specification, Plan>(
	file: { readonly data?: object } & Readonly<Record<string, unknown>>,
	datasets: readonly OwnRecords[],
	participants = datasets.length,
): AgreedJob<Spec, Plan> {
	const text = JSON.stringify({ name: "conformance", ...file, data: { set: "conformance", ...file.data } });
	const spec = resolveSpecification(parseAnyJob(text, "job.yaml"), datasets[0]?.description);
	const technique = techniqueOf(spec);
	for (const dataset of datasets) {
		const unfit = technique.unfit(spec, dataset);
		if (unfit !== undefined) throw new AlthingError(unfit.code, unfit.reason);
	}
	const who: Participation = {
		participants,
		corruption: 0,
		minimumSurvivors: participants,
		...(declaresSize(spec) ? { largestSize: Math.max(...datasets.map(publicSizeOf)) } : {}),
	};
	const plan = technique.plan(spec, who);
	return {
		spec: spec as Specification as Spec,
		plan: plan as Plan,
		jobPlan: technique.jobPlan(spec, who, plan),
	};
}
