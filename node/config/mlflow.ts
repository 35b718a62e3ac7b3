/** The key `mlflow` of node.yaml. */
import { z } from "zod";
import { httpDestinationKeys, httpUrl } from "./destination.ts";

export const mlflowConfig = z.strictObject({
	url: httpUrl
		.refine((text) => !/[?#]/.test(text), "the server's address is expected, without ? or #")
		.describe("The tracking server, as in MLFLOW_TRACKING_URI."),
	experiment: z
		.string()
		.min(1)
		.max(256)
		.default("althing")
		.describe("Experiment of the runs; created if missing."),
	// Any member names jobs: without a prefix it could add a version to any model in the registry.
	modelPrefix: z
		.string()
		.regex(/^[\w.-]{1,64}$/, "1 to 64 letters, digits, dots, hyphens and underscores are expected")
		.default("althing-")
		.describe("A registered model's name is this and the job's name."),
	publicModels: z
		.array(z.string().regex(/^[0-9a-f]{64}$/, "a hash as in a job's model.start is expected"))
		.default([])
		.describe(
			"Hashes of starting models that hold nothing private, so that jobs which start from them are sent.",
		),
	...httpDestinationKeys,
});

export type MlflowConfig = z.output<typeof mlflowConfig>;
