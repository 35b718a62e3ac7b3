/** What a round asks of each kind of loop at one participant. */
import type { NamedEvaluation } from "../evaluation/finalEvaluation.ts";
import { namedMetricsOf } from "../evaluation/namedMetrics.ts";
import type { ResolvedJobSpec } from "../job/jobSpec.ts";
import { flowerOf } from "../job/loopChoice.ts";
import { localStepsOf, proximalWeightOf } from "../job/trainingChoice.ts";
import type { AppReply, AppRequest } from "../local/appMessages.ts";
import type { OwnLoop } from "../local/attachedTrainer.ts";
import type { LocalData } from "../local/localData.ts";
import type { TrainingPlan } from "../plan/trainingPlan.ts";
import type { LocalLoop } from "./loopRound.ts";

type AskApp = (request: AppRequest, parameters: Float32Array) => Promise<AppReply>;

/** Returns the loop of a Flower app or a FLARE script. Both count their rounds from 1. */
export function appLoop(spec: ResolvedJobSpec, ask: AskApp): LocalLoop {
	const { training } = spec;
	const { rounds } = training;
	const flower = flowerOf(spec);
	const send = (kind: AppRequest["kind"], config: object, round: number, parameters: Float32Array) =>
		ask(
			{ kind, rounds, runConfig: flower?.runConfig ?? {}, config: { ...config, "server-round": round } },
			parameters,
		);
	const proximal = training.algorithm === "fedprox" && { "proximal-mu": proximalWeightOf(training) };

	return {
		async evaluate(round, parameters) {
			// A FLARE script evaluates the model that it receives for training, so only the last needs a task of its own.
			const config = flower === undefined ? round === rounds && {} : round > 0 && flower.evaluateConfig;
			return config ? await send("evaluate", config, round, parameters) : undefined;
		},
		train: (round, parameters) =>
			send("train", { ...flower?.trainConfig, ...proximal }, round + 1, parameters),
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
