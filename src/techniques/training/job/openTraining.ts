/** A training job without `model`, which the submitting node gives the plan of plannedJob.ts or exactTraining.ts. */
import { z } from "zod";
import { encodeCanonical, toHex } from "#crypto/encoding/cbor.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { derivationKeys } from "#src/data/features/derivationKeys.ts";
import { jobDescription, trainingName } from "#src/jobs/keys/commonKeys.ts";
import { describedData } from "#src/jobs/keys/describedRecords.ts";
import { unitKeys } from "#src/jobs/keys/privacyUnit.ts";
import { recipientKey } from "#src/jobs/keys/recipientKey.ts";
import { waitingKeys } from "#src/jobs/keys/waitingKeys.ts";
import { isMapping } from "#src/yaml/schemaForms.ts";
import { exactTrainingSchema, isExactTraining } from "./exactTraining.ts";
import type { PlannedJob } from "./plannedJob.ts";

type Keys = Readonly<Record<string, unknown>>;

export const DEFAULT_DELTA = 1e-6;

const TECHNIQUES = ["federated_learning", "differential_privacy"] as const;
const training = z.strictObject({ rounds: z.int().min(1).max(100_000).optional() });
const privacy = z.strictObject({
	epsilon: z.number().positive(),
	delta: z.number().positive().max(1e-2).optional(),
	...unitKeys,
});

export const openTrainingSchema = z.strictObject({
	name: trainingName,
	technique: z.enum(TECHNIQUES).default("federated_learning"),
	description: jobDescription,
	...waitingKeys,
	...recipientKey,
	data: describedData,
	training: training.optional(),
	privacy,
	// The planned job's own schema checks it.
	aggregation: z.record(z.string(), z.unknown()).optional(),
});

export type OpenTraining = z.infer<typeof openTrainingSchema>;

/** Whether a job leaves its model to the planner. One that tunes anything else must name its model. */
export function isOpenTraining(job: Keys): boolean {
	if (isExactTraining(job)) return true;
	const hasOnly = (section: unknown, { shape }: z.ZodObject) =>
		isMapping(section) && Object.keys(section).every((key) => section[key] === undefined || key in shape);
	return (
		[undefined, ...TECHNIQUES].some((name) => name === job.technique) &&
		hasOnly(job, openTrainingSchema) &&
		hasOnly(job.privacy, privacy) &&
		hasOnly(job.training ?? {}, training)
	);
}

/** Returns the schema of a job without `model`, which depends on whether it has noise. */
export function selectOpenSchema(job: Keys): z.ZodType<Keys> {
	return isMapping(job.privacy) && job.privacy.mechanism === "none"
		? exactTrainingSchema
		: openTrainingSchema;
}

/** Returns the job to sign. A unit of privacy that contradicts the schema stays, for the job's checks to refuse. */
export function withPlan(open: OpenTraining, { job }: PlannedJob): Keys {
	const { epsilon, delta } = job.privacy;
	const { model, training } = job;
	return { ...open, model, training, privacy: { ...job.privacy, ...open.privacy, epsilon, delta } };
}

/** They say what a job is called and when it starts, and not what it computes. */
const UNHASHED = ["name", "description", "waitFor", "expires"];

/**
 * Returns the hash that identifies a training's plan, in hex. It is the same whichever client asked for the job.
 * @param resolved the specification as it is signed. Its schema includes the cohort, however that was written.
 */
export function trainingPlanHash(resolved: object): string {
	const without = (keys: Keys, left: readonly string[]) =>
		Object.fromEntries(Object.entries(keys).filter(([key]) => !left.includes(key)));
	const spec = JSON.parse(JSON.stringify(resolved));
	const plan = { ...without(spec, UNHASHED), data: without(spec.data, Object.keys(derivationKeys.shape)) };
	return toHex(hashFields("althing/planned-training/1", encodeCanonical(plan as never)));
}

/** What a plan without noise spends. Released clients expect a cost in every plan. */
const NO_COST = { epsilon: 0, delta: 0, jobEpsilon: 0, jobDelta: 0, ledgerEpsilon: 0 };

/** A plan without noise has no cost. */
interface ViewedPlan extends Pick<PlannedJob, "modelReason" | "reasons">, Partial<Pick<PlannedJob, "cost">> {
	readonly job: { readonly model: { readonly kind: string } };
}

/** Returns a plan as clients see it. @param resolved `job` as it is signed */
export function planView(planned: ViewedPlan, job: Keys, resolved: object) {
	const { modelReason: reason, reasons, cost } = planned;
	return {
		hash: trainingPlanHash(resolved),
		job,
		model: { kind: planned.job.model.kind, reason },
		reasons,
		cost: cost ?? NO_COST,
		...(cost === undefined && { exact: true as const }),
	};
}
