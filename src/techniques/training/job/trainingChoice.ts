/** The `training` section of a job: the algorithm, the server optimizer and the local steps. */

import { z } from "zod";
import type { LocalTrainingPlan } from "#src/learning/localTraining.ts";
import type { OptimizerSettings } from "#src/learning/optimizer.ts";
import { finalEvaluationShare, finalMetrics, testRecordsPerSite } from "../evaluation/evaluationBudget.ts";
import { namedMetrics } from "../evaluation/namedMetrics.ts";
import { gossipSchema } from "./gossipChoice.ts";
import { keepSchema, patienceSchema } from "./keepKeys.ts";
import { learningRateFactors } from "./learningRateFactors.ts";
import { serverStepSchema } from "./serverStepChoice.ts";

export const trainingSchema = z.strictObject({
	algorithm: z
		.enum(["fedsgd", "fedavg", "fedprox", "scaffold", "fednova"])
		.default("fedsgd")
		.describe(
			"`fedsgd` sums one gradient per round. `fedavg` averages updates after local epochs. For non-IID data, `fedprox` adds a proximal term, `scaffold` uses control variates, and `fednova` normalizes by the number of local steps (at most 4,096 per round). With `privacy.unit: client`, `fednova` does not rescale, so set `serverLearningRate` to about the number of local steps; `scaffold` accumulates noise and needs hundreds of organizations.",
		),
	rounds: z
		.int()
		.min(1)
		.max(100_000)
		.default(100)
		.describe(
			"The number of training rounds. With `model.loop: epoch`, the default is 10. It is 200 for a perceptron with the `automatic` optimizer, and for DP-SGD in a trainer if the job sets no optimizer keys.",
		),
	records: z
		.enum(["train", "all"])
		.optional()
		.describe(
			"The records to train on. The default, `train`, is the training set. With `all`, a trainer also trains on the test set: nothing is evaluated, the privacy budgets of both sets are charged, and `expectedBatch` counts the test records too.",
		),
	serverLearningRate: z
		.number()
		.positive()
		.max(1000)
		.default(1)
		.describe("The learning rate of the server optimizer, which updates the global model."),
	learningRateFactors,
	optimizer: z
		.enum(["sgd", "adam", "yogi", "adagrad", "append", "automatic"])
		.default("sgd")
		.describe(
			"The server optimizer. `automatic` spends 18 rounds on standardizing the columns, and derives the learning rate and clipping norm, which `serverLearningRate` and `privacy.clippingNorm` then multiply. It is the only optimizer of an `additive` model, and the default for regressions and perceptrons in a job that sets no optimizer keys and leaves out `rounds` or a needed `expectedBatch`. With `fedavg`, `sgd` gives FedAvg (FedAvgM with `momentum`), and `adam`, `yogi` and `adagrad` give FedAdam, FedYogi and FedAdagrad; the adaptive ones usually need `serverLearningRate` near 0.03 and `optimizerEpsilon` near 1e-3. `append`, for trainers whose last tensor is a matrix, stores each sum in its next row and ignores `serverLearningRate` and `momentum`.",
		),
	momentum: z
		.number()
		.min(0)
		.lt(1)
		.default(0)
		.describe("The momentum of the server optimizer. For `adam` and `yogi` this is beta1, typically 0.9."),
	calibration: z
		.boolean()
		.optional()
		.describe(
			"Whether to use the last tenth of the rounds to calibrate the predicted probabilities. It applies to linear models and perceptrons with two classes and at most 131,072 parameters. It needs the `automatic` optimizer and `distributed_gaussian`, and is then the default if all members support it. An `additive` model is always calibrated.",
		),
	secondMomentDecay: z
		.number()
		.min(0.5)
		.lt(1)
		.optional()
		.describe("Beta2 of `adam` and `yogi`; 0.999 by default."),
	optimizerEpsilon: z
		.number()
		.positive()
		.max(1)
		.optional()
		.describe(
			"The term that `adam`, `yogi` and `adagrad` add to the denominator; 1e-8 by default, typically 1e-3 with `fedavg`.",
		),
	localEpochs: z
		.int()
		.min(1)
		.max(100)
		.default(1)
		.describe("Local epochs over a participant's records in each round."),
	localLearningRate: z
		.number()
		.positive()
		.max(100)
		.default(0.1)
		.describe("The learning rate of local steps."),
	localLearningRateDecay: z
		.number()
		.min(0.5)
		.max(1)
		.default(1)
		.describe("The factor by which `localLearningRate` is multiplied after each round."),
	localMomentum: z
		.number()
		.min(0)
		.lt(1)
		.default(0)
		.describe("The momentum of local steps. It is reset in each round."),
	localBatch: z.int().min(1).max(8192).default(64).describe("The batch size of local steps."),
	proximalWeight: z
		.number()
		.positive()
		.max(1000)
		.optional()
		.describe(
			"Mu of `fedprox`: how strongly local steps are pulled toward the global model; 0.1 by default.",
		),
	expectedBatch: z
		.number()
		.positive()
		.max(1e9)
		.optional()
		.describe(
			"For `fedsgd` with privacy, the public number that the summed gradients are divided by. Use about `samplingRate` x the records (or persons) of one round's contributors. It must exceed each participant's sample size, as estimated from its public dataset size. Otherwise, that participant does not contribute. By default, it is computed from the participants' public sizes.",
		),
	evaluateEveryRounds: z
		.int()
		.min(1)
		.max(100_000)
		.default(1)
		.describe(
			"Rounds between the points of the learning curve. Each point measures the model at the start of its round. The final model is evaluated separately.",
		),
	finalEvaluationShare,
	finalMetrics,
	metrics: namedMetrics,
	testRecordsPerSite,
	keep: keepSchema,
	patience: patienceSchema,
	serverStep: serverStepSchema,
	schedule: z
		.enum(["synchronous", "buffered", "gossip"])
		.default("synchronous")
		.describe(
			"With `synchronous`, all selected participants train from the same model. With `buffered` (FedBuff), they train at their own pace and a round takes the first `bufferSize` contributions. With `gossip`, there is no coordinator and each participant averages its model with its neighbors'.",
		),
	gossip: gossipSchema.optional().describe("The graph and step size for `schedule: gossip`."),
	bufferSize: z
		.int()
		.min(3)
		.max(1024)
		.optional()
		.describe(
			"With `schedule: buffered`, the number of updates that each round aggregates. At least max(f + 2, 2f), where f is the number of members that the charter assumes corrupt. If no more arrive for four phase timeouts, a round proceeds with fewer, provided that enough remain.",
		),
	maximumStaleness: z
		.int()
		.min(0)
		.max(1000)
		.optional()
		.describe(
			"With `schedule: buffered`, the number of rounds by which a contribution may be out of date; 10 by default.",
		),
});

export type TrainingChoice = z.infer<typeof trainingSchema>;

/** Returns the first conflict between the keys of `training`, and how to resolve it. */
export function trainingContradiction(training: TrainingChoice): string | undefined {
	const { algorithm, optimizer, secondMomentDecay, optimizerEpsilon } = training;
	if (training.schedule === "gossip" && training.finalEvaluationShare !== undefined)
		return "training.finalEvaluationShare needs a global model, and training.schedule gossip has none. Remove it.";
	if (
		(optimizer === "sgd" || optimizer === "automatic") &&
		(secondMomentDecay ?? optimizerEpsilon) !== undefined
	)
		return "training.secondMomentDecay and optimizerEpsilon require training.optimizer adam, yogi or adagrad.";
	if (optimizer === "adagrad" && secondMomentDecay !== undefined)
		return "training.secondMomentDecay requires training.optimizer adam or yogi, because adagrad has no decay.";
	if (algorithm !== "fedprox" && training.proximalWeight !== undefined)
		return "training.proximalWeight requires training.algorithm fedprox.";
	if (algorithm === "fedsgd" && (training.localMomentum > 0 || training.localLearningRateDecay < 1))
		return "training.localMomentum and localLearningRateDecay need local steps. Use training.algorithm fedavg, fedprox, scaffold or fednova.";
	if (algorithm === "scaffold" && training.localMomentum > 0)
		return "training.localMomentum cannot be combined with training.algorithm scaffold, whose control variates assume plain SGD steps.";
	return undefined;
}

export function proximalWeightOf({ proximalWeight = 0.1 }: TrainingChoice): number {
	return proximalWeight;
}

/** Returns the settings of a round's local steps. */
export function localStepsOf(
	training: TrainingChoice,
	round: number,
	common: Float32Array,
): Pick<LocalTrainingPlan, "epochs" | "batchSize" | "learningRate" | "momentum" | "proximal"> {
	const { algorithm, localEpochs: epochs, localBatch: batchSize, localMomentum: momentum } = training;
	const learningRate = training.localLearningRate * training.localLearningRateDecay ** round;
	return {
		epochs,
		batchSize,
		learningRate,
		momentum,
		...(algorithm === "fedprox" ? { proximal: { weight: proximalWeightOf(training), anchor: common } } : {}),
	};
}

/** Returns the settings of a job's server optimizer. */
export function optimizerOf({
	training,
}: {
	readonly training: Pick<
		TrainingChoice,
		"optimizer" | "serverLearningRate" | "momentum" | "secondMomentDecay" | "optimizerEpsilon"
	>;
}): OptimizerSettings {
	const { serverLearningRate: learningRate, momentum, optimizer: rule } = training;
	if (rule === "sgd" || rule === "append" || rule === "automatic") return { learningRate, momentum };
	const { secondMomentDecay = 0.999, optimizerEpsilon: epsilon = 1e-8 } = training;
	return { learningRate, momentum, adaptive: { rule, secondMomentDecay, epsilon } };
}
