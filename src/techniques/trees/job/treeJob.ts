/** The job file of a model for tables: its keys, their defaults, and which of them go together. */

import { z } from "zod";
import { AlthingError } from "../../../../crypto/error.ts";
import { normalizedText } from "../../../data/features/text.ts";
import type { DatasetSchema } from "../../../data/schema.ts";
import {
	cohortSize,
	jobDescription,
	jobName,
	minimumSurvivors,
	phaseTimeoutMs,
} from "../../../jobs/keys/commonKeys.ts";
import { describedData } from "../../../jobs/keys/describedRecords.ts";
import { selectionContradiction, selectionSchema } from "../../../jobs/keys/selectionChoice.ts";
import { finalEvaluationShare } from "../../training/evaluation/evaluationBudget.ts";
import { cohortTreeContradiction } from "../../training/job/cohortTreeChoice.ts";
import { contributionTimeoutMs } from "../../training/job/jobSchema.ts";
import { contributionTimeContradiction } from "../../training/job/scheduleChoice.ts";

export { TREE_KINDS } from "../../../learning/treeKinds.ts";
export { isTreeJob } from "./treeKinds.ts";

const MAX_BINS = 256;
const MAX_PAIRS = 64;

const bins = z
	.strictObject({
		by: z
			.enum(["quantiles", "bounds"])
			.default("quantiles")
			.describe(
				"quantiles: bought in the first rounds; bounds: public, of equal width between a column's bounds",
			),
		count: z.int().min(2).max(MAX_BINS).default(32).describe("most bins of a number or a date"),
		edges: z
			.record(
				z.string(),
				z
					.array(z.union([z.number(), z.iso.date()]))
					.min(1)
					.max(MAX_BINS - 1),
			)
			.optional()
			.describe("public edges for some columns, by name: `{ age: [18, 40, 65] }`"),
	})
	.prefault({});

const modelSchema = z.discriminatedUnion("kind", [
	z.strictObject({
		kind: z
			.literal("explainable_boosting")
			.describe("one curve for each column, and one table for each pair"),
		pairs: z
			.union([
				z.int().min(0).max(MAX_PAIRS),
				z.array(z.tuple([normalizedText, normalizedText])).max(MAX_PAIRS),
			])
			.default(10)
			.describe("most pairs of columns to find, or the pairs by name: `[[age, weight]]`"),
		bins,
	}),
	z.strictObject({
		kind: z.literal("boosted_trees").describe("one tree a round, grown from histograms"),
		depth: z
			.int()
			.min(1)
			.max(12)
			.optional()
			.describe(
				"most splits from root to leaf: 10 with leaves; without either key 4 with noise, else 6, or for more than two classes 10 with 80 leaves",
			),
		leaves: z
			.int()
			.min(2)
			.max(1024)
			.optional()
			.describe(
				"grows trees by leaf, the best splits first, up to so many leaves; without it, level by level",
			),
		columnsPerSplit: z
			.int()
			.min(1)
			.max(4096)
			.optional()
			.describe("columns drawn for each split: 8 with noise, else twice the square root of their number"),
		minimumLeafRecords: z
			.int()
			.min(1)
			.max(1e9)
			.default(5)
			.describe("leaves with fewer records are merged, as are those that noise would drown"),
		bins,
	}),
]);

const samplingRate = z
	.number()
	.min(1e-6)
	.max(1)
	.default(1)
	.describe("probability with which each record joins a round");
const noised = {
	epsilon: z.number().min(0.01).max(100),
	delta: z.number().positive().max(1e-2),
	clippingNorm: z
		.number()
		.min(0.05)
		.max(10)
		.default(0.5)
		.describe("L2 bound of one record's residual; a completely wrong class has 1"),
	samplingRate,
};

const privacySchema = z.discriminatedUnion("mechanism", [
	z.strictObject({
		mechanism: z.literal("distributed_gaussian").describe("noise added in shares under the masks"),
		unit: z
			.enum(["record", "client"])
			.default("record")
			.describe("whom epsilon protects: each record, or each organization"),
		...noised,
	}),
	z.strictObject({
		mechanism: z.literal("site_gaussian").describe("every site adds all the noise itself"),
		unit: z.literal("record").default("record"),
		...noised,
	}),
	z.strictObject({ mechanism: z.literal("none"), samplingRate }),
]);

export const treeJobSchema = z.strictObject({
	name: jobName,
	technique: z.literal("federated_learning"),
	description: jobDescription,
	data: describedData.extend({
		maximumRecordsPerSite: z
			.int()
			.min(100)
			.max(1e9)
			.default(100_000)
			.describe("public: no organization has more training records; sizes the integers of the sums"),
	}),
	model: modelSchema,
	training: z
		.strictObject({
			rounds: z.int().min(2).max(2000).default(100).describe("all rounds, those for bins and pairs included"),
			learningRate: z.number().positive().max(10).default(0.3).describe("scales each step of boosting"),
			evaluateEveryRounds: z
				.int()
				.min(1)
				.max(2000)
				.default(10)
				.describe("rounds between the points of the learning curve; the final model is evaluated separately"),
			finalEvaluationShare,
		})
		.prefault({}),
	privacy: privacySchema,
	selection: selectionSchema
		.optional()
		.describe("who is asked to contribute to a round; without it everybody"),
	aggregation: z
		.strictObject({ minimumSurvivors, cohortSize, phaseTimeoutMs, contributionTimeoutMs })
		.prefault({}),
});

export type TreeJob = z.infer<typeof treeJobSchema>;
export type ResolvedTreeJob = TreeJob & { data: { description: DatasetSchema } };

/**
 * Rules between keys.
 * @param where names the job in errors
 * @throws AlthingError `job.invalid`
 */
export function validatedTreeJob(spec: TreeJob, where: string): TreeJob {
	const { privacy, selection } = spec;
	const rounds = { ...spec, training: { schedule: "synchronous" } } as const;
	const contradicts =
		contributionTimeContradiction(rounds) ??
		cohortTreeContradiction(rounds) ??
		(selection && selectionContradiction(selection, privacy));
	if (contradicts === undefined) return spec;
	throw new AlthingError("job.invalid", `${where}: ${contradicts}`, { where });
}
