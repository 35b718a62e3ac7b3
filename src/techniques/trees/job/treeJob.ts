/** The job file of boosted trees and explainable boosting: its keys, defaults and allowed combinations. */

import { z } from "zod";
import { AlthingError } from "#crypto/error.ts";
import { normalizedText } from "#src/data/features/text.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { cohortSize } from "#src/jobs/keys/cohortSize.ts";
import {
	assumedCorrupt,
	jobDescription,
	minimumSurvivors,
	phaseTimeoutMs,
	trainingName,
} from "#src/jobs/keys/commonKeys.ts";
import { describedData } from "#src/jobs/keys/describedRecords.ts";
import { editionField } from "#src/jobs/keys/editionTag.ts";
import {
	type PersonBounds,
	personBoundsOf,
	rowsPerPerson,
	sitesPerPerson,
	unitContradiction,
} from "#src/jobs/keys/privacyUnit.ts";
import { recipientKey } from "#src/jobs/keys/recipientKey.ts";
import { MAX_RECORD_CAP, recordCap } from "#src/jobs/keys/recordCap.ts";
import { selectionContradiction, selectionSchema } from "#src/jobs/keys/selectionChoice.ts";
import { sumBits } from "#src/jobs/keys/sumBits.ts";
import { waitingKeys } from "#src/jobs/keys/waitingKeys.ts";
import type { Participation } from "#src/jobs/participation.ts";
import {
	finalEvaluationShare,
	finalMetrics,
	testRecordsPerSite,
} from "../../training/evaluation/evaluationBudget.ts";
import { contributionTimeoutMs, federatedLearning } from "../../training/job/jobSchema.ts";
import { contributionTimeContradiction } from "../../training/job/scheduleChoice.ts";

export { TREE_KINDS } from "#src/learning/treeKinds.ts";

const MAX_BINS = 256;
const MAX_PAIRS = 64;
/** A person's rows share one record's weight, so more rows cost time but hardly any noise. */
const DEFAULT_ROWS_PER_PERSON = 32;
const USUAL_CAP = 100_000;
/** Without a stated cap, the grid of a person's weights is chosen for this many persons. */
const MAX_DECLARED_PERSONS = 8e9;
/** The value of `data.maximumRecordsPerSite` that leaves the cap to the sizes that participants declare. */
export const DECLARED_CAP = "declared";

const bins = z
	.strictObject({
		by: z
			.enum(["quantiles", "bounds"])
			.default("quantiles")
			.describe(
				"`quantiles` estimates bin edges in the first rounds, which costs privacy budget. `bounds` uses public bins of equal width between each column's bounds.",
			),
		count: z
			.int()
			.min(2)
			.max(MAX_BINS)
			.default(32)
			.describe("The maximum number of bins for a numeric or date column."),
		edges: z
			.record(
				z.string(),
				z
					.array(z.union([z.number(), z.iso.date()]))
					.min(1)
					.max(MAX_BINS - 1),
			)
			.optional()
			.describe("Public bin edges for some columns, by name: `{ age: [18, 40, 65] }`."),
	})
	.prefault({});

const modelSchema = z.discriminatedUnion("kind", [
	z.strictObject({
		kind: z
			.literal("explainable_boosting")
			.describe(
				"An explainable boosting machine: one curve for each column and one table for each pair of columns.",
			),
		pairs: z
			.union([
				z.int().min(0).max(MAX_PAIRS),
				z.array(z.tuple([normalizedText, normalizedText])).max(MAX_PAIRS),
			])
			.default(10)
			.describe(
				"The maximum number of pairwise interactions to select automatically, or a list of column pairs, such as `[[age, weight]]`.",
			),
		bins,
	}),
	z.strictObject({
		kind: z
			.literal("boosted_trees")
			.describe("Gradient-boosted trees, grown from histograms. Each round adds one tree."),
		depth: z
			.int()
			.min(1)
			.max(12)
			.optional()
			.describe(
				"The maximum depth of a tree. Defaults to 10 if `leaves` is set. If neither is set, it is 4 with noise. Without noise it is 6, or 10 with 80 leaves for more than two classes.",
			),
		leaves: z
			.int()
			.min(2)
			.max(1024)
			.optional()
			.describe(
				"Grows trees leaf-wise, best split first, up to this many leaves. By default, trees grow level by level.",
			),
		columnsPerSplit: z
			.int()
			.min(1)
			.max(4096)
			.optional()
			.describe(
				"The number of columns sampled for each split. Defaults to 8 with noise, and otherwise to twice the square root of the number of columns.",
			),
		growth: z
			.enum(["fixed", "automatic"])
			.optional()
			.describe(
				"The tree-growing strategy. With differential privacy, `automatic` samples 3 columns for each split. For ten classes or more it samples 1, spends most of the budget on the leaves, and takes gradient steps instead of Newton steps. It is the default if a differentially private job omits `privacy.mechanism` or `privacy.delta`. Otherwise, the default is `fixed`.",
			),
		minimumLeafRecords: z
			.int()
			.min(1)
			.max(1e9)
			.default(5)
			.describe(
				"Leaves with fewer records are merged, as are leaves that noise would dominate. With `privacy.unit: person`, all rows of a person count as one record. A job without noise counts every row.",
			),
		bins,
	}),
]);

const samplingRate = z
	.number()
	.min(1e-6)
	.max(1)
	.default(1)
	.describe("The probability that a record, or a person with `unit: person`, is sampled for a round.");
const noised = {
	epsilon: z.number().min(0.01).max(100).describe("The epsilon of the differential privacy guarantee."),
	delta: z.number().positive().max(1e-2).default(1e-6).describe("The delta of the guarantee."),
	clippingNorm: z
		.number()
		.min(0.05)
		.max(10)
		.default(0.5)
		.describe(
			"The L2 bound on one record's residual. A completely wrong class prediction has a residual of 1. For `boosted_trees`, the default is 0.25 if the job leaves out `mechanism` or `delta`.",
		),
	samplingRate,
	rowsPerPerson: rowsPerPerson.describe(
		`With \`unit: person\`, the maximum number of a person's rows that are used in a round. They are resampled in each round, and the limit is ${DEFAULT_ROWS_PER_PERSON} by default.`,
	),
	sitesPerPerson,
};

const privacySchema = z.discriminatedUnion("mechanism", [
	z.strictObject({
		mechanism: z
			.literal("distributed_gaussian")
			.default("distributed_gaussian")
			.describe(
				"Distributed differential privacy: each participant adds a share of the noise under secure aggregation.",
			),
		unit: z
			.enum(["record", "person", "client"])
			.default("record")
			.describe("The privacy unit: one record, all rows of one person, or one organization."),
		...noised,
	}),
	z.strictObject({
		mechanism: z.literal("site_gaussian").describe("Each participant adds the full noise itself."),
		unit: z
			.enum(["record", "person"])
			.default("record")
			.describe("The privacy unit: one record or all rows of one person."),
		...noised,
	}),
	z.strictObject({ mechanism: z.literal("none").describe("No differential privacy."), samplingRate }),
]);

export const treeJobSchema = z.strictObject({
	name: trainingName,
	technique: federatedLearning,
	description: jobDescription,
	...waitingKeys,
	...recipientKey,
	...editionField,
	data: describedData.extend({
		maximumRecordsPerSite: z
			.union([z.int().min(100).max(MAX_RECORD_CAP), z.literal(DECLARED_CAP)])
			.default(USUAL_CAP)
			.describe(
				"A public upper bound on each organization's training records, or persons with `privacy.unit: person`. It determines the integer scale of the sums. `declared` uses the largest public size among the participants, and is the default of a job with noise that leaves out `privacy.mechanism` or `privacy.delta`.",
			),
	}),
	model: modelSchema,
	training: z
		.strictObject({
			rounds: z
				.int()
				.min(2)
				.max(2000)
				.default(100)
				.describe("The total number of rounds, including those that choose bin edges and interaction pairs."),
			learningRate: z
				.number()
				.positive()
				.max(10)
				.default(0.3)
				.describe("The factor that scales each boosting step."),
			evaluateEveryRounds: z
				.int()
				.min(1)
				.max(2000)
				.default(10)
				.describe(
					"The number of rounds between points of the learning curve. The final model is evaluated separately.",
				),
			finalEvaluationShare,
			finalMetrics,
			testRecordsPerSite,
		})
		.prefault({}),
	privacy: privacySchema,
	selection: selectionSchema
		.optional()
		.describe("Selects the participants that contribute to each round. By default, all contribute."),
	aggregation: z
		.strictObject({
			minimumSurvivors,
			assumedCorrupt,
			cohortSize,
			phaseTimeoutMs,
			contributionTimeoutMs,
			sumBits,
		})
		.prefault({}),
});

export type TreeJob = z.infer<typeof treeJobSchema>;
export type ResolvedTreeJob = TreeJob & { data: { description: DatasetSchema } };

/** Returns the most training records or persons at one participant; without `who`, the most in any federation. */
export function treeRecordCap(spec: TreeJob, who?: Participation): number {
	const { maximumRecordsPerSite: cap } = spec.data;
	if (cap !== DECLARED_CAP) return cap;
	const largest = treePersonBounds(spec) === undefined ? MAX_RECORD_CAP : MAX_DECLARED_PERSONS;
	return who === undefined ? largest : Math.min(largest, recordCap(undefined, who, USUAL_CAP));
}

/** Returns the limits on a person's contribution, if the person is the unit of privacy. */
export function treePersonBounds({ privacy }: TreeJob): PersonBounds | undefined {
	return privacy.mechanism === "none" ? undefined : personBoundsOf(privacy, DEFAULT_ROWS_PER_PERSON);
}

/**
 * Checks the rules that span several keys.
 * @param where names the job in errors
 * @throws AlthingError `job.invalid`
 */
export function validatedTreeJob(spec: TreeJob, where: string): TreeJob {
	const { privacy, selection } = spec;
	const rounds = { ...spec, training: { schedule: "synchronous" } } as const;
	const contradicts =
		(privacy.mechanism === "none" ? undefined : unitContradiction(privacy)) ??
		contributionTimeContradiction(rounds) ??
		(selection && selectionContradiction(selection, privacy));
	if (contradicts === undefined) return spec;
	throw new AlthingError("job.invalid", `${where}: ${contradicts}`, { where });
}
