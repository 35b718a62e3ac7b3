/** What an app states when it attaches, and the job keys that follow from it. An app is a Flower app or a FLARE script. */
import { z } from "zod";
import type { OpenJob } from "../../src/catalog/protocolChoice.ts";
import { flowerSchema } from "../../src/techniques/training/job/flowerConfig.ts";
import { countParameters, decodeGlobalState } from "../../src/techniques/training/release/globalState.ts";
import { isMapping } from "../../src/yaml/schemaForms.ts";
import type { RoundView } from "../api/jobs/jobs.ts";

/** The job's own schema checks the values. */
const section = z.record(z.string(), z.json());
/** The app's strategy, as sections of a job. */
const strategySchema = z.strictObject({
	training: section,
	aggregation: section.optional(),
	selection: section.optional(),
});

export const flowerAppSchema = z.strictObject({ configs: flowerSchema, job: strategySchema });
export const flareAppSchema = z.strictObject({ job: strategySchema });

export type FlowerApp = z.infer<typeof flowerAppSchema>;
export type FlareApp = z.infer<typeof flareAppSchema>;

/** Adds the app's strategy to a job as it was written. The job's own keys win. */
export function withStrategy(
	job: OpenJob,
	{ job: { training, aggregation = {}, selection } }: FlowerApp | FlareApp,
): OpenJob {
	const merged = (usual: object, stated: unknown = {}) =>
		isMapping(stated) ? { ...usual, ...stated } : stated;
	return {
		robustness: { mode: "none" },
		...(selection && { selection }),
		...job,
		training: countJobRounds(merged(training, job.training)),
		aggregation: merged(aggregation, job.aggregation),
	};
}

/** A job file counts the app's rounds. With `serverStep`, each of them takes two rounds of the job. */
function countJobRounds(training: unknown): unknown {
	if (!isMapping(training) || training.serverStep === undefined) return training;
	const double = (rounds: unknown) => (Number.isInteger(rounds) ? 2 * (rounds as number) : rounds);
	const { rounds, keep } = training;
	return {
		...training,
		rounds: double(rounds),
		...(isMapping(keep) && keep.every !== undefined && { keep: { ...keep, every: double(keep.every) } }),
	};
}

type RoundMeans = Pick<RoundView, "round" | "namedMetrics">;

/**
 * Returns what an app learns with its trained model: the means of each round, which every participant sees.
 * @param stored the job's rounds so far, with or without `last`
 * @param isEvaluation whether the last round left the model as it was
 */
export function appOutcome(
	job: string,
	stored: readonly RoundMeans[],
	last: RoundMeans & { readonly evaluatedWeight?: number | undefined },
	isEvaluation: boolean,
) {
	const history = [...stored.filter(({ round }) => round < last.round), last].map(
		({ round, namedMetrics = [] }) => [
			round,
			Object.fromEntries(namedMetrics.map(({ name, value }) => [name, value])),
		],
	);
	const { round, evaluatedWeight } = last;
	const trainedRounds = round + (isEvaluation ? 0 : 1);
	return { job, trainedRounds, history, ...(evaluatedWeight !== undefined && { evaluatedWeight }) };
}

/** Returns the means that a job's last global state has for the app's server code. */
export function readLog(state: Uint8Array | undefined) {
	const server = state && decodeGlobalState(state, countParameters(state)).server;
	return server && { log: server.log };
}
