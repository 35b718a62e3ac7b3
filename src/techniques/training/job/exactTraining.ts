/** A training job without noise and without `model`. It has one plan, because its model has nothing to tune. */
import { z } from "zod";
import { derivationKeysOf } from "#src/data/derivation/effectiveSchema.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { jobDescription, trainingName } from "#src/jobs/keys/commonKeys.ts";
import { describedData } from "#src/jobs/keys/describedRecords.ts";
import { proposedRangesSchema } from "#src/jobs/keys/proposedRanges.ts";
import { recipientKey } from "#src/jobs/keys/recipientKey.ts";
import { waitingKeys } from "#src/jobs/keys/waitingKeys.ts";
import { isMapping } from "#src/yaml/schemaForms.ts";

type Keys = Readonly<Record<string, unknown>>;

/** The `model.kind` of the default model without noise (src/techniques/boostedSplines). */
export const SPLINE_KIND = "boosted_splines";
/** The technique with which one organization trains without noise. */
export const LOCAL_TRAINING = "local_training";

const TECHNIQUES = ["federated_learning", LOCAL_TRAINING] as const;

export const takesFile = z
	.strictObject({ ranges: proposedRangesSchema.optional() })
	.optional()
	.describe(
		"If set, each member selects a data file when it approves the job, and needs no registered dataset. `althing train FILE --exact --federation` writes it.",
	);

/** The work and the traffic of a job grow with this number, because each organization adds a whole fit. */
export const MAX_LEFT_OUT_SITES = 10;

export const leaveSitesOut = z
	.boolean()
	.optional()
	.describe(
		`Also runs leave-one-site-out validation: training is repeated without each organization in turn, and each model is tested on the organization that was left out. The participants learn each organization's own totals. The federation may have at most ${MAX_LEFT_OUT_SITES} members.`,
	);

export const exactTrainingSchema = z.strictObject({
	name: trainingName,
	technique: z.enum(TECHNIQUES).default("federated_learning"),
	description: jobDescription,
	...waitingKeys,
	...recipientKey,
	takesFile,
	leaveSitesOut,
	data: describedData,
	privacy: z.strictObject({ mechanism: z.literal("none") }),
	// The planned job's own schema checks it.
	aggregation: z.record(z.string(), z.unknown()).optional(),
});

/** Whether a job asks for no noise and leaves its model to the planner. */
export function isExactTraining(job: Keys): boolean {
	return (
		[undefined, ...TECHNIQUES].some((name) => name === job.technique) &&
		Object.keys(job).every((key) => job[key] === undefined || key in exactTrainingSchema.shape) &&
		isMapping(job.privacy) &&
		job.privacy.mechanism === "none"
	);
}

export interface ExactRequest {
	readonly dataset: string;
	/** The effective schema. Without it, the dataset's registered schema is used as it is. */
	readonly schema?: DatasetSchema | undefined;
	readonly federation?: boolean | undefined;
	/** The job's name. It defaults to the dataset's. */
	readonly name?: string | undefined;
	readonly waitFor?: string | readonly string[] | undefined;
	readonly takesFile?: z.infer<typeof takesFile>;
	readonly leaveSitesOut?: boolean | undefined;
}

/** Returns the job file without `model` that asks for a training without noise. */
export function buildOpenExactJob({
	dataset,
	schema,
	federation,
	name,
	waitFor,
	takesFile,
	leaveSitesOut,
}: ExactRequest): Keys {
	const job = {
		name: name ?? dataset,
		technique: federation ? "federated_learning" : LOCAL_TRAINING,
		waitFor,
		takesFile,
		leaveSitesOut: leaveSitesOut || undefined,
		data: { set: dataset, ...(schema && derivationKeysOf(schema)) },
		privacy: { mechanism: "none" },
	};
	// This drops the keys that were not given.
	return JSON.parse(JSON.stringify(job));
}

/** Returns the job to sign, and the reasons for it in the form of plannedJob.ts. */
export function planExactJob(open: z.infer<typeof exactTrainingSchema>) {
	const modelReason = "it is the default without noise";
	const privacy =
		open.technique === LOCAL_TRAINING
			? "Privacy: none. No noise is added, so the model can reveal individual records. No privacy budget is spent."
			: "Privacy: secure aggregation without noise. Every participant sees the exact pooled sums of each round, which can reveal individual records. No privacy budget is spent.";
	return {
		job: { ...open, model: { kind: SPLINE_KIND } },
		modelReason,
		reasons: [
			`Model: ${SPLINE_KIND}, because ${modelReason}.`,
			"Settings: none. The training fits penalized splines, adds trees for as long as they improve the model on a validation subset of the training records, and calibrates the result.",
			privacy,
			...(open.leaveSitesOut
				? [
						"Validation: the training is repeated without each organization in turn. By subtraction, every participant learns each organization's own totals.",
					]
				: []),
		],
	};
}
