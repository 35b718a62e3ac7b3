/**
 * The schema of node.yaml, with defaults and descriptions. It is also published as configs/node.schema.json
 * for editors.
 */

import { z } from "zod";
import { EXACT_DISCLOSURE_RULES, unitRuleKeys } from "../../protocols/federation/charter/rules.ts";
import { techniqueNames } from "../../src/catalog/techniques.ts";
import { characteristicsSchema } from "../../src/jobs/keys/selectionChoice.ts";
import { LOG_LEVELS } from "../logging/logger.ts";
import { isRelayAddress, RELAY_ADDRESS_RULE } from "../network/libp2p/relays/relayAddress.ts";
import { isLoopback } from "../outbound/loopback.ts";
import { alertsConfig } from "./alerts.ts";
import { bundlesConfig } from "./bundles.ts";
import { dashboardSettings } from "./dashboard.ts";
import { mlflowConfig } from "./mlflow.ts";
import { outboundConfig, webSocketTls } from "./outbound.ts";
import { DEFAULT_PAYLOAD_MIB } from "./payloads.ts";
import { rayConfig } from "./ray.ts";
import { remoteSources } from "./remoteSources.ts";
import { UNWRITTEN_TECHNIQUES } from "./techniques.ts";
import { tlsFiles, trainersConfig } from "./trainers.ts";

const multiaddr = z
	.string()
	.regex(
		/^\/(?:ip4|ip6|dns|dns4|dns6|dnsaddr)\/[^\s]+$/,
		"must be a multiaddr such as /ip4/192.0.2.7/tcp/4001",
	);
const port = z.int().min(0).max(65_535);
const epsilon = z.number().positive().max(100);
const delta = z.number().positive().max(1e-3);

const organization = z
	.strictObject({
		name: z.string().min(1).max(100).describe("The organization's name, as shown to other members."),
		characteristics: characteristicsSchema
			.default({})
			.describe(
				"Coarse labels that jobs can use to select participants, such as `region: north`. When you accept a job, the labels that it asks for are revealed to all members and fixed for that job. Never derive them from your records.",
			),
	})
	.describe("The organization that runs this node.");

const limits = z
	.strictObject({
		maximumPayloadMiB: z
			.int()
			.min(1)
			.max(1024)
			.default(DEFAULT_PAYLOAD_MIB)
			.describe(
				"The maximum size of one incoming payload, such as a model update, in MiB. Participants in an accepted job may send payloads as large as the job needs, up to 1,024 MiB. A value below the default also limits jobs: the node then refuses a job if its update, or its model at 4 bytes per parameter, is larger.",
			),
		payloadsInMemory: z
			.int()
			.min(1)
			.max(256)
			.default(32)
			.describe("The maximum number of payloads received concurrently."),
		payloadMemoryMiB: z
			.int()
			.min(1)
			.default(192)
			.describe(
				"The total memory for incoming payloads, in MiB. While the node receives a payload that exceeds this limit, other large payloads wait. Payloads above `maximumPayloadMiB` count toward their job's memory instead.",
			),
		messagesPerSecond: z
			.int()
			.min(10)
			.default(1000)
			.describe("The maximum number of control messages accepted from one member per second."),
		megabytesPerSecond: z
			.int()
			.min(1)
			.default(256)
			.describe("The maximum MiB accepted from one member per second."),
		maximumConnections: z
			.int()
			.min(8)
			.default(1200)
			.describe(
				"The maximum number of open connections of all kinds. A node needs one for each other member.",
			),
	})
	.describe("Limits on the resources that peers can use.");

const relay = z
	.strictObject({
		serve: z
			.boolean()
			.default(false)
			.describe("Relay encrypted connections for members that cannot be dialed directly."),
		forward: z
			.boolean()
			.optional()
			.describe(
				"Whether the node relays encrypted traffic between two members whose direct connection is broken. The default is true. If no member relays, a broken connection can stall jobs.",
			),
		use: z
			.array(multiaddr.refine(isRelayAddress, RELAY_ADDRESS_RULE))
			.default([])
			.describe(
				"Addresses of relays, including /p2p/, through which this node can be reached. When empty, the node uses the relays listed in its invitation ticket.",
			),
	})
	.describe("Circuit relay, for nodes that accept no inbound connections.");

const webSocket = z
	.strictObject({
		listen: z
			.array(multiaddr)
			.default([])
			.describe(
				"Addresses to accept WebSocket connections on, such as /ip4/0.0.0.0/tcp/4002/ws, or /ip4/0.0.0.0/tcp/443/wss with `tls`.",
			),
		tls: webSocketTls.optional(),
	})
	.describe(
		"WebSocket transport, for firewalls that block plain TCP. Connections are encrypted with Noise, as over TCP.",
	);

const network = z
	.strictObject({
		listen: z
			.array(multiaddr)
			.default(["/ip4/0.0.0.0/tcp/4001"])
			.describe(
				"Addresses to accept connections on. Port 0 picks a free port. With an empty list, the node only dials out.",
			),
		announce: z
			.array(multiaddr)
			.default([])
			.describe(
				"Addresses to advertise to peers, if they differ from the listen addresses. When empty, the listen addresses are advertised.",
			),
		bootstrap: z
			.array(multiaddr)
			.default([])
			.describe("Addresses of members to contact in order to discover the others."),
		limits: limits.prefault({}),
		relay: relay.prefault({}),
		webSocket: webSocket.prefault({}),
	})
	.describe("Connections to other organizations.");

const tls = tlsFiles.describe(
	"TLS for the admin RPC over HTTP. Required unless `host` is a loopback address.",
);

const http = z
	.strictObject({
		host: z.string().min(1).default("127.0.0.1").describe("Address to listen on."),
		port: port.default(7420).describe("The port to listen on. 0 picks a free port."),
		tls: tls.optional(),
	})
	.refine(({ host, tls }) => tls !== undefined || isLoopback(host), {
		path: ["host"],
		message:
			"only a loopback address (127.0.0.1, ::1, localhost) may be used without tls, because tokens would cross the network unencrypted",
	})
	.describe("The admin RPC over HTTP.");

const rpc = z
	.strictObject({
		socket: z
			.string()
			.min(1)
			.optional()
			.describe("The path of the Unix socket. Default: rpc.sock in the data directory."),
		http: http
			.optional()
			.describe("Also serve the admin RPC over HTTP. By default, it is served only on the Unix socket."),
	})
	.describe("The admin RPC, which the command line uses.");

const log = z
	.strictObject({
		level: z.enum(LOG_LEVELS).default("info").describe("The minimum severity to log."),
		rotateMiB: z
			.int()
			.min(1)
			.max(100)
			.default(10)
			.describe("With `start --detach`, the size at which node.log is rotated, in MiB."),
		keptFiles: z
			.int()
			.min(1)
			.max(1000)
			.default(5)
			.describe("How many rotated logs are kept, as node.log.1 (the newest), node.log.2 and so on."),
	})
	.describe("Logging. The node writes JSON lines to stderr.");

const policy = z
	.strictObject({
		maximumEpsilon: epsilon
			.default(10)
			.describe("The maximum epsilon of a job that this organization accepts."),
		maximumDelta: delta.default(1e-6).describe("The maximum delta of a job that this organization accepts."),
		techniques: z
			.array(z.enum(techniqueNames))
			// A function, so that the array is not copied and `althing doctor` can recognize it.
			.default(() => UNWRITTEN_TECHNIQUES as never)
			.describe(
				"The techniques that this organization participates in. `althing init` writes this list to node.yaml. Upgrades never add techniques to the default.",
			),
		dataSets: z
			.union([z.literal("all"), z.array(z.string().min(1))])
			.default("all")
			.describe('The names of the datasets that jobs may use, or "all" for every registered dataset.'),
		maximumParameters: z
			.int()
			.min(1)
			.default(30_000_000)
			.describe("The maximum number of parameters in a model."),
		maximumMemoryMiB: z
			.int()
			.min(1)
			.default(4096)
			.describe(
				"The memory limit of one job, in MiB. The node estimates a job's memory from its model and data before accepting it. A running job whose thread exceeds the limit by 256 MiB fails on this node with `workers.memory`. Memory allocated by native libraries is not counted.",
			),
		exactResultsPerYear: z
			.int()
			.min(0)
			.default(100)
			.describe(
				"The maximum number of jobs with exact results (PSI, vertical learning, and any study, computation or training without differential privacy) that can use one dataset within 365 days. Two exact results that differ in one record reveal that record. A study counts once, whatever the number of its analyses.",
			),
		keysQueriedPerYear: z
			.int()
			.min(0)
			.optional()
			.describe(
				"The maximum number of match keys that other organizations can look up in one dataset within 365 days, with exact answers and without manual approval. One record can have several match keys. The limit applies to PSI, vertical learning and other jobs that join records. A job that would exceed it waits for a privacy officer, even with autoApproveJobs. Default: 20,000 times exactResultsPerYear.",
			),
		exactDisclosures: z
			.enum(EXACT_DISCLOSURE_RULES)
			.optional()
			.describe(
				"How to handle jobs that reveal anything without differential privacy, according to their disclosure statement. By default, such a job waits for a privacy officer, even with autoApproveJobs, unless a standing approval covers it or an admin of this node submitted it. With `require_approval`, an admin's jobs wait too. With `allow`, it is treated like any other job. If the charter's rule is stricter, it applies instead.",
			),
		leftOutPerformance: z
			.enum(["allow", "withhold"])
			.optional()
			.describe(
				"Whether a training job with `leaveSitesOut` may report its model's performance on this organization's records. With `withhold`, the records still count in the pooled metrics, and the participants still learn this organization's totals. To prevent that, reject the job. The default is `allow`.",
			),
		...unitRuleKeys,
		maximumQueryEpsilon: epsilon
			.optional()
			.describe(
				"The maximum epsilon of one local query, or of a job that computes a statistic (query, evaluation, MPC, homomorphic encryption, PSI). It does not apply to training or exact jobs. Queries that are released together count as one. If a local query specifies a noise multiplier or a delta above 1e-6, its epsilon is computed at delta 1e-6. A larger query is refused with `policy.epsilon` before any charge. By default, only the budget and, for jobs, maximumEpsilon apply.",
			),
		retrainNeedsSecondPerson: z
			.boolean()
			.default(false)
			.describe(
				"Require two callers for `althing compliance retrain`. The first call is logged and fails with `policy.second_person`. A caller with a different token name must repeat it within 7 days, with the same starting model. One approval covers one attempt. The node distinguishes tokens, not people, and the rule does not apply to `job submit`.",
			),
		fastRounds: z
			.boolean()
			.optional()
			.describe(
				"Whether this node allows fast rounds of secure aggregation, which take two network round trips instead of eight. The default is true. With `false`, all participants use the full protocol in every job that includes this node.",
			),
		autoApproveJobs: z
			.boolean()
			.default(false)
			.describe(
				"Automatically accept jobs that satisfy this policy. For exact results, see exactDisclosures.",
			),
		autoApproveMembers: z
			.boolean()
			.default(false)
			.describe("Automatically approve requests to join the federation that have a valid invitation."),
		autoApproveOpenings: z
			.boolean()
			.default(false)
			.describe(
				"Automatically approve every member's request to decrypt a file that was encrypted to the federation.",
			),
	})
	.describe(
		"The jobs and requests that this organization accepts. A job that violates the policy is refused, regardless of what other members decide.",
	);

const budgets = z
	.strictObject({
		epsilon: epsilon.default(10).describe("A new dataset's total epsilon. More than 24 counts as 24."),
		delta: delta.default(1e-5).describe("The total delta budget of a new dataset."),
	})
	.describe("The default privacy budget of a dataset. Change an existing budget with `althing budget set`.");

const streaming = z
	.strictObject({
		thresholdMiB: z
			.int()
			.min(1)
			.default(256)
			.describe(
				"Files of at least this size, in MiB, are streamed instead of loaded into memory. Text files are measured uncompressed, and other formats by the in-memory size of their records. To stream a smaller file, use `althing data add --stream`.",
			),
		batchMemoryMiB: z
			.int()
			.min(1)
			.max(1_048_576)
			.default(512)
			.describe(
				"Memory per job for the batches of upcoming rounds, in MiB. More memory lets one pass over the data serve more rounds. Three quarters of it are the shuffle buffer for local epochs, which should hold several Parquet row groups. The test set is cached if it fits in the remaining quarter. A job is refused if one batch does not fit.",
			),
		engineMemoryMiB: z
			.int()
			.min(64)
			.max(1_048_576)
			.default(512)
			.describe(
				"DuckDB's memory limit for one pass over the data, in MiB. It never spills to disk. For a table with more than 256 columns, the limit is raised by a fixed amount per column and thread.",
			),
		engineThreads: z
			.int()
			.min(1)
			.max(256)
			.default(1)
			.describe("The number of DuckDB threads for one pass over the data."),
		parallelFiles: z
			.int()
			.min(1)
			.max(256)
			.optional()
			.describe(
				"The number of files in a folder that are read in parallel, each by its own DuckDB instance. The default is one per core, reduced if necessary so that the readers fit in three quarters of the machine's or container's memory. Each needs `engineMemoryMiB` plus 128 MiB. If `UV_THREADPOOL_SIZE` is not set, `althing start` sets it to 8 plus this value, or by default to 8 plus the number of cores.",
			),
		remote: remoteSources,
	})
	.describe("Streaming, for datasets that do not fit in memory.");

const data = z
	.strictObject({
		streaming: streaming.prefault({}),
		ray: rayConfig
			.optional()
			.describe("Read folders on this organization's Ray cluster, instead of on this machine's cores."),
		folders: z
			.array(z.string().max(4096).startsWith("/", "must be an absolute path"))
			.max(100)
			.optional()
			.describe(
				"The folders, including subfolders, in which an admin can choose files in the dashboard. If this is set, even to `[]`, dashboard sessions cannot use any other path. Otherwise, the dashboard lists no files, and an admin can enter any path. It does not limit an admin's access token.",
			),
	})
	.describe("Datasets.");

const training = z
	.strictObject({
		backend: z
			.enum(["onnx", "tfjs"])
			.default("onnx")
			.describe("Has no effect. ONNX Runtime computes the networks with either value."),
		threads: z
			.int()
			.min(1)
			.max(256)
			.default(1)
			.describe("The number of worker threads for training and cryptography."),
		sampleThreads: z
			.int()
			.min(1)
			.max(256)
			.optional()
			.describe(
				"The maximum number of threads that each worker uses, including its own, to process a large batch when it trains an additive model with differential privacy. The default is the number of cores divided by `training.threads`, limited to between 1 and 8. The result does not depend on it.",
			),
	})
	.describe("Local training.");

const jobs = z
	.strictObject({
		running: z
			.int()
			.min(1)
			.max(10_000)
			.default(100)
			.describe(
				"The maximum number of jobs that run concurrently. Additional jobs are queued and start in order of arrival. To prevent deadlocks between members, a stalled job keeps running but lets a queued job start, which can exceed the limit. This happens if it has completed no round for two minutes, or if its first round is not complete after five seconds and an older job is queued.",
			),
		taskSeconds: z
			.int()
			.min(1)
			.max(86_400)
			.optional()
			.describe(
				"The time limit for one task on a worker thread. The default is one day for tasks that process an accepted job's records, such as a round of local training, and 300 seconds for other tasks. A task that exceeds it is stopped. Its job misses the round, or fails on this node if the model could not be updated.",
			),
		drainSeconds: z
			.int()
			.min(0)
			.max(86_400)
			.default(0)
			.describe(
				"How long a stopping node waits for running jobs to finish their current round. 0 does not wait. While draining, the node reports not ready, refuses to submit or resume jobs, and starts no new ones. It does not wait for jobs in the `waiting` state. A second signal stops it immediately.",
			),
	})
	.describe("Limits on the resources that jobs can use.");

const health = z
	.strictObject({
		host: z
			.string()
			.min(1)
			.default("127.0.0.1")
			.describe("The address to listen on. Anyone who can reach it can read the metrics without a token."),
		port: port.default(7421).describe("The port for /healthz, /readyz and /metrics. 0 picks a free port."),
	})
	.describe("Health endpoints.");

export const nodeConfigSchema = z.strictObject({
	organization,
	network: network.prefault({}),
	outbound: outboundConfig.optional(),
	rpc: rpc.prefault({}),
	dashboard: dashboardSettings.prefault({}),
	log: log.prefault({}),
	policy: policy.prefault({}),
	budgets: budgets.prefault({}),
	data: data.prefault({}),
	training: training.prefault({}),
	jobs: jobs.prefault({}),
	bundles: bundlesConfig
		.optional()
		.describe(
			"Allow training code that is sent with a job to run in a sandbox, after manual approval. This is disabled if the section is absent.",
		),
	trainers: trainersConfig
		.optional()
		.describe(
			"Let trainers attach from other machines of this organization, over TLS. This is disabled if the section is absent.",
		),
	alerts: alertsConfig.prefault({}),
	mlflow: mlflowConfig
		.optional()
		.describe("Send differentially private training runs and their models to MLflow."),
	health: health.prefault({}),
});

/** The configuration with all defaults filled in. */
export type NodeConfig = z.output<typeof nodeConfigSchema>;

/**
 * Returns the JSON Schema in configs/node.schema.json. It describes the input, so keys with defaults are
 * optional.
 */
export function nodeConfigJsonSchema(): Record<string, unknown> {
	return {
		title: "Althing node configuration",
		...z.toJSONSchema(nodeConfigSchema, { io: "input", target: "draft-2020-12" }),
	};
}
