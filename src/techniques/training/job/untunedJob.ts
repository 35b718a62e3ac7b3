/**
 * The settings of an untuned job: one that leaves out `training.rounds`, or the sampling of its records. They are written
 * into the signed specification. No signed job lacks those keys, so none is changed when it is parsed again.
 */
import { z } from "zod";
import { isMapping } from "../../../yaml/schemaForms.ts";
import { automaticNeeds, isAutomatic, type JobKeys, type Keys, USUAL_MOMENTUM } from "./automaticChoice.ts";
import { DEFAULT_SAMPLING_RATE } from "./privacyChoice.ts";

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
	if (training.rounds !== undefined && !needsBatch && !isAutomatic({ training })) return { ...job, privacy };
	const samples = needsBatch && (stated.correlation ?? "none") === "none";
	const written = {
		...job,
		training,
		privacy,
		model: isMapping(model) ? model : {},
		robustness: isMapping(robustness) ? robustness : undefined,
	};
	return {
		...job,
		training: { ...trainingDefaults(written), ...training },
		privacy: samples ? { samplingRate: DEFAULT_SAMPLING_RATE, ...privacy } : privacy,
	};
}

function clipsSharedExamples({ mechanism, unit }: Keys): boolean {
	return mechanism === "distributed_gaussian" && unit !== "client";
}

function trainingDefaults(job: JobKeys): Keys {
	const { algorithm = "fedsgd", schedule } = job.training;
	if (isAutomatic(job)) return automaticDefaults(job);
	if (OPTIMIZER_KEYS.some((key) => job.training[key] !== undefined)) return {};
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
