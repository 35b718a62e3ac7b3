/** The `mlflow` section of node.yaml. */
import { z } from "zod";
import { httpDestinationKeys, httpUrl } from "./destination.ts";

export const mlflowConfig = z.strictObject({
	url: httpUrl
		.refine((text) => !/[?#]/.test(text), "must be the server's URL, without ? or #")
		.describe(
			"The tracking server's URL, as in MLFLOW_TRACKING_URI. Changing it sends all jobs again. The node uploads through this server and never writes to S3 or other stores.",
		),
	experiment: z
		.string()
		.min(1)
		.max(256)
		.default("althing")
		.describe(
			"The experiment to log runs to, created if it does not exist. Changing it sends all jobs again.",
		),
	// Any member can name a job. Without a prefix, a member could add a version to any model in the registry.
	modelPrefix: z
		.string()
		.regex(/^[\w.-]{1,64}$/, "must be 1 to 64 letters, digits, dots, hyphens or underscores")
		.default("althing-")
		.describe("The prefix that is added to a job's name to form the registered model's name."),
	publicModels: z
		.array(z.string().regex(/^[0-9a-f]{64}$/, "must be a model hash, as in a job's model.start"))
		.default([])
		.describe(
			"Hashes of initial models that contain no private information. Jobs that start from these models can be sent to MLflow. `althing mlflow status` prints the hash to add. A model that was trained with differential privacy on this node needs no entry.",
		),
	exactMetrics: z
		.boolean()
		.default(false)
		.describe(
			"Also send the settings and the federation's metrics of jobs without differential privacy, including earlier jobs. These metrics are exact. The jobs' models, and metrics of this organization's records alone, are never sent.",
		),
	...httpDestinationKeys,
});

export type MlflowConfig = z.output<typeof mlflowConfig>;
