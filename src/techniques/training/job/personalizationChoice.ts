/**
 * The `personalization` section of a job, and the privacy settings that each method supports. Personal models
 * are trained, stored and evaluated only at their own organization.
 */
import { z } from "zod";
import { clipsExamples, type PrivacyChoice } from "./privacyChoice.ts";
import type { TrainingChoice } from "./trainingChoice.ts";

/** Clusters are aggregated side by side, so each costs a whole vector. */
const MAX_CLUSTERS = 4;

const epochs = z
	.int()
	.min(1)
	.max(100)
	.default(1)
	.describe("Epochs over the participant's records each time its personal model is trained.");
const learningRate = z
	.number()
	.positive()
	.max(100)
	.optional()
	.describe("The learning rate of the personal model. Defaults to `training.localLearningRate`.");
const ownLayers = z
	.int()
	.min(1)
	.max(64)
	.default(1)
	.describe(
		"The number of final layers that stay with each participant and are not aggregated. Only layers with parameters count.",
	);

export const personalizationSchema = z.discriminatedUnion("method", [
	z.strictObject({
		method: z
			.literal("fine_tuning")
			.describe("After the job completes, each participant fine-tunes the global model on its own records."),
		epochs,
		learningRate,
	}),
	z.strictObject({
		method: z
			.literal("fedbn")
			.describe(
				"FedBN: the scales and biases of normalization layers (`layerNorm`, `groupNorm`) stay with each participant.",
			),
	}),
	z.strictObject({
		method: z
			.literal("fedper")
			.describe("FedPer: the last layers stay with each participant, and all layers are trained together."),
		ownLayers,
	}),
	z.strictObject({
		method: z
			.literal("fedrep")
			.describe(
				"FedRep: the last layers stay with each participant. They are trained first, and then frozen while the shared layers train.",
			),
		ownLayers,
		ownEpochs: z
			.int()
			.min(1)
			.max(100)
			.default(1)
			.describe("Epochs per round for the participant's own layers."),
	}),
	z.strictObject({
		method: z
			.literal("ditto")
			.describe(
				"Ditto: each round also trains a personal model that is regularized toward the global model.",
			),
		weight: z
			.number()
			.min(0)
			.max(1000)
			.default(0.1)
			.describe("Lambda: how strongly the personal model is pulled toward the global model."),
		epochs,
		learningRate,
	}),
	z.strictObject({
		method: z
			.literal("pfedme")
			.describe(
				"pFedMe: local steps move toward a personal model that solves a proximal problem around the shared model.",
			),
		weight: z
			.number()
			.positive()
			.max(1000)
			.default(5)
			.describe(
				"Lambda: larger values keep personal models closer to the shared model. `training.localLearningRate` x `weight` must be at most 1.",
			),
		innerSteps: z
			.int()
			.min(1)
			.max(100)
			.default(5)
			.describe("The number of inner steps that approximate the personal model within each local step."),
		learningRate,
	}),
	z.strictObject({
		method: z
			.literal("clustered")
			.describe(
				"Trains several global models. In each round a participant trains the one that fits it best, and only the sums are revealed.",
			),
		clusters: z
			.int()
			.min(2)
			.max(MAX_CLUSTERS)
			.default(2)
			.describe("The number of global models. Each adds a whole model to the update."),
		jointRounds: z
			.int()
			.min(0)
			.max(100_000)
			.optional()
			.describe(
				"The number of initial rounds in which the clusters' models are trained together, before they are trained separately. The last of them only measures losses. Defaults to a quarter of the rounds.",
			),
	}),
]);

export type PersonalizationChoice = z.infer<typeof personalizationSchema>;

/** Undefined for a job without personalization. */
export type Personalization = PersonalizationChoice | undefined;

/** Returns the first conflict between `personalization` and other keys, and how to resolve it. */
export function personalizationContradiction(
	personalization: PersonalizationChoice,
	training: TrainingChoice,
	privacy: PrivacyChoice,
): string | undefined {
	const { method } = personalization;
	const prefix = `personalization.method ${method}`;
	const protectsRecords = clipsExamples(privacy);
	const inShares = privacy.mechanism === "distributed_gaussian";
	switch (method) {
		case "fine_tuning":
		case "ditto":
			return undefined;
		case "fedbn":
		case "fedper":
		case "fedrep":
			if (protectsRecords && inShares)
				return `${prefix} does not support record-level distributed_gaussian. Personal layers depend on all of a participant's records, so one record would change every other record's gradient, which clipping does not bound. Use privacy.unit client, site_gaussian with fedper or fedbn, or personalization.method ditto.`;
			if (method === "fedrep" && protectsRecords)
				return `${prefix} does not support site_gaussian, because the epochs for personal layers would have to be charged as extra DP-SGD steps. Use fedper.`;
			if (training.algorithm === "fedsgd")
				return `${prefix} needs local steps to train the personal layers. Use training.algorithm fedavg, fedprox, scaffold or fednova.`;
			return undefined;
		case "pfedme":
			if (protectsRecords)
				return `${prefix} does not protect records, because its updates to the shared model depend on a personal model that is trained without noise. Use privacy.unit client or personalization.method ditto.`;
			if (training.algorithm !== "fedavg")
				return `${prefix} defines its own local steps, so training.algorithm must be fedavg.`;
			if (training.localLearningRate * personalization.weight > 1)
				return "training.localLearningRate x personalization.weight must not be above 1 with pfedme, or the shared model overshoots the personal models.";
			if (training.localMomentum > 0)
				return `training.localMomentum cannot be combined with ${prefix}, whose local steps have no momentum.`;
			return undefined;
		case "clustered":
			if (protectsRecords)
				return `${prefix} does not protect records, because one record can change a participant's cluster and so its whole update. Use privacy.unit client.`;
			if (training.algorithm === "scaffold" || training.algorithm === "fednova")
				return `${prefix} needs training.algorithm fedsgd, fedavg or fedprox, because ${training.algorithm} supports only one global model.`;
			return undefined;
	}
}

/** Whether each participant keeps personal layers, which are never aggregated. */
export function keepsOwnLayers(personalization: Personalization): boolean {
	return ["fedbn", "fedper", "fedrep"].includes(personalization?.method ?? "");
}

/** Whether a participant keeps local state: a personal model or layers, a cluster, or a control variate. */
export function keepsLocalState(job: {
	readonly training: Pick<TrainingChoice, "algorithm">;
	readonly personalization?: Personalization;
}): boolean {
	return job.training.algorithm === "scaffold" || job.personalization !== undefined;
}

/**
 * The phase of a round in a clustered job. In `joint`, all global models take the same step. In `measured`,
 * their mean losses are measured and none moves. In `parting`, each participant chooses the model that does
 * best on its records relative to that mean. In `apart`, it chooses the best one. A job without clusters is
 * always `joint`.
 */
export type ClusterPhase = "joint" | "measured" | "parting" | "apart";

export function clusterPhase(
	personalization: Personalization,
	{ rounds }: Pick<TrainingChoice, "rounds">,
	round: number,
): ClusterPhase {
	if (personalization?.method !== "clustered") return "joint";
	const joint = personalization.jointRounds ?? Math.ceil(rounds / 4);
	if (round < joint) return round < joint - 1 ? "joint" : "measured";
	return round === joint && joint > 0 ? "parting" : "apart";
}

/** Returns the number of global models. */
export function clustersOf(personalization: Personalization): number {
	return personalization?.method === "clustered" ? personalization.clusters : 1;
}
