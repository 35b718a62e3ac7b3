/** What an app states when it attaches, and the job keys that follow from it. An app is a Flower app or a FLARE script. */
import { z } from "zod";
import type { OpenJob } from "../../src/catalog/protocolChoice.ts";
import { flowerSchema } from "../../src/techniques/training/job/flowerConfig.ts";
import { isMapping } from "../../src/yaml/schemaForms.ts";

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
