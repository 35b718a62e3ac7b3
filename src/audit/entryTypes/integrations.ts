/** Entries about data sent to the organization's other systems. */
import { z } from "zod";
import { count, digest, label } from "./facts.ts";

export const integrationEntries = {
	"egress.sent": z
		.object({
			/** `mlflow`, or the kind of an alert route. */
			integration: label,
			/** The scheme, host and port. The path is omitted because it may contain a secret. */
			destination: label,
			/** The kind of content, in the integration's terms: `metrics`, `model`, `alert`. */
			content: label,
			/** Identifies the run, file or notification. */
			reference: label.optional(),
			sizeBytes: count,
			sha256: digest,
		})
		.describe("Data is about to be sent to another system."),
	"alert.tested": z
		.object({
			route: label,
			destination: label,
			/** The error code; absent if delivery succeeded. */
			code: label.optional(),
		})
		.describe("A test was sent over an alert route."),
	"alert.resolved": z.object({ alert: label, rule: label }).describe("A person resolved an alert."),
};
