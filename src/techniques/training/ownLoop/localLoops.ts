/** What a round asks of each kind of loop at one participant. */
import { isFinalEvaluation } from "../evaluation/evaluationBudget.ts";
import type { NamedEvaluation } from "../evaluation/finalEvaluation.ts";
import { namedMetricsOf } from "../evaluation/namedMetrics.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";
import { flowerOf, keepsServerState } from "../job/loopChoice.ts";
import { localStepsOf, proximalWeightOf } from "../job/trainingChoice.ts";
import type { AppReply, AppRequest } from "../local/appMessages.ts";
import type { OwnLoop } from "../local/attachedTrainer.ts";
import type { LocalData } from "../local/localData.ts";
import type { TrainingPlan } from "../plan/trainingPlan.ts";
import type { ServerState } from "../release/serverState.ts";
import type { LocalLoop } from "./loopRound.ts";
import { isStepDue } from "./serverStep.ts";

type AskApp = (request: AppRequest, parameters: Float32Array) => Promise<AppReply>;

/**
 * Returns the loop of a Flower app or a FLARE script. Both count their rounds from 1.
 * @param server from the global state that the round starts from
 */
export function appLoop(spec: ResolvedJobSpec, ask: AskApp, server?: ServerState): LocalLoop {
	const { training } = spec;
	const { serverStep } = training;
	const flower = flowerOf(spec);
	const { log = [], ...arrays } = server ?? {};
	const common = {
		rounds: serverStep ? training.rounds / 2 : training.rounds,
		runConfig: flower?.runConfig ?? {},
		...(flower && { configs: flower }),
		...(training.algorithm === "fedprox" && { proximalWeight: proximalWeightOf(training) }),
		...(keepsServerState(spec) && { log }),
		...(serverStep && { serverStep, arrays: arrays as NonNullable<AppRequest["arrays"]> }),
	};
	const proximal = training.algorithm === "fedprox" && { "proximal-mu": proximalWeightOf(training) };

	/** Returns the number of the app's rounds that have trained the model. */
	const countTrained = (round: number) => (serverStep ? Math.floor(log.length / 2) : round);
	const build = (kind: AppRequest["kind"], config: object | undefined, appRound: number): AppRequest => ({
		kind,
		...common,
		config: { ...config, "server-round": appRound },
	});

	return {
		async evaluate(round, parameters) {
			const isLast = round === training.rounds;
			// A FLARE script evaluates the model that it receives for training, so only the last needs a task of its own.
			const config = flower === undefined ? isLast && {} : round > 0 && flower.evaluateConfig;
			// A step evaluates its own model.
			if (!config || (serverStep && !isLast)) return undefined;
			return await ask(build("evaluate", config, countTrained(round)), parameters);
		},
		train(round, parameters) {
			const appRound = countTrained(round) + 1;
			if (!serverStep || !isStepDue(server))
				return ask(build("train", { ...flower?.trainConfig, ...proximal }, appRound), parameters);

			// Two sums over the same model and different participants would reveal the metrics of those in only one.
			const evaluates = flower?.evaluateConfig !== undefined && !isFinalEvaluation(training, round + 1);
			return ask({ ...build("step", flower?.evaluateConfig, appRound), evaluates }, parameters);
		},
	};
}

/** Returns a trainer's `epoch=` loop over the node's training set, with evaluations on the node's test set. */
export function epochLoop(
	{ spec, plan }: { readonly spec: ResolvedJobSpec; readonly plan: TrainingPlan },
	trainer: OwnLoop,
	{ train, heldOut }: LocalData,
): LocalLoop {
	const named = namedMetricsOf(spec.training);
	const meansOf = ({ namedSums = [], examples }: NamedEvaluation) =>
		named.flatMap(({ name, low, high }, i): [string, number][] => {
			const places = namedSums[i];
			return places === undefined ? [] : [[name, low + (places / examples) * (high - low)]];
		});

	return {
		async evaluate(_round, parameters) {
			const tested = await trainer.evaluate(parameters, heldOut, plan.lossBound, named);
			return { weight: tested.examples, metrics: new Map(meansOf(tested)), tested };
		},
		async train(round, parameters) {
			const { delta } = await trainer.trainEpochs(
				parameters,
				train,
				localStepsOf(spec.training, round, parameters),
			);
			return { weight: train.rows, metrics: new Map(), delta };
		},
	};
}
