/** The `data.streaming.remote` section of node.yaml. */
import { z } from "zod";

export const REMOTE_DEFAULTS = { maximumObjectMiB: 4096, timeoutSeconds: 60, retries: 8 };

export const remoteSources = z
	.strictObject({
		extensionDirectory: z
			.string()
			.min(1)
			.optional()
			.describe(
				"Not needed. If this directory holds DuckDB's httpfs extension, DuckDB streams a single remote file without a temporary copy, and without the node's proxy and certificate authorities.",
			),
		allowHostRole: z
			.boolean()
			.optional()
			.describe(
				"Let a credentials file for S3 use the role of this EC2 instance, ECS task or EKS pod. The node then asks AWS's metadata address for keys, which it never does by default.",
			),
		maximumObjectMiB: z
			.int()
			.min(1)
			.max(1_048_576)
			.default(REMOTE_DEFAULTS.maximumObjectMiB)
			.describe("The largest remote file, in MiB. Each reader keeps a temporary copy of one file on disk."),
		timeoutSeconds: z
			.int()
			.min(1)
			.max(3600)
			.default(REMOTE_DEFAULTS.timeoutSeconds)
			.describe("How long the server of a remote file may stay silent before a request fails."),
		retries: z
			.int()
			.min(0)
			.max(100)
			.default(REMOTE_DEFAULTS.retries)
			.describe(
				"How often a request for a remote file is repeated after transient failures. With credentials for S3, a transfer continues where it broke, and each new byte starts the count again. The pause doubles from 0.1 s to at most 20 s.",
			),
	})
	.optional()
	.describe("Allow datasets at https:// and s3:// URLs, which are refused by default. `{}` is enough.");
