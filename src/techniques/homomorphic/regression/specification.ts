/**
 * The job file of a vertical regression under homomorphic encryption. The submitter holds the labels and
 * optionally some columns; the other organization holds more columns of the same records.
 */

import { z } from "zod";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { isPeerId } from "#crypto/primitives/identity.ts";
import { modelColumnKeys, requireValidChoices } from "#src/jobs/keys/columnChoices.ts";
import { jobDescription, jobName, phaseTimeoutMs } from "#src/jobs/keys/commonKeys.ts";
import { waitingKeys } from "#src/jobs/keys/waitingKeys.ts";
import { alignedKeys, maximumRecords, oneRowPerPerson } from "../../psi/alignment.ts";
import { encryptionKeys } from "../securityBits.ts";

export const encryptedJobSchema = z.strictObject({
	name: jobName,
	technique: z.literal("homomorphic_encryption"),
	description: jobDescription,
	...waitingKeys,
	data: z.strictObject({
		set: jobName.describe("name of the dataset in which each organization registered its own columns"),
		records: z
			.int()
			.min(10)
			.max(1_000_000)
			.describe(
				"minimum number of records that the organizations must share, matched by their key columns; with fewer, the job ends",
			),
		maximumRecords,
		oneRowPerPerson,
		from: z
			.array(z.string().max(64).refine(isPeerId, "must be a peer ID, as listed by `althing peers`"))
			.length(2)
			.optional()
			.describe(
				"peer IDs of the submitter and the other organization with columns; required if the job has more than two participants",
			),
		...modelColumnKeys,
	}),
	keys: alignedKeys,
	model: z
		.discriminatedUnion("kind", [
			z.strictObject({
				kind: z.literal("logistic_regression").describe("predicts the second of the label's two classes"),
			}),
			z.strictObject({ kind: z.literal("linear_regression").describe("predicts a numeric label") }),
		])
		.describe("the model to train"),
	training: z.strictObject({
		steps: z
			.int()
			.min(1)
			.max(10_000)
			.describe(
				"number of gradient descent steps. Columns correlated at 0.9 across the organizations need about 500. A crash repeats at most ten steps",
			),
		batch: z
			.int()
			.min(2)
			.max(1024)
			.default(512)
			.describe(
				"The number of records in each step. The records are taken in an order that neither party chooses. A batch no larger than either party's number of columns ends the job with encryption.small_batch",
			),
		learningRate: z
			.number()
			.positive()
			.max(100)
			.optional()
			.describe(
				"fixed step size; 2 by default for a logistic regression. Without it, a linear regression converges to least squares. A fixed rate always adds the warning fit.not_converged",
			),
		decay: z
			.number()
			.min(0)
			.max(1)
			.optional()
			.describe(
				"L2 (ridge) penalty on the weights; by default 0.001 for a logistic regression and 0 for a linear one",
			),
	}),
	evaluation: z
		.strictObject({
			heldOut: z
				.number()
				.min(0.01)
				.max(0.5)
				.default(0.2)
				.describe(
					"fraction of the records in the test set. Only one metric over the whole test set is revealed, and none for fewer than 10 records",
				),
		})
		.prefault({}),
	encryption: encryptionKeys,
	privacy: z.discriminatedUnion("mechanism", [
		z.strictObject({
			mechanism: z
				.literal("none")
				.describe(
					"no differential privacy: each organization learns the exact gradients of its own columns. The charter and node policies must allow this",
				),
		}),
	]),
	aggregation: z.strictObject({ phaseTimeoutMs }).prefault({}),
});

export type EncryptedJob = z.infer<typeof encryptedJobSchema>;

/** @throws AlthingError `job.invalid` for keys that contradict each other */
export function requireConsistent(spec: EncryptedJob, where: string): EncryptedJob {
	const { data, training } = spec;
	const refuse = (message: string): never => {
		throw new AlthingError("job.invalid", `${where}: ${message}`, { job: spec.name });
	};
	if (data.from !== undefined && data.from[0] === data.from[1])
		refuse("data.from must name two different organizations");
	if (training.batch > trainedRecords(spec))
		refuse(`training.batch must not exceed the ${trainedRecords(spec)} training records`);
	requireValidChoices(data);
	return spec;
}

/** Whether the job is solved as in leastSquares.ts. Specifications stored by earlier versions all state a learning rate. */
export function isLeastSquares({ model, training }: EncryptedJob): boolean {
	return model.kind === "linear_regression" && training.learningRate === undefined;
}

export function learningRateOf({ training }: EncryptedJob): number {
	return training.learningRate ?? 2;
}

export function decayOf({ model, training }: EncryptedJob): number {
	return training.decay ?? (model.kind === "logistic_regression" ? 0.001 : 0);
}

/** The number of training records. */
export function trainedRecords({ data, evaluation }: Pick<EncryptedJob, "data" | "evaluation">): number {
	return data.records - Math.ceil(data.records * evaluation.heldOut);
}

/**
 * The smallest test set for which a metric is computed. With fewer records, it would be close to an
 * individual record's error.
 */
export const MINIMUM_HELD_OUT = 10;

export function heldOutRecords(spec: Pick<EncryptedJob, "data" | "evaluation">): number {
	return spec.data.records - trainedRecords(spec);
}

export function encryptedJobHash(spec: EncryptedJob): Uint8Array {
	return hashFields("althing/encrypted-job/1", encodeCanonical(spec as never));
}
