/**
 * Starts a node: the process that holds an organization's keys, datasets and privacy budgets, and runs all of
 * its jobs.
 *
 * A node consists of *parts*, which {@link startParts} lists in start-up order. Each part is built from the
 * ones before it, and they stop in reverse order, so the store outlives everything that writes to it.
 * Unfinished jobs resume from the journal, and the RPC interface opens only after the parts that it serves.
 *
 * There is one daemon per organization and data directory. An instance lock enforces the latter, because two
 * processes that shared a journal could vote twice or spend the same budget twice.
 */

import { flushCompileCache } from "node:module";
import { join } from "node:path";
import type { AuditLog } from "../api/compliance/auditLog.ts";
import type { NodeStatus } from "../api/operations/node.ts";
import { checkSocketPath } from "../api/paths.ts";
import { loadConfig } from "../config/loadConfig.ts";
import type { NodeConfig } from "../config/schema.ts";
import { widenedPolicy } from "../config/widening.ts";
import { openKeystore } from "../keystore/keystore.ts";
import { prepareDataDirectory } from "../lifecycle/dataDirectory.ts";
import { explainDiskFailure } from "../lifecycle/diskFailure.ts";
import { acquireInstanceLock, type InstanceLock } from "../lifecycle/instanceLock.ts";
import { createLifecycle, type Part, type StartPart } from "../lifecycle/lifecycle.ts";
import { requireSelfTests } from "../lifecycle/selfTests.ts";
import { createLogger } from "../logging/logger.ts";
import { keepRotating } from "../logging/rotation.ts";
import { defaultBudgetChecks } from "../monitoring/policyCheck.ts";
import { proxyChecks } from "../outbound/checks.ts";
import { Connector } from "../outbound/connector.ts";
import { openServerCertificate } from "../outbound/serverCertificate.ts";
import { DiskSpace } from "../store/diskSpace.ts";
import { socketPathOf, startAdminRpc } from "./adminRpc.ts";
import { createContext, MiB, type NodeContext } from "./context.ts";
import { openData, openTrainers, startWorkers } from "./data.ts";
import { openFederation } from "./federation.ts";
import { openOwnJobs, roundDrainer } from "./jobs.ts";
import { startHealthServer, statusOf } from "./status.ts";
import { openCheckpoints, openNodeStore, startNodeEntries, watchDiskSpace } from "./storage.ts";

/** The options of {@link startDaemon}. */
export interface DaemonOptions {
	readonly dataDirectory: string;
	/** Defaults to `node.yaml` in the data directory. */
	readonly configFile?: string;
	readonly passphrase: string;
	/** Where the passphrase came from, as an absolute path. Isolated code must not see it. */
	readonly passphraseFile?: string | undefined;
	/** Runs a temporary node for one command. It listens on free loopback ports and logs only errors. */
	readonly forCommand?: boolean;
	/** The file that this process's stderr appends to, if the node is to rotate it. */
	readonly logFile?: string | undefined;
	/** Halts every unfinished job instead of resuming it. */
	readonly haltsJobs?: boolean | undefined;
	/** The operator's consent to add techniques to the policy, for good. */
	readonly consent?:
		| { readonly techniques: readonly string[]; readonly actor: string | undefined }
		| undefined;
}

/**
 * Starts a node and resolves when it is ready.
 * @throws AlthingError `crypto.self_test_failed`, `lifecycle.already_running`, `keystore.*`,
 *   `config.*`, `store.*`, `network.*`, `rpc.*`
 */
export async function startDaemon(options: DaemonOptions): Promise<{
	/** Resolves with the exit code of `althing start` after a shutdown or a fatal error. */
	stopped: Promise<number>;
	/** The node's status right after start-up. */
	status: NodeStatus;
}> {
	// This turns off ONNX Runtime's telemetry. It is set on the main thread, because native code does not see a
	// worker's environment.
	process.env.ORT_DISABLE_TELEMETRY = "1";
	// Worker threads load much of the same code. Node.js otherwise writes its compile cache only on exit, so on
	// a first start they would compile that code again.
	flushCompileCache();
	requireSelfTests();
	const directory = await prepareDataDirectory(options.dataDirectory);
	const configFile = options.configFile ?? join(directory, "node.yaml");
	const written = await loadConfig(configFile);
	const widening = await widenedPolicy(configFile, written, options.consent?.techniques);
	const configured = widening?.config ?? written;
	const config = options.forCommand ? loopbackOnly(configured) : configured;
	// The RPC socket opens near the end of start-up, so its path is checked before any work is done.
	checkSocketPath(socketPathOf(directory, config));
	const connector = await Connector.open(directory, config.outbound);
	const log = createLogger({ level: config.log.level });
	const checks = [...proxyChecks(connector), ...defaultBudgetChecks(config.budgets)];
	for (const { name, state, detail, remedy } of checks)
		if (state === "warning") log.warn({ remedy }, `${name}: ${detail}`);
	const certificate = await openServerCertificate(directory, config.network, log);
	const explain = (error: unknown) => explainDiskFailure(error, directory);
	const lifecycle = createLifecycle({ log, explain });
	let lock: InstanceLock | undefined;
	try {
		const space = new DiskSpace(directory);
		lock = await space.persist(() => acquireInstanceLock(directory));
		lifecycle.handleSignals();
		const secrets = await openKeystore({ directory, passphrase: options.passphrase });
		const { haltsJobs, passphraseFile } = options;
		const node = createContext(
			{ directory, config, log, space, connector, certificate, secrets, haltsJobs, passphraseFile },
			lifecycle,
		);
		const status = await lifecycle.start(async (start) => {
			await start("lock", () => ({ stop: async () => lock?.release() }));
			await start("log rotation", () => rotateLog(node, options.logFile));
			return startParts(node, start, async (audit) => {
				if (widening === undefined) return;
				// The audit entry is written first, so that a crash cannot leave a widened policy without an entry.
				const facts = { techniques: widening.added };
				await audit.append({ type: "node.policy_widened", actor: options.consent?.actor, facts });
				await widening.save();
			});
		});
		const { version, commit, peer, addresses } = status;
		log.info({ version, commit, peer, addresses }, "althing is running");
		return { stopped: lifecycle.stopped, status };
	} catch (error) {
		// A failure to release the lock must not hide the start-up error.
		await lock?.release().catch(() => undefined);
		throw explain(error);
	}
}

/**
 * Starts the node's parts in order, and returns the status of the running node.
 * @param saveConsent records the techniques that the operator has added to the policy. It runs once the audit
 *   log is open, and before any part that applies the policy.
 */
async function startParts(
	node: NodeContext,
	start: StartPart,
	saveConsent: (audit: AuditLog) => Promise<void>,
): Promise<NodeStatus> {
	const { store } = await start("store", () => node.space.prepare().then(() => openNodeStore(node)));
	const entries = await start("audit log", () => startNodeEntries(node, store));
	await saveConsent(store.audit);
	const auditProofs = await start("checkpoints", () => openCheckpoints(node, store));
	const pool = await start("workers", () => startWorkers(node));
	const data = await start("data", () => openData(node, { store, entries, pool, auditProofs }));
	const trainers = await start("trainers", () => openTrainers(node, store, data));
	const local = { store, entries, auditProofs, pool, data, trainers };

	const membership = await start("federation", () => openFederation(node, local));
	const { jobs } = await start("own jobs", () => openOwnJobs(node, local, membership.federatedJobs));
	const rounds = await start("rounds", () => roundDrainer(node, jobs));

	await startAdminRpc(node, { ...local, membership, jobs }, start);
	await start("health", () => startHealthServer(node, membership.federation, rounds.isDraining));
	await start("disk space", () => watchDiskSpace(node));
	return statusOf(node, membership.federation, jobs);
}

function rotateLog({ config, log }: NodeContext, path: string | undefined): Part {
	const rotation = { maximumBytes: config.log.rotateMiB * MiB, keptFiles: config.log.keptFiles };
	const stop =
		path === undefined
			? undefined
			: keepRotating(path, rotation, (err) => log.warn({ err }, "could not rotate the log"));
	return { stop: async () => stop?.() };
}

/**
 * Returns the configuration of a temporary node for one command. Its peer-to-peer and health ports are on
 * loopback. Any listeners for the admin RPC and for trainers stay as configured.
 */
function loopbackOnly(config: NodeConfig): NodeConfig {
	const { network } = config;
	return {
		...config,
		log: { ...config.log, level: "error" },
		health: { host: "127.0.0.1", port: 0 },
		network: {
			...network,
			listen: ["/ip4/127.0.0.1/tcp/0"],
			webSocket: { listen: [] },
			announce: [],
			bootstrap: [],
			relay: { serve: false, use: [] },
		},
	};
}
