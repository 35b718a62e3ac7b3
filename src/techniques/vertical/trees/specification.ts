/** The job file of vertical boosted trees. */

import { z } from "zod";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { keyedUnitKeys } from "#src/jobs/keyedPersons.ts";
import { assumedCorrupt, minimumSurvivors, phaseTimeoutMs } from "#src/jobs/keys/commonKeys.ts";
import { contributionTimeoutMs } from "../../training/job/jobSchema.ts";
import { requireConsistentData, verticalJobSchema } from "../verticalSpec.ts";

const { data } = verticalJobSchema.shape;

export const verticalTreesSchema = verticalJobSchema.extend({
	data: data.extend({
		records: data.shape.records.describe(
			"The number of records of the intersection to train on. The job ends if there are fewer.",
		),
		classes: data.shape.classes.max(16).describe("The 2 to 16 classes of the submitter's label."),
	}),
	model: z.strictObject({
		kind: z
			.literal("boosted_trees")
			.describe(
				"Each organization boosts trees on its own columns. Numeric and date columns can be split at 32 evenly spaced steps between their bounds, and at finer steps near zero. Each schema may take at most 64 KiB.",
			),
		trees: z.int().min(1).max(100).default(25).describe("The number of trees that each organization trains."),
		depth: z.int().min(1).max(4).default(2).describe("The maximum depth of a tree."),
		minimumLeafRecords: z
			.int()
			.min(1)
			.max(1_000_000)
			.default(20)
			.describe(
				"A leaf is merged if its noisy record count is below this value. Because of the noise, a leaf that is kept may hold fewer records.",
			),
	}),
	training: z
		.strictObject({
			learningRate: z
				.number()
				.positive()
				.max(1)
				.default(0.5)
				.describe("The factor that scales each leaf's Newton step."),
			spareRounds: z
				.int()
				.min(0)
				.max(100)
				.default(2)
				.describe(
					"The number of extra rounds beyond the six required ones. Each gives an absent organization another chance to contribute its trees. The job fails without the label holder's trees and at least one other organization's.",
				),
		})
		.prefault({}),
	privacy: z.strictObject({
		mechanism: z
			.literal(
				"site_gaussian",
				"vertical trees need site_gaussian: without noise every organization would see the labels",
			)
			.describe("Each organization adds the full noise for its own rows. There is no mode without noise."),
		epsilon: z
			.number()
			.min(0.1)
			.max(24)
			.describe("The privacy loss of a row or person at any one organization, over the whole job."),
		delta: z.number().min(1e-10).max(1e-2).describe("The delta of the guarantee, such as 1e-6."),
		...keyedUnitKeys,
		labelEpsilon: z
			.number()
			.min(0.05)
			.max(5)
			.optional()
			.describe(
				"The part of epsilon spent on randomized labels. Defaults to 70% of epsilon, capped at 2 + ln(classes - 1).",
			),
	}),
	aggregation: z
		.strictObject({ minimumSurvivors, assumedCorrupt, phaseTimeoutMs, contributionTimeoutMs })
		.prefault({}),
});

export type VerticalTreesJob = z.infer<typeof verticalTreesSchema>;

/** @throws AlthingError `job.invalid` for keys that contradict each other */
export function requireConsistent(spec: VerticalTreesJob): VerticalTreesJob {
	requireConsistentData(spec);
	const { epsilon, labelEpsilon = 0 } = spec.privacy;
	if (labelEpsilon <= 0.9 * epsilon) return spec;
	throw new AlthingError(
		"job.invalid",
		"privacy.labelEpsilon may be at most 90% of privacy.epsilon: the label holder's own trees need the rest",
		{ job: spec.name },
	);
}

/** Returns the SHA-256 hash of the canonical encoding, which every organization signs. */
export function verticalTreesHash(spec: VerticalTreesJob): Uint8Array {
	return hashFields("althing/vertical-trees-job/1", encodeCanonical(spec as never));
}

/** One round draws the noise, the next publishes the result, and the third repeats that if it was lost. */
export const ROUNDS_TO_PUBLISH = 3;

/** The label holder publishes first, then the others. */
export function roundsOf({ training }: VerticalTreesJob): number {
	return 2 * ROUNDS_TO_PUBLISH + training.spareRounds;
}

/**
 * Returns the number of scores per record: one log-odds for two classes, and otherwise one logit per class.
 */
export function outputsOf(classes: readonly string[]): number {
	return classes.length === 2 ? 1 : classes.length;
}
