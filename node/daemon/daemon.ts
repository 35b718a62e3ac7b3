/**
 * The daemon: opens the keys and the store, joins the federation's network, runs jobs, and
 * serves the admin RPC. One per organization and data directory.
 */

import { join, resolve } from "node:path";
import { toHex } from "../../crypto/encoding/cbor.ts";
import { type SigningKey, signingKeyFromSeed } from "../../crypto/primitives/identity.ts";
import { DEFAULT_TIMING } from "../../protocols/aggregation/index.ts";
import { traitsOf } from "../../src/catalog/techniques.ts";
import { WARM_BYTES } from "../../src/jobs/jobCache.ts";
import { protocolRounds } from "../../src/techniques/training/evaluation/evaluationBudget.ts";
import { networkJobOf } from "../../src/techniques/training/plan/opaque.ts";
import { treeJobOf } from "../../src/techniques/trees/job/opaque.ts";
import { createForecastThread, type ForecastThread } from "../analysis/evaluation/forecasts.ts";
import { Privacy } from "../analysis/privacy/privacyService.ts";
import { Tunings } from "../analysis/tuning/tunings.ts";
import type { NodeStatus } from "../api/operations/node.ts";
import { checkSocketPath, SOCKET_NAME } from "../api/paths.ts";
import type { Services } from "../api/services.ts";
import { Reconciliation } from "../audit/messages/reconciliation.ts";
import { AuditProofs } from "../audit/proofs/auditProofs.ts";
import { BudgetOffice } from "../budget/budgetService.ts";
import { Budgets } from "../budget/budgets.ts";
import { earlierSplits, tellDealings } from "../budget/earlierSplits.ts";
import { BUDGET_KIND } from "../budget/ledgerRecords.ts";
import { summariseInThread } from "../budget/summaries.ts";
import { TightAccountant } from "../budget/tightAccounting.ts";
import { type Controls, startControls } from "../compliance/controls/controls.ts";
import { logModel } from "../compliance/registers/descent.ts";
import { loadConfig } from "../config/loadConfig.ts";
import type { NodeConfig } from "../config/schema.ts";
import { Datasets } from "../data/datasets.ts";
import { retireUnsafeSchemas } from "../data/measuring/unsafeSchemas.ts";
import { Federation } from "../federation/federation.ts";
import { tellTime } from "../federation/memberClocks.ts";
import { type Integrations, startIntegrations } from "../integrations/integrations.ts";
import { AllJobs } from "../jobs/allJobs.ts";
import { Jobs } from "../jobs/jobs.ts";
import type { JobsOptions } from "../jobs/jobsOptions.ts";
import { nobodyElse, ownCharter, ownFederationId } from "../jobs/singleOrganization.ts";
import { LocalStates } from "../jobs/tasks/localStates.ts";
import { answerOf, type WorkerResult, type WorkerTask } from "../jobs/tasks/trainingTasks.ts";
import { openKeystore } from "../keystore/keystore.ts";
import { emptyFolder, hasRunBefore, prepareDataDirectory } from "../lifecycle/dataDirectory.ts";
import { explainDiskFailure } from "../lifecycle/diskFailure.ts";
import { createHealthServer } from "../lifecycle/healthServer.ts";
import { acquireInstanceLock, type InstanceLock } from "../lifecycle/instanceLock.ts";
import { type Component, createLifecycle } from "../lifecycle/lifecycle.ts";
import { requireSelfTests } from "../lifecycle/selfTests.ts";
import { createLogger, type Logger } from "../logging/logger.ts";
import { declareLoad, declareMetrics, NodeRegistry } from "../logging/metrics.ts";
import { Models } from "../models/models.ts";
import type { Libp2pNetwork } from "../network/libp2p/index.ts";
import { EventHub } from "../rpc/events.ts";
import { localRpc } from "../rpc/localRpc.ts";
import { createRpcServer } from "../rpc/server.ts";
import { openTokenStore, type TokenStore } from "../rpc/tokens.ts";
import { type JournalState, openStore, type Store } from "../store/index.ts";
import { Keys } from "../threshold/keys.ts";
import { KeyUses } from "../threshold/requests/keyUses.ts";
import { Trainers } from "../trainers/trainers.ts";
import { SOFTWARE, VERSION } from "../version.ts";
import { createWorkerPool, type WorkerPool } from "../workers/workerPool.ts";
import { NodeEntries } from "./auditEntries.ts";
import { servicesOf } from "./services.ts";

export interface DaemonOptions {
	readonly dataDirectory: string;
	/** Default `node.yaml` in the data directory. */
	readonly configFile?: string;
	readonly passphrase: string;
	/** For a command that has nobody else to ask: reached from this machine alone, on free ports; errors alone are logged. */
	readonly forCommand?: boolean;
}

/** How long a job waits for members that have not answered, once enough have accepted. */
const GATHER_MS = 5_000;
const MiB = 1024 * 1024;

/**
 * Starts everything and resolves when the node is ready; `stopped` resolves with the exit
 * code (node/lifecycle/exitCodes.ts) after SIGTERM or a failure that no part can survive.
 * @throws AlthingError `crypto.self_test_failed`, `lifecycle.already_running`, `keystore.*`,
 *   `config.*`, `store.*`, `network.*`, `rpc.*`
 */
export async function startDaemon(options: DaemonOptions): Promise<{
	stopped: Promise<number>;
	/** As it was when the node had started. */
	status: NodeStatus;
}> {
	// ONNX Runtime reports to its makers otherwise. Native code sees what the main thread sets, not what a worker does.
	process.env.ORT_DISABLE_TELEMETRY = "1";
	requireSelfTests();
	const directory = await prepareDataDirectory(options.dataDirectory);
	const configured = await loadConfig(options.configFile ?? join(directory, "node.yaml"));
	const config = options.forCommand ? inPrivate(configured) : configured;
	// Before anything is opened: a node that nobody can reach would have to stop again.
	checkSocketPath(socketPathOf(directory, config));
	const log = createLogger({ level: config.log.level });
	const explain = (error: unknown) => explainDiskFailure(error, directory);
	const lifecycle = createLifecycle({ log, explain });
	let lock: InstanceLock | undefined;
	try {
		lock = await acquireInstanceLock(directory);
		lifecycle.handleSignals();
		const keys = await openKeystore({ directory, passphrase: options.passphrase });
		const daemon = new Daemon({
			directory,
			config,
			log,
			keys,
			fail: (error) => void lifecycle.fail(error),
			stop: (reason) => void lifecycle.stop(reason),
		});
		await lifecycle.start([
			{ name: "lock", start: async () => {}, stop: async () => lock?.release() },
			...daemon.components(),
		]);
		log.info({ version: VERSION, peer: keys.peer, addresses: daemon.addresses() }, "althing is running");
		return { stopped: lifecycle.stopped, status: await daemon.status() };
	} catch (error) {
		// Why the node does not start counts, whatever becomes of the lock.
		await lock?.release().catch(() => undefined);
		throw explain(error);
	}
}

function inPrivate(config: NodeConfig): NodeConfig {
	const { network } = config;
	return {
		...config,
		log: { ...config.log, level: "error" },
		health: { host: "127.0.0.1", port: 0 },
		network: {
			...network,
			listen: ["/ip4/127.0.0.1/tcp/0"],
			webSocket: { ...network.webSocket, listen: [] },
			announce: [],
			bootstrap: [],
		},
	};
}

function socketPathOf(directory: string, { rpc }: NodeConfig): string {
	return rpc.socket === undefined ? join(directory, SOCKET_NAME) : resolve(directory, rpc.socket);
}

interface DaemonParts {
	readonly directory: string;
	readonly config: NodeConfig;
	readonly log: Logger;
	readonly keys: { readonly identitySeed: Uint8Array; readonly storeKey: Uint8Array };
	readonly fail: (error: unknown) => void;
	readonly stop: (reason: string) => void;
}

/** Wires the parts together; each is opened by its component, in order. */
class Daemon {
	readonly #parts: DaemonParts;
	readonly #self: SigningKey;
	readonly #startedAt = new Date().toISOString();
	readonly #registry = new NodeRegistry();
	readonly #metrics = declareMetrics(this.#registry);
	readonly #wallClock = { nowMs: () => Date.now() };
	readonly #events = new EventHub({ clock: this.#wallClock });
	readonly #runsNoJob = () => (this.#jobs?.running ?? 0) === 0;
	readonly #tightAccountant = new TightAccountant({
		runningJobs: () => this.#jobs?.running ?? 0,
		answer: async (question, group) =>
			answerOf(await this.#openedPool().run({ kind: "account", question }, { group }), "accounted").stated,
	});
	readonly #forecastThread: ForecastThread;
	#store: Store | undefined;
	#entries: NodeEntries | undefined;
	/** What the journal says that still counts, by kind. */
	#records: JournalState["records"] = new Map();
	#pool: WorkerPool<WorkerTask, WorkerResult> | undefined;
	#auditProofs: AuditProofs | undefined;
	#budgets: Budgets | undefined;
	#keptTime: (() => Promise<void>) | undefined;
	#datasets: Datasets | undefined;
	#models: Models | undefined;
	#trainers: Trainers | undefined;
	#siteStates: LocalStates | undefined;
	#privacy: Privacy | undefined;
	#controls: Controls | undefined;
	#integrations: Integrations | undefined;
	#tunings: Tunings | undefined;
	#federation: Federation | undefined;
	#keys: Keys | undefined;
	#keyUses: KeyUses | undefined;
	#reconciliation: Reconciliation | undefined;
	#federatedJobs: Jobs | undefined;
	#ownJobs: Jobs | undefined;
	#jobs: AllJobs | undefined;
	#isDraining = false;

	constructor(parts: DaemonParts) {
		const fail = (error: unknown) => {
			this.#entries?.failed(error);
			parts.fail(error);
		};
		this.#parts = { ...parts, fail };
		this.#forecastThread = createForecastThread(this.#threadMemoryMiB);
		this.#self = signingKeyFromSeed(parts.keys.identitySeed);
		declareLoad(this.#registry, () => this.#jobs?.load() ?? { uses: [], queued: [] });
	}

	addresses(): string[] {
		return this.#federation?.network?.addresses() ?? [];
	}

	components(): Component[] {
		const { config, directory, log } = this.#parts;
		const health = createHealthServer({
			...config.health,
			registry: this.#registry,
			ready: () => ({
				store: this.#store !== undefined || "not open",
				federation: this.#federation?.isMember || "no member of a federation yet",
				...(this.#isDraining ? { running: "stopping: the rounds in flight are ending" } : {}),
			}),
		});
		return [
			{ name: "store", start: () => this.#openStore(), stop: async () => this.#store?.close() },
			{ name: "audit log", start: () => this.#startEntries(), stop: async () => this.#entries?.stop() },
			{ name: "checkpoints", start: () => this.#openProofs(), stop: async () => this.#auditProofs?.stop() },
			{ name: "workers", start: async () => this.#startWorkers(), stop: async () => this.#pool?.stop() },
			{
				name: "data",
				start: () => this.#openData(),
				stop: async () => {
					await this.#datasets?.streams.stop();
					await this.#tunings?.stop();
					await this.#tightAccountant.stop();
					await this.#forecastThread.stop();
					await this.#keptTime?.();
				},
			},
			{ name: "trainers", start: () => this.#openTrainers(), stop: async () => this.#trainers?.stop() },
			{
				name: "federation",
				start: () => this.#openFederation(),
				stop: async () => {
					await this.#federatedJobs?.stop();
					await this.#reconciliation?.stop();
					await this.#keyUses?.stop();
					await this.#keys?.stop();
					await this.#federation?.stop();
				},
			},
			{ name: "own jobs", start: () => this.#openOwnJobs(), stop: async () => this.#ownJobs?.stop() },
			{ name: "rounds", start: async () => {}, drain: () => this.#drain(), stop: async () => {} },
			// Started with the RPC, whose tokens they observe.
			{ name: "controls", start: async () => {}, stop: async () => this.#controls?.stop() },
			{ name: "integrations", start: async () => {}, stop: async () => this.#integrations?.stop() },
			this.#rpc(directory),
			{
				name: "health",
				start: async () => {
					await health.start();
					log.info({ port: health.port }, "health endpoints");
				},
				stop: () => health.stop(),
			},
		];
	}

	async #drain(): Promise<void> {
		const { config, log } = this.#parts;
		const { drainSeconds } = config.jobs;
		if (drainSeconds === 0) return;
		this.#isDraining = true;
		log.info({ drainSeconds }, "draining");
		const jobs = (await this.#jobs?.drain(drainSeconds * 1000)) ?? [];
		if (jobs.length > 0) log.warn({ jobs }, "rounds did not end within jobs.drainSeconds: leaving them");
	}

	async #openStore(): Promise<void> {
		const { directory, keys, log, fail } = this.#parts;
		const store = await openStore({
			directory: join(directory, "store"),
			key: keys.storeKey,
			mustExist: await hasRunBefore(directory),
			summarise: summariseInThread((error) =>
				log.warn({ err: error }, "no summary of the journal was written"),
			),
			onDamaged: (collection, record) => {
				log.warn({ collection, record }, "a damaged record was found: check the disk");
				this.#entries?.damaged(collection);
			},
		});
		this.#store = store;
		store.journal.failed.then(fail, fail);
		log.info({ ...store.recovery }, "store open");
	}

	#startEntries(): Promise<void> {
		const { directory, config, fail: onFatal } = this.#parts;
		this.#entries = new NodeEntries({
			store: this.#openedStore(),
			directory,
			config,
			peer: this.#self.peer,
			onFatal,
		});
		return this.#entries.start();
	}

	/** An event that blames a member is told once the audit log has it. */
	#publish(event: Parameters<EventHub["publish"]>[0]): void {
		const entered = this.#entries?.blamed(event);
		if (entered === undefined) this.#events.publish(event);
		else entered.then(() => this.#events.publish(event), this.#parts.fail);
	}

	async #openProofs(): Promise<void> {
		const { config, keys, log, fail } = this.#parts;
		this.#auditProofs = await AuditProofs.open({
			identitySeed: keys.identitySeed,
			organization: config.organization.name,
			store: this.#openedStore(),
			log: log.child({ component: "audit" }),
			publish: (event) => this.#publish(event),
			onFatal: fail,
		});
	}

	#startWorkers(): void {
		this.#pool = createWorkerPool<WorkerTask, WorkerResult>({
			script: new URL("../jobs/tasks/trainingWorker.ts", import.meta.url),
			threads: this.#parts.config.training.threads,
			youngGenerationMiB: 6,
			mayEndIdle: this.#runsNoJob,
			maximumMemoryMiB: this.#threadMemoryMiB,
		});
	}

	/** Beside its own task a thread keeps what other jobs will want again. */
	get #threadMemoryMiB(): number {
		return this.#parts.config.policy.maximumMemoryMiB + WARM_BYTES / MiB;
	}

	async #openData(): Promise<void> {
		const { config } = this.#parts;
		const store = this.#openedStore();
		const state = await store.journal.state();
		this.#records = state.records;
		const budgets = new Budgets({
			journal: store.journal,
			audit: store.audit,
			condensed: state.condensed.get(BUDGET_KIND),
			records: state.records.get(BUDGET_KIND) ?? [],
			defaults: config.budgets,
			tight: (question, asking) => this.#tightAccountant.answer(question, asking),
			earlierSplits: () => earlierSplits(store.journal),
		});
		this.#budgets = budgets;
		this.#keptTime = budgets.keepTime(this.#parts.fail);
		for (const dataset of await retireUnsafeSchemas(store)) {
			const why =
				"its schema, made by an earlier althing train, shows values of records; its budget stays spent";
			this.#parts.log.warn({ dataset }, `the dataset was removed: ${why}`);
		}
		this.#datasets = await Datasets.open(
			store,
			(dataset, records) => budgets.openAccount(dataset, records),
			(dataset) => this.#jobs?.using(dataset) ?? [],
			{ ...config.data.streaming, copiesFolder: await emptyFolder(join(this.#parts.directory, "copies")) },
			() => this.#trainers as Trainers,
		);
		await this.#entries?.foundDatasets(this.#datasets);
		await tellDealings(budgets, this.#datasets);
		this.#privacy = new Privacy({
			auditLog: store.audit,
			ledger: budgets.ledger,
			datasets: this.#datasets,
			engine: { backend: config.training.backend, threads: 1 },
			nowMs: () => Date.now(),
		});
		this.#tunings = new Tunings({
			store,
			datasets: this.#datasets,
			budgets,
			backend: config.training.backend,
			log: this.#parts.log.child({ component: "tuning" }),
		});
		this.#siteStates = new LocalStates(store, this.#self.peer);
		this.#models = new Models({
			store,
			own: (jobId) => this.#openedSiteStates().latest(jobId),
			held: (hash) => this.#jobs?.state(hash),
			signature: async (jobId) => this.#keyUses?.signatureOf({ kind: "model", jobId }),
			attached: (hash) => this.#trainers?.startWith(hash),
			largestStartBytes: config.network.limits.maximumPayloadMiB * MiB,
			predict: async (spec, parameters, features) => {
				const answer = await this.#openedPool().run({ kind: "predict", spec, parameters, features });
				return answerOf(answer, "predictions").outputs;
			},
			onTrees: async (task) =>
				answerOf(await this.#openedPool().run({ kind: "trees", task }), "trees").answer,
			header: ({ set, description }) => {
				const own = this.#openedDatasets().get(set);
				return own?.description.name === description.name ? own.columns : [];
			},
		});
	}

	async #openTrainers(): Promise<void> {
		this.#trainers = await Trainers.open({
			store: this.#openedStore(),
			directory: this.#parts.directory,
			maximumParameters: this.#parts.config.policy.maximumParameters,
			maximumMemoryMiB: this.#threadMemoryMiB,
			log: this.#parts.log.child({ component: "trainers" }),
		});
	}

	async #openFederation(): Promise<void> {
		const { config, directory, keys, log, fail } = this.#parts;
		const { network } = config;
		this.#keys = new Keys(
			{
				self: this.#self,
				directory: join(directory, "keys"),
				storeKey: keys.storeKey,
				journal: this.#openedStore().journal,
				audit: this.#openedStore().audit,
				records: this.#records,
				log: log.child({ component: "keys" }),
				nowMs: () => performance.now(),
				publish: (event) => {
					this.#publish(event);
					if (event.type === "keys.epoch") this.#keyUses?.keyChanged();
				},
				onFatal: fail,
			},
			() => this.#federation,
		);
		this.#keyUses = new KeyUses({
			self: this.#self,
			key: () => this.#keys?.current(),
			autoApproveOpenings: config.policy.autoApproveOpenings,
			isDue: (occasion) => this.#federatedJobs?.isDue(occasion) === true,
			released: (jobId) => (this.#models as Models).released(jobId),
			releasedJobs: () => (this.#models as Models).releasedJobs(),
			store: this.#openedStore(),
			log: log.child({ component: "keys" }),
			nowMs: () => performance.now(),
			publish: (event) => this.#publish(event),
			onFatal: fail,
		});
		this.#federation = await Federation.open({
			self: this.#self,
			identitySeed: keys.identitySeed,
			organization: config.organization.name,
			software: SOFTWARE,
			store: this.#openedStore(),
			records: this.#records,
			autoApproveMembers: config.policy.autoApproveMembers,
			network: {
				listen: [...network.listen, ...network.webSocket.listen],
				...(network.announce.length > 0 ? { announce: network.announce } : {}),
				bootstrap: network.bootstrap,
				limits: {
					maxBlobBytes: network.limits.maximumPayloadMiB * MiB,
					payloadPermits: network.limits.payloadsInMemory,
					payloadMemoryBytes: network.limits.payloadMemoryMiB * MiB,
					messagesPerSecond: network.limits.messagesPerSecond,
					memberBytesPerSecond: network.limits.megabytesPerSecond * MiB,
					maxConnections: network.limits.maximumConnections,
				},
				relay: network.relay,
				dataDirectory: directory,
				metrics: this.#registry,
			},
			declaredRecords: () => this.#openedDatasets().totalRecords(),
			log: log.child({ component: "federation" }),
			nowMs: () => performance.now(),
			publish: (event) => this.#publish(event),
			onCharter: (version) => {
				this.#metrics.charterVersion.set(version);
				this.#auditProofs?.checkpoints.charterChanged();
				this.#keys?.charterChanged();
				this.#keyUses?.charterChanged(version);
			},
			signatureOf: async (version) => this.#keyUses?.signatureOf({ kind: "charter", version }),
			onMember: async (net, federation) => {
				this.#auditProofs?.checkpoints.joined(net, federation);
				await this.#keys?.open(net, federation);
				await this.#keyUses?.open(net, federation);
				await this.#startJobs(net, federation);
			},
			onLeft: async () => {
				this.#auditProofs?.checkpoints.left();
				await this.#keyUses?.stop();
				await this.#keys?.leave();
				await this.#federatedJobs?.stop();
				await this.#reconciliation?.stop();
				this.#federatedJobs = undefined;
			},
			onFatal: fail,
		});
		await this.#entries?.foundCharter(this.#federation.chain);
	}

	/** Jobs with others exist only while this node is a member: their messages go to members alone. */
	async #startJobs(network: Libp2pNetwork, federation: Federation): Promise<void> {
		tellTime(network, this.#wallClock.nowMs);
		const { chain } = federation;
		if (chain === undefined) return;
		this.#reconciliation = new Reconciliation({
			network,
			audit: this.#openedStore().audit,
			cosigned: (peer) => this.#auditProofs?.checkpoints.state.cosigned.get(peer),
			isJob: (jobId) => this.#federatedJobs?.has(jobId) === true,
			log: this.#parts.log.child({ component: "audit" }),
			publish: (event) => this.#publish(event),
			onFatal: this.#parts.fail,
		});
		this.#federatedJobs = await this.#openJobs({
			of: "federation",
			network: this.#reconciliation.network,
			federationId: chain.federationId,
			charter: () => federation.chain?.head ?? chain.head,
			charterByHash: (hash) => federation.charterByHash(hash),
			beacons: this.#keyUses?.beacons,
		});
	}

	/** Jobs of this organization by itself need no federation. */
	async #openOwnJobs(): Promise<void> {
		const { peer } = this.#self;
		const charter = ownCharter(peer, this.#parts.config.organization.name);
		this.#ownJobs = await this.#openJobs({
			of: "organization",
			network: nobodyElse(peer),
			federationId: ownFederationId(peer),
			charter: () => charter,
			// The organization may have had another name.
			charterByHash: () => charter,
		});
		this.#jobs = new AllJobs(this.#ownJobs, () => this.#federatedJobs);
	}

	#openJobs(
		where: Pick<JobsOptions, "of" | "network" | "federationId" | "charter" | "charterByHash" | "beacons">,
	): Promise<Jobs> {
		const { config, log, fail } = this.#parts;
		const { policy, training } = config;
		const models = this.#models as Models;
		const budgets = this.#budgets as Budgets;
		return Jobs.open({
			...where,
			self: this.#self,
			store: this.#openedStore(),
			pool: this.#openedPool(),
			datasets: this.#openedDatasets(),
			budgets,
			siteStates: this.#openedSiteStates(),
			startingModels: models.starting,
			evaluatedModels: models.evaluated,
			policy,
			characteristics: config.organization.characteristics,
			backend: training.backend,
			limits: { ...config.jobs, messageBytes: config.network.limits.maximumPayloadMiB * MiB },
			timing: DEFAULT_TIMING,
			gatherMs: GATHER_MS,
			resultsDirectory: join(this.#parts.directory, "results"),
			records: this.#records,
			log: log.child({ component: "jobs" }),
			nowMs: () => performance.now(),
			metrics: this.#metrics,
			publish: (event) => {
				this.#publish(event);
				if (event.type === "job.personal") this.#trainers?.jobs.finishOwn(`${event.job}`);
			},
			onRound: async (job, { round, commonMetrics, stateHash, resultHash }) => {
				const { model, promise, personalizes } = traitsOf(job.spec);
				const spec = networkJobOf(model) ?? treeJobOf(model);
				if (spec === undefined) return;
				await models.record({
					jobId: job.jobId,
					name: spec.name,
					spec,
					round,
					stateHash: toHex(stateHash),
					resultHash: toHex(resultHash),
					metrics: { ...commonMetrics },
					federation: where.charter().federation,
					...(promise === undefined
						? {}
						: {
								epsilonSpent: await budgets.spentBy(spec.data.set, job.jobId, promise),
								delta: promise.delta,
							}),
					participants: job.participants?.length ?? 0,
					backend: training.backend,
				});
				// The final evaluation leaves the model as it is, and needs the trainer once more.
				if (round < spec.training.rounds) await logModel(this.#openedStore(), job.jobId, spec.data.set);
				if (spec.model.kind === "trainer" && round + 1 >= protocolRounds(spec.training)) {
					const isReady = !personalizes || (await this.#openedSiteStates().finished(job.jobId));
					const parameters = () => models.parameters(job.jobId);
					this.#trainers?.jobs.finish(spec.model.name, job.jobId, parameters, isReady);
				}
				if (where.of === "federation" && round + 1 >= spec.training.rounds)
					this.#keyUses?.modelReleased(job.jobId);
			},
			onFatal: fail,
		});
	}

	#rpc(directory: string): Component {
		const { config, log } = this.#parts;
		let stop = async (): Promise<void> => {};
		return {
			name: "rpc",
			start: async () => {
				const tokens = await openTokenStore({
					directory,
					clock: this.#wallClock,
					audit: this.#openedStore().audit,
				});
				const services = this.#services(tokens);
				const server = createRpcServer({
					services,
					tokens,
					events: this.#events,
					calls: this.#entries?.calls,
					socketPath: socketPathOf(directory, config),
					http: config.rpc.http,
					dashboard: config.dashboard,
					audit: this.#openedStore().audit,
					version: VERSION,
					log,
					clock: this.#wallClock,
				});
				this.#controls = this.#startControls(tokens);
				this.#integrations = startIntegrations(
					config,
					{
						as: (role, signal) => localRpc({ services, tokens, events: this.#events }, role, signal),
						events: this.#events,
					},
					{ directory, store: this.#openedStore(), log: log.child({ component: "integrations" }) },
				);
				await server.start();
				stop = () => server.stop();
			},
			stop: () => stop(),
		};
	}

	#startControls(tokens: TokenStore): Controls {
		return startControls({
			directory: this.#parts.directory,
			store: this.#openedStore(),
			tokens,
			datasets: this.#openedDatasets(),
			budgets: new BudgetOffice({
				budgets: this.#budgets as Budgets,
				store: this.#openedStore(),
				key: this.#self,
			}),
			network: () => this.#federation?.network,
			runningJobs: () => this.#jobs?.running ?? 0,
			publish: (event) => this.#events.publish(event),
			log: this.#parts.log.child({ component: "controls" }),
		});
	}

	#services(tokens: TokenStore): Services {
		const { directory, config, stop } = this.#parts;
		return servicesOf({
			directory,
			config,
			stop,
			tokens,
			self: this.#self,
			registry: this.#registry,
			status: () => this.status(),
			store: this.#openedStore(),
			pool: this.#openedPool(),
			datasets: this.#openedDatasets(),
			budgets: this.#budgets as Budgets,
			federation: this.#federation as Federation,
			auditProofs: this.#auditProofs as AuditProofs,
			keys: this.#keys as Keys,
			openings: this.#keyUses as KeyUses,
			jobs: this.#jobs as AllJobs,
			models: this.#models as Models,
			forecastThread: this.#forecastThread,
			privacy: this.#privacy as Privacy,
			alerts: () => (this.#integrations as Integrations).alerts(),
			controls: () => (this.#controls as Controls).office(),
			trainers: this.#trainers as Trainers,
			tuning: this.#tunings as Tunings,
			mlflow: () => (this.#integrations as Integrations).mlflow(),
		});
	}

	async status(): Promise<NodeStatus> {
		const federation = this.#federation;
		const chain = federation?.chain;
		return {
			peer: this.#self.peer,
			organization: this.#parts.config.organization.name,
			version: VERSION,
			startedAt: this.#startedAt,
			dataDirectory: this.#parts.directory,
			addresses: this.addresses(),
			backend: this.#parts.config.training.backend,
			ready: federation?.isMember ?? false,
			federation:
				chain === undefined
					? null
					: { id: chain.federationId, name: chain.head.federation, charterVersion: chain.head.version },
			connectedPeers: (federation?.network?.peers() ?? []).filter(({ connected }) => connected).length,
			runningJobs: this.#jobs?.running ?? 0,
			queuedJobs: [...(this.#jobs?.load().queued ?? [])],
			work: [...(this.#jobs?.load().uses ?? [])],
		};
	}

	#openedStore(): Store {
		if (this.#store === undefined) throw new Error("the store is not open");
		return this.#store;
	}

	#openedPool(): WorkerPool<WorkerTask, WorkerResult> {
		if (this.#pool === undefined) throw new Error("the workers are not started");
		return this.#pool;
	}

	#openedSiteStates(): LocalStates {
		if (this.#siteStates === undefined) throw new Error("the store is not open");
		return this.#siteStates;
	}

	#openedDatasets(): Datasets {
		if (this.#datasets === undefined) throw new Error("the data sets are not open");
		return this.#datasets;
	}
}
