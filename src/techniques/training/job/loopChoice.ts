import { reportsLosses, selectionSchema } from "#src/jobs/keys/selectionChoice.ts";
import { isMapping } from "#src/yaml/schemaForms.ts";
import type { Keys } from "./automaticChoice.ts";
import type { FlowerChoice } from "./flowerConfig.ts";
import type { JobSpec } from "./jobSchema.ts";
import { serverStepContradiction } from "./serverStepChoice.ts";

export type Loop = "epoch" | "flare" | "flower";

const SUBJECTS: Record<Loop, string> = {
	epoch: "a job with model.loop epoch",
	flower: "a Flower app",
	flare: "a FLARE script",
};

/** A round of an `epoch=` loop is a pass over all records, so few are needed. */
const EPOCH_ROUNDS = 10;

export const USUAL_NORM_BOUND = 10;

/** The keys of the node's own local steps, with the defaults that every signed job has. */
const LOCAL_STEPS = {
	localEpochs: 1,
	localLearningRate: 0.1,
	localLearningRateDecay: 1,
	localMomentum: 0,
	localBatch: 64,
} as const;
/** The node passes these to an `epoch=` loop. */
const EPOCH_KEYS = ["localEpochs", "localBatch"];
/** With any other key, a job file was written for the node's own round, and keeps it. */
const NEUTRAL_TRAINING_KEYS = [
	...EPOCH_KEYS,
	"rounds",
	"evaluateEveryRounds",
	"finalEvaluationShare",
	"finalMetrics",
	"metrics",
	"keep",
	"patience",
];

type WithModel = { readonly model: JobSpec["model"] };

/** Returns a job's Flower configuration, or undefined if it has another model. */
export function flowerOf({ model }: WithModel): FlowerChoice | undefined {
	return model.kind === "trainer" ? model.flower : undefined;
}

/** Returns the loop that trains in a job's rounds, or undefined if the node takes the steps. */
export function loopOf({ model }: WithModel): Loop | undefined {
	if (model.kind !== "trainer") return undefined;
	return model.flower === undefined ? model.loop : "flower";
}

/** Whether a job is for an app: a Flower app or a FLARE script, which loads and splits its records unseen by the node. */
export function isForApp(spec: WithModel): boolean {
	return ![undefined, "epoch"].includes(loopOf(spec));
}

/** Whether the global state has what the app's server code needs. */
export function keepsServerState(spec: JobSpec): boolean {
	return spec.training.serverStep !== undefined || loopOf(spec) === "flower";
}

export function loopSubject(loop: Loop): string {
	return SUBJECTS[loop];
}

/** States what a loop is guaranteed, as a clause. */
export function loopGuarantee(loop: Loop): string {
	const subject = loop === "epoch" ? "the trainer" : SUBJECTS[loop];
	return `${subject} runs its own training loop, so it gets secure aggregation and no record-level privacy from the node`;
}

/** Whether a job file, as it was written, leaves the node free to run a trainer's `epoch=` loop as plain FedAvg. */
export function leavesRoundOpen(job: Keys): boolean {
	const { privacy, training = {}, aggregation = {}, selection } = job;
	if (!isMapping(privacy) || !isMapping(training) || !isMapping(aggregation)) return false;

	const chosen = [job.robustness, job.compression, job.personalization];
	return (
		privacy.mechanism === "none" &&
		// A parsed job file has the default.
		(aggregation.updateNormBound ?? USUAL_NORM_BOUND) === USUAL_NORM_BOUND &&
		chosen.every((section) => section === undefined) &&
		Object.keys(training).every((key) => NEUTRAL_TRAINING_KEYS.includes(key)) &&
		!reportsLosses(selectionSchema.safeParse(selection).data)
	);
}

/** Adds the defaults of an `epoch=` loop to a job as it was written. The job's own keys win. */
export function withEpochDefaults(job: Keys): Keys {
	const { training = {} } = job;
	if (!isMapping(training)) return job;

	const { keep = {} } = training;
	const best = training.finalEvaluationShare !== 1 && { best: true };
	const usual = { algorithm: "fedavg", rounds: EPOCH_ROUNDS, optimizer: "sgd" };
	return {
		robustness: { mode: "none" },
		...job,
		training: { ...usual, ...training, keep: isMapping(keep) ? { ...best, ...keep } : keep },
	};
}

/** Returns the first key that a trainer's own loop would not follow, and how to resolve it. */
export function loopContradiction(spec: JobSpec): string | undefined {
	const loop = loopOf(spec);
	const stepConflict = serverStepContradiction(spec.training, isForApp(spec));
	if (loop === undefined || stepConflict !== undefined) return stepConflict;
	const { model, training, privacy, aggregation } = spec;
	const subject = SUBJECTS[loop];
	if (loop === "flower" && "loop" in model) return "model.loop does not apply to a Flower app. Remove it.";
	if (privacy.mechanism !== "none") {
		const other = loop === "epoch" ? "remove model.loop" : "train the model with althing_node.torch.train";
		return `${loopGuarantee(loop)}. Set privacy: {mechanism: none}, or ${other}.`;
	}
	if (loop !== "epoch" && "buffers" in model)
		return `${subject} averages all its arrays. Remove model.buffers.`;

	const local = Object.entries(LOCAL_STEPS).find(
		([key, usual]) =>
			training[key as keyof typeof LOCAL_STEPS] !== usual && !(loop === "epoch" && EPOCH_KEYS.includes(key)),
	);
	if (local !== undefined) {
		const instead = loop === "flower" ? "the app's run configuration" : "the script or its arguments";
		return `training.${local[0]} has no effect on ${subject}. Remove it, and change ${instead} instead.`;
	}

	// FLARE's FedProx is a loss in the script, which the node cannot switch on.
	const algorithms = loop === "flare" ? ["fedavg"] : ["fedavg", "fedprox"];
	const ownSplit = loop === "epoch" ? "" : ", because it splits its own records";
	const needs = [
		[algorithms.includes(training.algorithm), `training.algorithm ${algorithms.join(" or ")}`],
		[!["append", "automatic"].includes(training.optimizer), "training.optimizer sgd, adam, yogi or adagrad"],
		[training.schedule === "synchronous", "training.schedule synchronous"],
		[training.records !== "all", `a job without training.records${ownSplit}`],
		[spec.robustness?.mode === "none", "robustness: {mode: none}, because its updates are not clipped"],
		[spec.compression === undefined, "a job without compression"],
		[spec.personalization === undefined, "a job without personalization"],
		[!reportsLosses(spec.selection), "a selection that uses no losses"],
		[
			aggregation.updateNormBound === USUAL_NORM_BOUND,
			"a job without aggregation.updateNormBound, because its updates are not clipped",
		],
	] as const;
	const unmet = needs.find(([isMet]) => !isMet);
	return unmet && `${subject} needs ${unmet[1]}.`;
}
