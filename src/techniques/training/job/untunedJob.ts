/**
 * The settings of an untuned job: one that leaves out `training.rounds`, or the sampling of its records. They are written
 * into the signed specification. No signed job lacks those keys, so none is changed when it is parsed again.
 */

import { z } from "zod";
import { isMapping } from "#src/yaml/schemaForms.ts";
import { ADDITIVE_MOMENTUM, isAdditive } from "./additiveChoice.ts";
import { automaticNeeds, isAutomatic, type JobKeys, type Keys, USUAL_MOMENTUM } from "./automaticChoice.ts";
import type { LearningRateFactors } from "./learningRateFactors.ts";
import { DEFAULT_SAMPLING_RATE } from "./privacyChoice.ts";
import { TRAINER_ROUNDS, TRAINER_SAMPLING_RATE, trainerSteps } from "./trainerDefaults.ts";

/** A job that states one of these chooses its own server optimizer. */
const OPTIMIZER_KEYS = [
	"optimizer",
	"serverLearningRate",
	"momentum",
	"secondMomentDecay",
	"optimizerEpsilon",
];

/** Adam's steps do not depend on the scale of the gradients, which the estimated batch size leaves uncertain. */
const SCALE_FREE = { optimizer: "adam", serverLearningRate: 0.02, momentum: 0.9 };

/** A perceptron gains about a point of accuracy from twice the default rounds. */
const PERCEPTRON_ROUNDS = 200;
/** The points of the learning curve share its budget, so fewer are more precise. */
const CURVE = { evaluateEveryRounds: 10 };

export const SURVIVAL_EVALUATION = { finalEvaluationShare: 1, finalMetrics: "full" } as const;

/** Wraps the schema of a training job, so that it fills in the defaults that depend on other keys. */
export function withUntunedSettings<Job>(schema: z.ZodType<Job>): z.ZodType<Job> {
	return z.preprocess(completed, schema);
}

/** Leaves malformed sections as they are, for the schema to report. */
function completed(job: unknown): unknown {
	if (!isMapping(job)) return job;
	const { training = {}, privacy: stated, model, robustness } = job;
	if (!isMapping(training) || !isMapping(stated)) return job;
	const privacy = { mechanism: "distributed_gaussian", ...stated };
	const needsBatch = clipsSharedExamples(privacy) && training.expectedBatch === undefined;
	const followsModel = isAutomatic({ training }) || (isMapping(model) && isAdditive({ model }));
	if (training.rounds !== undefined && !needsBatch && !followsModel) return { ...job, privacy };
	const samples = needsBatch && (stated.correlation ?? "none") === "none";
	const written = {
		...job,
		training,
		privacy,
		model: isMapping(model) ? model : {},
		robustness: isMapping(robustness) ? robustness : undefined,
	};
	const takesSmallSteps = isUntunedTrainer(written) && training.rounds === undefined;
	const samplingRate = takesSmallSteps ? TRAINER_SAMPLING_RATE : DEFAULT_SAMPLING_RATE;
	return {
		...job,
		training: { ...trainingDefaults(written), ...training },
		privacy: samples ? { samplingRate, ...privacy } : privacy,
	};
}

function clipsSharedExamples({ mechanism, unit }: Keys): boolean {
	return mechanism === "distributed_gaussian" && unit !== "client";
}

/**
 * Adds a trainer's factors to a job as it was written, if the job gets Adam and its rate by default. A rate that the job
 * states applies to every tensor.
 */
export function withFineTuning(job: Keys, factors: LearningRateFactors | undefined): Keys {
	const { training = {} } = job;
	if (factors === undefined || !isMapping(training) || choosesOptimizer({ training })) return job;

	const { training: chosen } = completed(job) as Keys;
	if (!isMapping(chosen) || chosen.optimizer !== "adam") return job;
	return { ...job, training: { learningRateFactors: factors, ...training } };
}

function choosesOptimizer({ training }: Pick<JobKeys, "training">): boolean {
	return OPTIMIZER_KEYS.some((key) => training[key] !== undefined);
}

/** Whether a job runs DP-SGD in a custom trainer, and leaves the optimizer open. */
function isUntunedTrainer(job: JobKeys): boolean {
	const isSynchronous = (job.training.schedule ?? "synchronous") === "synchronous";
	return (
		job.model.kind === "trainer" &&
		clipsSharedExamples(job.privacy) &&
		isSynchronous &&
		!choosesOptimizer(job)
	);
}

function trainingDefaults(job: JobKeys & { readonly data?: unknown }): Keys {
	const { algorithm = "fedsgd", schedule, rounds = TRAINER_ROUNDS } = job.training;
	// A learning curve shows a loss and a score for each record, which a censored record does not have.
	if (isAdditive(job) && isMapping(job.data) && job.data.time !== undefined)
		return { optimizer: "automatic", momentum: ADDITIVE_MOMENTUM, ...CURVE, ...SURVIVAL_EVALUATION };
	if (isAdditive(job)) return { optimizer: "automatic", momentum: ADDITIVE_MOMENTUM, ...CURVE };
	if (isAutomatic(job)) return automaticDefaults(job);
	if (choosesOptimizer(job)) return {};
	if (isUntunedTrainer(job)) return typeof rounds === "number" && rounds >= 1 ? trainerSteps(rounds) : {};
	if (automaticNeeds(job) === undefined) return automaticDefaults(job);
	return algorithm === "fedsgd" && schedule !== "gossip" ? SCALE_FREE : {};
}

function automaticDefaults({ model, privacy, robustness }: JobKeys): Keys {
	const hasClientMomentum =
		privacy.mechanism === "none" && robustness?.mode !== "none" && robustness?.clientMomentum !== 0;
	return {
		optimizer: "automatic",
		momentum: hasClientMomentum ? 0 : USUAL_MOMENTUM,
		...(model.kind === "multilayer_perceptron" && { rounds: PERCEPTRON_ROUNDS }),
		...CURVE,
	};
}
