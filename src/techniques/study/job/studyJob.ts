/** The job file of a study. */
import { z } from "zod";
import type { DatasetSchema } from "#src/data/schema.ts";
import {
	assumedCorrupt,
	jobDescription,
	jobName,
	minimumSurvivors,
	phaseTimeoutMs,
} from "#src/jobs/keys/commonKeys.ts";
import { statisticsData } from "#src/jobs/keys/describedRecords.ts";
import { type PersonBounds, personBoundsOf, rowsPerPerson, unitKeys } from "#src/jobs/keys/privacyUnit.ts";
import { recipientKey } from "#src/jobs/keys/recipientKey.ts";
import { sumBits } from "#src/jobs/keys/sumBits.ts";
import { waitingKeys } from "#src/jobs/keys/waitingKeys.ts";
import { contributionTimeoutMs } from "../../training/job/jobSchema.ts";
import type { AnalysisKind } from "../contract/kind.ts";
import { predictionsKey } from "../contract/predictions.ts";
import { MAX_LEVELS } from "../formula/columns.ts";
import { KINDS } from "./kinds.ts";
import { labelsKey } from "./labels.ts";
import { MAX_ANALYSES } from "./limits.ts";

/** Every new study is signed with it, which tells it from the stored studies of earlier versions. */
export const REVISION = 5;

const exact = z.strictObject({
	mechanism: z
		.literal("none")
		.describe(
			"Exact results. The disclosure statement lists what the sums reveal, and no budget is charged.",
		),
});

const noised = z.strictObject({
	mechanism: z
		.literal("distributed_gaussian")
		.describe("Differential privacy. Each participant adds a share of Gaussian noise to every sum."),
	epsilon: z.number().min(1e-2).max(100).describe("The privacy budget of all analyses together."),
	delta: z.number().positive().max(1e-2).default(1e-6).describe("The delta of the guarantee."),
	...unitKeys,
	rowsPerPerson: rowsPerPerson.describe(
		"With `unit: person`, the maximum total weight of one person's rows. If a person has more rows than this, all of them are down-weighted. The default is 1.",
	),
});

type Keys = AnalysisKind["keys"];

export const studyJobSchema = z.strictObject({
	name: jobName,
	technique: z.literal("study"),
	description: jobDescription,
	...waitingKeys,
	...recipientKey,
	data: statisticsData,
	privacy: z
		.discriminatedUnion("mechanism", [exact, noised])
		.describe("Whether the results are exact or differentially private. There is no default."),
	analyses: z
		.array(z.discriminatedUnion("kind", Object.values(KINDS).map(({ keys }) => keys) as [Keys, ...Keys[]]))
		.min(1)
		.max(MAX_ANALYSES)
		.describe("The analyses, in the order of the answer. One approval covers all of them."),
	predictions: predictionsKey.optional(),
	takesFile: z
		.strictObject({
			targets: z
				.array(z.string().min(1).max(256))
				.max(3)
				.describe("The columns that hold the outcome. Every file must have them."),
		})
		.optional()
		.describe(
			"If set, each member selects its own data file when it approves this validation. `althing model evaluate JOB --data FILE --federation` writes this key.",
		),
	labels: labelsKey.optional(),
	levels: z
		.record(z.string().min(1).max(256), z.array(z.number()).min(2).max(MAX_LEVELS))
		.optional()
		.describe(
			"The levels of numeric columns, for `factor()`, `by` and Table 1, such as `{dose: [0.5, 1, 2]}`. The first is the reference. By default, they are the integers within the column's bounds.",
		),
	smallestCell: z
		.int()
		.min(3)
		.max(1000)
		.optional()
		.describe(
			"The minimum number of records or persons in any group, level or cell of an exact study. The default is the charter's minimum, or 10 if the charter sets none. Members refuse a lower value.",
		),
	revision: z
		.literal([1, 2, 3, 4, REVISION])
		.optional()
		.describe("The minimum version of the study's computations. The node always uses 5.")
		// Stored studies have these values, and `requireCurrentRevision` refuses them in a new one.
		.meta({ refusedValues: [1, 2, 3] }),
	partOf: z
		.strictObject({
			job: z
				.string()
				.regex(/^[0-9a-f]{32}$/)
				.describe("The ID of the study that this job is a part of."),
			analyses: z
				.array(z.int().min(0).lt(MAX_ANALYSES))
				.min(1)
				.max(MAX_ANALYSES)
				.describe("The zero-based indices of this job's analyses in the full study."),
		})
		.optional()
		.describe(
			"Marks a job that runs some of a study's analyses while the others wait for manual review. Only the node sets it.",
		),
	aggregation: z
		.strictObject({
			minimumSurvivors: minimumSurvivors.describe(
				"The minimum number of organizations that the study starts with. Every aggregate includes all organizations that started. The default is a quorum. The study waits for every member to accept or refuse, unless that member has been offline since the proposal.",
			),
			assumedCorrupt,
			phaseTimeoutMs,
			contributionTimeoutMs: contributionTimeoutMs.describe(
				"How long a round waits for the slowest organization to process its data before it repeats the key exchange. At most a day, and at least `phaseTimeoutMs`. By default, it waits while they are still computing.",
			),
			sumBits: sumBits.describe(
				"Aggregates with 64-bit integers. An exact study always does. A differentially private study does by default if 32 bits are not enough for the datasets' public sizes.",
			),
		})
		.prefault({}),
});

export type StudyJob = z.infer<typeof studyJobSchema>;
export type ResolvedStudyJob = StudyJob & { data: { description: DatasetSchema } };
export type StudyPrivacy = z.infer<typeof noised>;

export function imputingAnalyses({ analyses }: Pick<StudyJob, "analyses">): number {
	return analyses.filter((spec) => "impute" in spec && spec.impute).length;
}

/** Returns undefined unless the unit of privacy is the person. */
export function boundsOf({ privacy }: StudyJob): PersonBounds | undefined {
	return privacy.mechanism === "none" ? undefined : personBoundsOf(privacy, 1);
}
