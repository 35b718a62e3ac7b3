/** What an app states when it attaches, and the job keys that follow from it. An app is a Flower app or a FLARE script. */
import { z } from "zod";
import type { OpenJob } from "../../src/catalog/protocolChoice.ts";
import { flowerSchema } from "../../src/techniques/training/job/flowerConfig.ts";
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
		training: merged(training, job.training),
		aggregation: merged(aggregation, job.aggregation),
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
	last: RoundMeans,
	isEvaluation: boolean,
) {
	const history = [...stored.filter(({ round }) => round < last.round), last].map(
		({ round, namedMetrics = [] }) => [
			round,
			Object.fromEntries(namedMetrics.map(({ name, value }) => [name, value])),
		],
	);
	return { job, trainedRounds: last.round + (isEvaluation ? 0 : 1), history };
}
