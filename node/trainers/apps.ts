/** What a Flower app states when it attaches, and the job keys that follow from it. */
import { z } from "zod";
import type { OpenJob } from "../../src/catalog/protocolChoice.ts";
import { flowerSchema } from "../../src/techniques/training/job/flowerConfig.ts";
import { isMapping } from "../../src/yaml/schemaForms.ts";

/** The job's own schema checks the values. */
const section = z.record(z.string(), z.json());

export const flowerAppSchema = z.strictObject({
	configs: flowerSchema,
	/** The `ServerApp`'s strategy, as sections of a job. */
	job: z.strictObject({ training: section, aggregation: section, selection: section.optional() }),
});

export type FlowerApp = z.infer<typeof flowerAppSchema>;

/** Adds the app's strategy to a job as it was written. The job's own keys win. */
export function withStrategy(
	job: OpenJob,
	{ job: { training, aggregation, selection } }: FlowerApp,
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
