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
				"An optional directory with DuckDB's httpfs extension. If it is set, DuckDB streams a single remote file without making a temporary copy, and does not use the node's proxy or certificate authorities. If the S3 credentials file has no fixed access key, the node still downloads a copy itself.",
			),
		allowHostRole: z
			.boolean()
			.optional()
			.describe(
				"Allow an S3 credentials file to use the IAM role of this EC2 instance, ECS task or EKS pod. The node then requests credentials from the AWS metadata endpoint, which it never does by default.",
			),
		maximumObjectMiB: z
			.int()
			.min(1)
			.max(1_048_576)
			.default(REMOTE_DEFAULTS.maximumObjectMiB)
			.describe(
				"The maximum size of a remote file, in MiB. Each reader keeps a temporary copy of one file on disk.",
			),
		timeoutSeconds: z
			.int()
			.min(1)
			.max(3600)
			.default(REMOTE_DEFAULTS.timeoutSeconds)
			.describe(
				"The number of seconds without data from the server after which a request for a remote file fails.",
			),
		retries: z
			.int()
			.min(0)
			.max(100)
			.default(REMOTE_DEFAULTS.retries)
			.describe(
				"The number of times that a request for a remote file is retried after transient failures. With S3 credentials, an interrupted download resumes where it stopped, and any progress resets the count. The delay between retries doubles from 0.1 s up to 20 s.",
			),
	})
	.optional()
	.describe(
		"Allow datasets at https:// and s3:// URLs, which are refused by default. Set it to `{}` to allow them with the default settings.",
	);
