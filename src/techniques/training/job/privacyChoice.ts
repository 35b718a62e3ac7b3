/** The `privacy` section of a training job, and the rules between its keys. */

import { z } from "zod";
import { DEFAULT_SAMPLED_ROWS } from "#src/jobs/keys/personLimits.ts";
import {
	type PersonBounds,
	personBoundsOf,
	type UnitChoice,
	unitContradiction,
	unitKeys,
} from "#src/jobs/keys/privacyUnit.ts";
import { retiredSwitch } from "#src/jobs/keys/retiredSwitch.ts";
import { TRAINER_SAMPLING_RATE } from "./trainerDefaults.ts";
import type { TrainingChoice } from "./trainingChoice.ts";

const epsilon = z
	.number()
	.min(0.01)
	.max(100)
	.describe("The epsilon that the whole job may spend. Lower is more private.");
const delta = z
	.number()
	.positive()
	.max(1e-2)
	.default(1e-6)
	.describe("The delta of the guarantee. Keep it well below 1 / the number of protected units.");
const norm = z.number().positive().max(1e6);
const samplingRate = z.number().positive().max(1);

/** For gradients of examples. Adaptive clipping can divide it by 2^20, and stay above the limit of learning/clipping.ts. */
export const MIN_CLIPPING_NORM = 1e-9;

/** Smaller batches are noisier, and larger ones cost time and gain little. */
export const DEFAULT_SAMPLING_RATE = 0.2;

const personKeys = {
	rowsPerPerson: unitKeys.rowsPerPerson.describe(
		`With \`unit: person\`, the maximum number of a sampled person's rows whose gradients are averaged. They are resampled in each step. More rows take more time but no more privacy budget. The default is ${DEFAULT_SAMPLED_ROWS}.`,
	),
	sitesPerPerson: unitKeys.sitesPerPerson,
};

const distributedGaussianSchema = z.strictObject({
	mechanism: z
		.literal("distributed_gaussian")
		.default("distributed_gaussian")
		.describe(
			"Distributed differential privacy: each participant adds a share of the noise under secure aggregation, so no party sees the sum without noise.",
		),
	server_side: z
		.boolean()
		.optional()
		.describe(
			"Optionally states whether noise is added to the aggregate. It is only checked against the mechanism, and must be true with `distributed_gaussian` and false with `site_gaussian`.",
		),
	epsilon,
	delta,
	unit: z
		.enum(["record", "client", "person"])
		.default("record")
		.describe(
			"The unit of privacy. `record` protects each record, `person` all rows of a person together, and `client` each organization's whole contribution to the job.",
		),
	...personKeys,
	clippingNorm: norm
		.default(1)
		.describe(
			"The L2 bound on one record's gradient, one person's mean gradient or, with `unit: client`, one organization's update. For gradients, at least 1e-9.",
		),
	clipping: z
		.enum(["flat", "per_layer", "automatic", "adaptive"])
		.default("flat")
		.describe(
			"`flat` clips to one norm. `per_layer` divides `clippingNorm` among the layers. `automatic` scales every gradient to the norm. `adaptive` starts at `clippingNorm` and tracks a quantile of the gradient norms.",
		),
	targetQuantile: z
		.number()
		.min(0.05)
		.max(0.95)
		.optional()
		.describe(
			"With adaptive clipping, the target fraction of gradients that are not clipped; 0.5 by default.",
		),
	clippingRate: z
		.number()
		.positive()
		.max(1)
		.optional()
		.describe("With adaptive clipping, the learning rate of the norm's logarithm; 0.2 by default."),
	samplingRate: samplingRate
		.optional()
		.describe(
			`The probability that each record (or person) is sampled in a round; ${DEFAULT_SAMPLING_RATE} by default, unless the job states \`training.expectedBatch\`. A trainer's job that sets neither \`training.rounds\` nor optimizer keys gets ${TRAINER_SAMPLING_RATE}. Not allowed with \`unit: client\` or correlated noise.`,
		),
	noiseSchedule: z
		.enum(["constant", "linear", "geometric", "adaptive"])
		.default("constant")
		.describe(
			"How the noise changes from the first round to the last, in at most 8 levels. `adaptive` lowers it whenever the released loss stalls.",
		),
	noiseRatio: z
		.number()
		.min(0.1)
		.max(10)
		.optional()
		.describe(
			"The noise of the last round divided by that of the first. With `adaptive`, the lowest noise divided by the highest, at most 0.9.",
		),
	correlation: z
		.enum(["none", "tree", "banded"])
		.default("none")
		.describe(
			"Correlates noise across rounds (DP-FTRL), for jobs that cannot sample records. Each record is used once every `minimumSeparation` rounds.",
		),
	minimumSeparation: z
		.int()
		.min(2)
		.max(4096)
		.optional()
		.describe("With correlated noise, the number of rounds between two uses of a record."),
	bands: z
		.int()
		.min(1)
		.max(256)
		.optional()
		.describe(
			"With banded noise, the number of rounds that each noise draw is spread over; up to 32 by default.",
		),
	fillVoidRounds: retiredSwitch,
	tightNoise: retiredSwitch,
});

const siteGaussianSchema = z.strictObject({
	mechanism: z
		.literal("site_gaussian")
		.describe(
			"Each participant runs DP-SGD locally and adds all the noise itself, so the guarantee relies on no other party. Requires an algorithm with local steps, such as `fedavg`.",
		),
	server_side: z
		.boolean()
		.optional()
		.describe(
			"Optionally states whether noise is added to the aggregate. It must be false with `site_gaussian`.",
		),
	epsilon,
	delta,
	unit: z
		.enum(["record", "person"])
		.default("record")
		.describe(
			"The unit of privacy. `record` protects each record, and `person` all rows of a person together.",
		),
	...personKeys,
	clippingNorm: norm
		.default(1)
		.describe("The L2 bound on one record's gradient, or on one person's mean gradient. At least 1e-9."),
	clipping: z
		.enum(["flat", "per_layer", "automatic"])
		.default("flat")
		.describe(
			"`flat` clips to one norm. `per_layer` divides `clippingNorm` among the layers. `automatic` scales every gradient to the norm.",
		),
	samplingRate: samplingRate.describe(
		"The probability that each record (or person) is sampled in a DP-SGD step.",
	),
});

export const privacySchema = z.discriminatedUnion("mechanism", [
	distributedGaussianSchema,
	siteGaussianSchema,
	z.strictObject({
		mechanism: z.literal("none").describe("No differential privacy. The charter must allow it."),
	}),
]);

export type PrivacyChoice = z.infer<typeof privacySchema>;
export type SharedNoise = z.infer<typeof distributedGaussianSchema>;

/** Returns the bounds on a person's contribution, or undefined if the unit of privacy is not the person. */
export function personBounds(
	privacy: UnitChoice & { readonly mechanism?: string },
): PersonBounds | undefined {
	return personBoundsOf(privacy, DEFAULT_SAMPLED_ROWS);
}

/** Whether a job clips the gradient of each example, which is a record or a person. */
export function clipsExamples(privacy: PrivacyChoice): boolean {
	return privacy.mechanism !== "none" && privacy.unit !== "client";
}

/** Whether the unit of privacy is an organization's whole contribution. */
export function isClientLevel({ privacy }: { readonly privacy: PrivacyChoice }): boolean {
	return privacy.mechanism === "distributed_gaussian" && privacy.unit === "client";
}

/** A larger ratio would leave the adaptive schedule no real choice. */
const MAX_ADAPTIVE_RATIO = 0.9;
const MIN_ADAPTIVE_EVALUATIONS = 4;

/** The keys of `training` that the rules below read. */
interface TrainingKeys {
	readonly algorithm: TrainingChoice["algorithm"];
	readonly rounds: number;
	readonly evaluateEveryRounds: number;
	readonly finalEvaluationShare?: number | undefined;
	readonly expectedBatch?: number | undefined;
}

/** Returns the first conflict between `privacy` and `training`, and how to resolve it. */
export function contradiction(privacy: PrivacyChoice, training: TrainingKeys): string | undefined {
	switch (privacy.mechanism) {
		case "none":
			return undefined;
		case "site_gaussian":
			if (training.algorithm === "fednova")
				return "training.algorithm fednova corrects for unequal step counts, but with privacy.mechanism site_gaussian all participants take the same number of steps. Use fedavg.";
			if (training.algorithm === "fedsgd")
				return "privacy.mechanism site_gaussian needs training.algorithm fedavg. For fedsgd, use distributed_gaussian.";
			if (privacy.server_side === true)
				return "privacy.server_side true contradicts site_gaussian, where each participant adds all the noise itself. Use distributed_gaussian.";
			return unitContradiction(privacy);
		case "distributed_gaussian":
			return unitContradiction(privacy) ?? contradictionInShares(privacy, training);
	}
}

function contradictionInShares(privacy: SharedNoise, training: TrainingKeys): string | undefined {
	const { unit, clipping, noiseSchedule, correlation } = privacy;
	if (privacy.server_side === false)
		return "privacy.server_side false contradicts distributed_gaussian, which adds noise to the sum under secure aggregation. Use site_gaussian.";
	if (clipping !== "adaptive" && (privacy.targetQuantile ?? privacy.clippingRate) !== undefined)
		return "privacy.targetQuantile and clippingRate require privacy.clipping adaptive.";
	if (noiseSchedule === "constant" && privacy.noiseRatio !== undefined)
		return "privacy.noiseRatio needs privacy.noiseSchedule linear, geometric or adaptive";
	if (noiseSchedule !== "constant" && privacy.noiseRatio === undefined)
		return `privacy.noiseSchedule ${noiseSchedule} needs privacy.noiseRatio`;
	if (noiseSchedule === "adaptive" && unit === "client")
		return "privacy.noiseSchedule adaptive needs privacy.unit record or person";
	if (noiseSchedule === "adaptive" && (privacy.sitesPerPerson ?? 1) > 1)
		return "privacy.noiseSchedule adaptive may spend all of epsilon on training, but with privacy.sitesPerPerson above 1 the evaluation needs part of it. Use another schedule.";
	if (correlation === "none" && (privacy.minimumSeparation ?? privacy.bands) !== undefined)
		return "privacy.minimumSeparation and bands require privacy.correlation tree or banded.";
	return unit === "client" ? clientContradiction(privacy, training) : recordContradiction(privacy, training);
}

function clientContradiction(privacy: SharedNoise, training: TrainingKeys): string | undefined {
	if (privacy.samplingRate !== undefined)
		return "privacy.samplingRate does not apply to privacy.unit client. Participation is public, so there is no amplification by sampling. Remove it.";
	if (training.expectedBatch !== undefined)
		return "training.expectedBatch does not apply to privacy.unit client, where sums are divided by the number of organizations. Remove it.";
	if (privacy.correlation !== "none")
		return "privacy.correlation needs privacy.unit record or person, because an organization takes part in every round.";
	if (privacy.clipping === "per_layer" || privacy.clipping === "automatic")
		return `privacy.clipping ${privacy.clipping} applies to per-record gradients. With privacy.unit client, use flat or adaptive.`;
	return undefined;
}

function recordContradiction(privacy: SharedNoise, training: TrainingKeys): string | undefined {
	const { unit } = privacy;
	if (training.algorithm !== "fedsgd")
		return `${unit === "person" ? "Person" : "Record"}-level distributed_gaussian clips each ${unit}'s gradient, so it needs training.algorithm fedsgd. For local epochs, use site_gaussian or privacy.unit client.`;
	if (privacy.correlation === "none")
		return privacy.samplingRate === undefined
			? `privacy.samplingRate is required with training.expectedBatch. Set it to the probability that a ${unit} is sampled in a round.`
			: adaptiveContradiction(privacy, training);
	if (privacy.samplingRate !== undefined)
		return "privacy.samplingRate cannot be combined with privacy.correlation, which uses each record once every minimumSeparation rounds and claims no amplification by sampling.";
	if (privacy.minimumSeparation === undefined)
		return `privacy.correlation ${privacy.correlation} needs privacy.minimumSeparation`;
	if (privacy.noiseSchedule !== "constant")
		return "privacy.noiseSchedule must be constant with correlated noise";
	if (privacy.correlation === "tree" && privacy.bands !== undefined)
		return "privacy.bands requires privacy.correlation banded.";
	if ((privacy.bands ?? 1) > privacy.minimumSeparation)
		return "privacy.bands must not be above privacy.minimumSeparation, or a record's rounds would overlap.";
	return undefined;
}

function adaptiveContradiction(privacy: SharedNoise, training: TrainingKeys): string | undefined {
	if (privacy.noiseSchedule !== "adaptive") return undefined;
	if ((privacy.noiseRatio ?? 1) > MAX_ADAPTIVE_RATIO)
		return `privacy.noiseRatio must be at most ${MAX_ADAPTIVE_RATIO} with privacy.noiseSchedule adaptive, which lowers the noise when the loss stalls`;
	if (training.finalEvaluationShare === 1)
		return "privacy.noiseSchedule adaptive needs the learning curve. Set training.finalEvaluationShare below 1.";
	if (training.rounds < MIN_ADAPTIVE_EVALUATIONS * training.evaluateEveryRounds)
		return `privacy.noiseSchedule adaptive needs at least ${MIN_ADAPTIVE_EVALUATIONS} evaluations. Raise training.rounds or lower training.evaluateEveryRounds.`;
	return undefined;
}

/** Returns the expected fraction of a participant's records (or persons) that one round uses. */
export function recordRate(privacy: Exclude<PrivacyChoice, { mechanism: "none" }>): number {
	if (privacy.mechanism === "site_gaussian") return privacy.samplingRate;
	return privacy.samplingRate ?? 1 / (privacy.minimumSeparation ?? 1);
}
