/** The `mlflow.*` methods. */
import { z } from "zod";
import { mlflowStatus } from "../../api/operations/mlflow.ts";
import { defineMethod } from "../registry.ts";

export const mlflowMethods = [
	defineMethod({
		name: "mlflow.status",
		summary: "Show which training jobs have been sent to MLflow, and which are being retried or withheld",
		roles: ["data_scientist", "privacy_officer", "auditor"],
		params: z.strictObject({}),
		result: mlflowStatus,
		errors: ["mlflow.not_configured"],
		service: "mlflow",
	}),
	defineMethod({
		name: "mlflow.test",
		summary: "Test the MLflow connection: create a run, upload a file, read the registry, and delete the run",
		roles: [],
		params: z.strictObject({}),
		result: z.object({ experiment: z.string().describe("The URL of the experiment's page") }),
		errors: [
			"mlflow.not_configured",
			"mlflow.not_permitted",
			"mlflow.unavailable",
			"mlflow.refused",
			"mlflow.bad_answer",
			"mlflow.deleted_experiment",
			"mlflow.no_artifact_proxy",
			"egress.address_refused",
			"egress.bad_file",
			"egress.timeout",
			"egress.unreachable",
		],
		timeoutMs: 120_000,
		service: "mlflow",
	}),
] as const;
