/**
 * The job file of split learning. Each organization holds different columns of the same records, and the
 * submitter also holds the labels.
 */

import { z } from "zod";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { keyedUnitKeys } from "../../jobs/keyedPersons.ts";
import { modelColumnKeys, requireValidChoices } from "../../jobs/keys/columnChoices.ts";
import {
	assumedCorrupt,
	jobDescription,
	jobName,
	minimumSurvivors,
	phaseTimeoutMs,
} from "../../jobs/keys/commonKeys.ts";
import { waitingKeys } from "../../jobs/keys/waitingKeys.ts";
import { alignedKeys, maximumRecords, oneRowPerPerson } from "../psi/alignment.ts";

const MIN_NORM = 1e-100;
const norm = z.number().positive().max(1e3);
const rate = z.number().positive().max(100);
const hidden = z.array(z.int().min(1).max(1024)).max(4);

export const verticalJobSchema = z.strictObject({
	name: jobName,
	technique: z.literal("vertical_learning"),
	description: jobDescription,
	...waitingKeys,
	data: z.strictObject({
		set: jobName.describe("The name under which every organization registered its own columns."),
		records: z
			.int()
			.min(10)
			.max(1_000_000)
			.describe(
				"The number of records in an epoch. The job ends if the intersection is smaller. If it is larger, the epochs rotate through it. An epoch's privacy cost does not depend on this number.",
			),
		maximumRecords,
		oneRowPerPerson,
		classes: z
			.array(z.string().min(1).max(200))
			.min(2)
			.max(256)
			.describe("The classes of the label in the submitter's dataset."),
		...modelColumnKeys,
	}),
	keys: alignedKeys,
	model: z.discriminatedUnion("kind", [
		z.strictObject({
			kind: z
				.literal("split_logistic_regression")
				.describe(
					"Each organization weights its own columns, and the sum of their scores determines the class.",
				),
		}),
		z.strictObject({
			kind: z
				.literal("split_network")
				.describe(
					"A split neural network. Each organization's bottom model has `cut` outputs, which are summed to form the input of the label holder's top model.",
				),
			bottom: hidden.default([]).describe("The hidden layer sizes of each organization's bottom model."),
			cut: z.int().min(1).max(256).default(8).describe("The number of units in the cut layer."),
			top: hidden
				.default([16])
				.describe("The hidden layer sizes of the top model, which the label holder runs."),
		}),
	]),
	training: z.strictObject({
		epochs: z
			.int()
			.min(1)
			.max(1000)
			.describe("The number of epochs. With noise, they share the privacy budget."),
		batch: z
			.int()
			.min(2)
			.max(4096)
			.default(64)
			.describe("The number of records per step. Batches are public."),
		learningRate: rate.default(0.5).describe("The learning rate of each organization's bottom model."),
		topLearningRate: rate
			.optional()
			.describe("The learning rate of the label holder's top model. Defaults to `learningRate`."),
		// The schema has no default, because stored specifications are parsed again and must not gain the key.
		metricIntervals: z
			.literal(true)
			.optional()
			.meta({ deprecated: true, description: "Has no effect. The metrics always have 95% intervals." }),
	}),
	privacy: z.discriminatedUnion("mechanism", [
		z.strictObject({
			mechanism: z
				.literal("distributed_gaussian")
				.describe(
					"Adds distributed noise at the cut layer under secure aggregation, and local noise to every gradient step.",
				),
			epsilon: z.number().min(0.01).max(1000).describe("The epsilon of the differential privacy guarantee."),
			delta: z.number().positive().max(1e-2).describe("The delta of the guarantee, such as 1e-6."),
			...keyedUnitKeys,
			activationNorm: norm.default(2).describe("The L2 bound on one record's activations at the cut layer."),
			errorNorm: norm.default(1).describe("The L2 bound on one record's error at the cut layer."),
			gradientNorm: norm
				.default(1)
				.describe("The L2 bound on one record's gradient in an organization's part of the model."),
		}),
		z.strictObject({
			mechanism: z.literal("none").describe("No differential privacy."),
			activationNorm: norm.default(16).describe("The L2 bound on one record's activations at the cut layer."),
			errorNorm: norm.default(16).describe("The L2 bound on one record's error at the cut layer."),
		}),
	]),
	aggregation: z.strictObject({ minimumSurvivors, assumedCorrupt, phaseTimeoutMs }).prefault({}),
});

export type VerticalJob = z.infer<typeof verticalJobSchema>;

/** @throws AlthingError `job.invalid` for keys that contradict each other */
export function requireConsistent(spec: VerticalJob): VerticalJob {
	requireConsistentData(spec);
	const { records } = spec.data;
	if (spec.training.batch > records)
		refuse(spec.name, `training.batch is larger than data.records, ${records}`);
	return spec;
}

/** @throws AlthingError `job.invalid` for keys of `data` that contradict each other */
export function requireConsistentData({ name, data }: Pick<VerticalJob, "name" | "data">): void {
	const { classes, records, maximumRecords = records } = data;
	if (new Set(classes).size !== classes.length) refuse(name, "data.classes names a class twice");
	if (maximumRecords < records) refuse(name, "data.maximumRecords is below data.records");
	requireValidChoices(data);
}

/** Refuses a norm so small that the squares of longer vectors underflow, which would escape clipping. */
export function requireMeasurableNorms({ name, privacy }: VerticalJob): void {
	if (privacy.mechanism === "none") return;
	for (const key of ["activationNorm", "errorNorm", "gradientNorm"] as const)
		if (privacy[key] < MIN_NORM) refuse(name, `privacy.${key} must be at least ${MIN_NORM}`);
}

function refuse(job: string, message: string): never {
	throw new AlthingError("job.invalid", message, { job });
}

/** Returns the SHA-256 hash of the canonical encoding, which every organization signs. */
export function verticalJobHash(spec: VerticalJob): Uint8Array {
	return hashFields("althing/vertical-job/1", encodeCanonical(spec as never));
}

/**
 * Returns the number of values per record at the cut layer. For logistic regression, these are the logits.
 */
export function cutWidth({ model, data }: Pick<VerticalJob, "model" | "data">): number {
	if (model.kind === "split_network") return model.cut;
	return data.classes.length === 2 ? 1 : data.classes.length;
}
