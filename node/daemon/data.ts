/** Opens the parts that work on the organization's own data: worker threads, budgets, datasets, models and trainers. */

import { availableParallelism } from "node:os";
import { join, resolve } from "node:path";
import { hasCode } from "../../crypto/error.ts";
import { WARM_BYTES } from "../../src/jobs/jobCache.ts";
import { MAX_ACCOUNT_EPSILON } from "../../src/privacy/slack.ts";
import { findEndedValidations } from "../analysis/evaluation/endedValidations.ts";
import { findValidations } from "../analysis/evaluation/federatedValidations.ts";
import { createForecastThread, type ForecastThread } from "../analysis/evaluation/forecasts.ts";
import { Privacy } from "../analysis/privacy/privacyService.ts";
import { Tunings } from "../analysis/tuning/tunings.ts";
import { defineDataFile } from "../api/restoreRules.ts";
import { StandingApprovals } from "../approvals/standingApprovals.ts";
import type { AuditProofs } from "../audit/proofs/auditProofs.ts";
import { Budgets } from "../budget/budgets.ts";
import { BUDGET_KIND } from "../budget/ledgerRecords.ts";
import { warnWhileRenewalIsPaused } from "../budget/pausedRenewal.ts";
import { TightAccountant } from "../budget/tightAccounting.ts";
import { keepRenewing } from "../budget/timelyRenewal.ts";
import { logModel } from "../compliance/registers/descent.ts";
import { jobPayloadBytes } from "../config/payloads.ts";
import { poolWarning, readersOf } from "../config/readers.ts";
import { SiteCurves } from "../curves/siteCurves.ts";
import { Cluster } from "../data/cluster/cluster.ts";
import { Datasets } from "../data/datasets.ts";
import { earlierSplits, registerSplits } from "../data/earlierSplits.ts";
import { retireUnsafeSchemas } from "../data/measuring/unsafeSchemas.ts";
import { trainerOf } from "../data/registered.ts";
import { embeddingsFolderOf } from "../data/sources/embeddingFile.ts";
import { encodersFolderOf } from "../encoders/installed.ts";
import { FormerJobs } from "../jobs/formerJobs.ts";
import { LocalStates } from "../jobs/tasks/localStates.ts";
import type { WorkerSettings } from "../jobs/tasks/sampleHelpers.ts";
import { answerOf, type WorkerResult, type WorkerTask } from "../jobs/tasks/trainingTasks.ts";
import { emptyFolder } from "../lifecycle/dataDirectory.ts";
import type { Part } from "../lifecycle/lifecycle.ts";
import { FileTrainings } from "../models/cost/fileTrainings.ts";
import { Models } from "../models/models.ts";
import type { JournalState, Store } from "../store/index.ts";
import { Trainers } from "../trainers/trainers.ts";
import { FileApprovals } from "../training/agree/fileApprovals.ts";
import { JointRuns } from "../training/runs/runs.ts";
import { createWorkerPool, type WorkerPool } from "../workers/workerPool.ts";
import type { NodeEntries } from "./auditEntries.ts";
import { MiB, type NodeContext } from "./context.ts";
import { secretFilesOf } from "./secretFiles.ts";
import { ServiceCopies } from "./unusedCopies.ts";

const COPIES_FOLDER = defineDataFile("copies", "discard");

type Pool = WorkerPool<WorkerTask, WorkerResult>;

interface DataParts extends Part {
	/** The journal records that were still live at start-up, by kind. */
	readonly records: JournalState["records"];
	readonly shelved: JournalState["shelved"];
	readonly budgets: Budgets;
	readonly datasets: Datasets;
	readonly serviceCopies: ServiceCopies;
	readonly approvals: StandingApprovals;
	readonly jointRuns: JointRuns;
	readonly fileApprovals: FileApprovals;
	readonly cluster: Cluster | undefined;
	readonly privacy: Privacy;
	readonly tuning: Tunings;
	readonly localStates: LocalStates;
	readonly curves: SiteCurves;
	readonly models: Models;
	readonly formerJobs: FormerJobs;
	readonly forecastThread: ForecastThread;
}

/** The parts that are running before the node contacts any peer. */
export interface LocalParts {
	readonly store: Store;
	readonly entries: NodeEntries;
	readonly auditProofs: AuditProofs;
	readonly pool: Pool;
	readonly data: DataParts;
	readonly trainers: Trainers;
}

/** Each further thread takes memory, and saves less of a round than the one before. */
const MAX_DEFAULT_SAMPLE_THREADS = 8;

export function startWorkers(node: NodeContext): Pool {
	const { threads, sampleThreads } = node.config.training;
	const coresEach = Math.min(MAX_DEFAULT_SAMPLE_THREADS, Math.floor(availableParallelism() / threads));
	return createWorkerPool<WorkerTask, WorkerResult>({
		script: new URL("../jobs/tasks/trainingWorker.ts", import.meta.url),
		threads,
		workerData: { sampleThreads: sampleThreads ?? coresEach } satisfies WorkerSettings,
		youngGenerationMiB: 6,
		// A training on a file plans its job between passes that may take minutes.
		mayEndIdle: () => (node.later.jobs?.running ?? 0) === 0 && !node.later.trainings?.isPreparing,
		maximumMemoryMiB: threadMemoryMiB(node),
	});
}

export async function openData(
	node: NodeContext,
	{ store, entries, pool, auditProofs }: Pick<LocalParts, "store" | "entries" | "pool" | "auditProofs">,
): Promise<DataParts> {
	const state = await store.journal.state();
	const accountant = new TightAccountant({
		runningJobs: () => node.later.jobs?.running ?? 0,
		answer: async (question, group) =>
			answerOf(await pool.run({ kind: "account", question }, { group }), "accounted").stated,
	});
	const budgets = new Budgets({
		journal: store.journal,
		audit: store.audit,
		condensed: state.condensed.get(BUDGET_KIND),
		records: state.records.get(BUDGET_KIND) ?? [],
		defaults: node.config.budgets,
		policy: node.config.policy,
		tight: (question, asking) => accountant.answer(question, asking),
		earlierSplits: () => earlierSplits(store.journal),
		isRolledBack: () => auditProofs.checkpoints.isRolledBack,
	});
	node.later.budgets = budgets;
	for (const account of await budgets.lowerLargeTotals())
		node.log.warn({ account }, `lowered a privacy budget to epsilon ${MAX_ACCOUNT_EPSILON}, the largest`);
	await budgets.freezeIfRolledBack();
	const stopBudgetClock = budgets.keepTime(node.fail);
	const stopRenewals = keepRenewing(budgets, node.report);
	const stopClockWarnings = warnWhileRenewalIsPaused(() => budgets.time, node.log);
	const datasets = await openDatasets(node, store, budgets);
	const serviceCopies = await ServiceCopies.open(node, datasets);
	const { ray } = node.config.data;
	const cluster = ray && new Cluster({ ...ray, keyFile: resolve(node.directory, ray.keyFile) });
	datasets.streams.folders.useExecutor(cluster);
	await entries.logEarlierDatasets(datasets);
	await registerSplits(budgets, datasets);
	const privacy = new Privacy({
		auditLog: store.audit,
		ledger: budgets.ledger,
		datasets,
		nowMs: node.clock.nowMs,
	});
	const tuning = new Tunings({
		store,
		datasets,
		budgets,
		log: node.log.child({ component: "tuning" }),
	});
	const localStates = new LocalStates(store, node.self.peer);
	const curves = new SiteCurves(store, node.log.child({ component: "trainers" }));
	const forecastThread = createForecastThread(threadMemoryMiB(node));
	const jointRuns = await JointRuns.open(store);
	return {
		records: state.records,
		shelved: state.shelved,
		budgets,
		datasets,
		serviceCopies,
		approvals: await StandingApprovals.open({ self: node.self.peer, audit: store.audit, datasets, budgets }),
		jointRuns,
		fileApprovals: new FileApprovals({
			runs: jointRuns,
			datasets,
			ledger: budgets.ledger,
			limits: new FileTrainings(store),
		}),
		cluster,
		privacy,
		tuning,
		localStates,
		curves,
		models: createModels(node, { store, pool, datasets, localStates, budgets, jointRuns }),
		formerJobs: await FormerJobs.open(store),
		forecastThread,
		async stop() {
			await Promise.all([datasets.streams.stop(), cluster?.stop()]);
			await curves.settled();
			await tuning.stop();
			await accountant.stop();
			await forecastThread.stop();
			stopClockWarnings();
			serviceCopies.stop();
			await stopRenewals();
			await stopBudgetClock();
		},
	};
}

export async function openTrainers(
	node: NodeContext,
	store: Store,
	{ curves, datasets }: { readonly curves: SiteCurves; readonly datasets: Datasets },
): Promise<Trainers> {
	node.later.trainers = await Trainers.open({
		store,
		self: node.self.peer,
		config: node.config.bundles,
		secretFiles: secretFilesOf(node),
		directory: node.directory,
		maximumParameters: node.config.policy.maximumParameters,
		maximumMemoryMiB: threadMemoryMiB(node),
		log: node.log.child({ component: "trainers" }),
		onAnswer: (exchange) => curves.record(exchange),
		remote: node.config.trainers,
		listDatasets: async (trainer) =>
			(await datasets.paths()).datasets.flatMap(({ name, paths }) =>
				paths.some((path) => trainerOf({ path }) === trainer) ? name : [],
			),
		listJobs: (dataset) => node.later.jobs?.abortable(dataset) ?? [],
		// The journal reports its own failure.
		onRefused: (reason) => void node.later.entries?.calls.logFailedAuthentication(reason).catch(() => {}),
	});
	return node.later.trainers;
}

async function openDatasets(node: NodeContext, store: Store, budgets: Budgets): Promise<Datasets> {
	for (const dataset of await retireUnsafeSchemas(store)) {
		node.log.warn(
			{ dataset },
			"the dataset was removed: its schema, written by an earlier version of althing train, reveals record values. Its spent budget is kept",
		);
	}

	const parallelFiles = readersOf(node.config.data.streaming);
	const warning = poolWarning(parallelFiles);
	if (warning !== undefined) node.log.warn(warning);

	return Datasets.open(
		store,
		(dataset, records) => budgets.openAccount(dataset, records),
		(dataset) => node.later.jobs?.using(dataset) ?? [],
		{
			...node.config.data.streaming,
			parallelFiles,
			authorities: node.connector.authorities,
			remote: node.config.data.streaming.remote && {
				...node.config.data.streaming.remote,
				authorities: node.connector.authorities,
			},
			copiesFolder: await emptyFolder(join(node.directory, COPIES_FOLDER)),
			encodersFolder: encodersFolderOf(node.directory),
			embeddingsFolder: embeddingsFolderOf(node.directory),
		},
		() => node.later.trainers as Trainers,
		budgets,
		async (dataset) => node.later.jobs && findEndedValidations(node.later.jobs, dataset),
	);
}

function createModels(
	{ config, later, directory, self }: NodeContext,
	parts: {
		store: Store;
		pool: Pool;
		datasets: Datasets;
		localStates: LocalStates;
		budgets: Budgets;
		jointRuns: JointRuns;
	},
): Models {
	const { store, pool, datasets, localStates, budgets } = parts;
	const encodersFolder = encodersFolderOf(directory);
	return new Models({
		self: self.peer,
		store,
		budgets,
		readSpec: async (jobId) => later.jobs?.specOf(jobId),
		encoders: {
			folder: encodersFolder,
			embed: (column, contents) => datasets.streams.embedCells({ encodersFolder, column, contents }),
		},
		own: (jobId) => localStates.latest(jobId),
		held: (hash) => later.jobs?.state(hash),
		recordNewest: async (prefix) => later.jobs?.recordNewestModels(prefix),
		signature: async (jobId) => later.keyUses?.signatureOf({ kind: "model", jobId }),
		job: async (job) =>
			later.jobs?.show({ job }).catch((error: unknown) => {
				// A model outlives its federation.
				if (hasCode(error, "job.not_found") || hasCode(error, "federation.not_member")) return undefined;
				throw error;
			}),
		validations: async ({ id, job }) => {
			const studies = later.jobs === undefined ? [] : await findValidations(later.jobs, job);
			return studies.filter(({ spec }) => Object(spec.predictions).model === id);
		},
		unfinished: async () => {
			const jobs = await later.jobs?.list().catch((error: unknown) => {
				if (hasCode(error, "federation.not_member")) return [];
				throw error;
			});
			return jobs?.filter(({ state }) => state !== "completed") ?? [];
		},
		onContinued: ({ record, spec }) => logModel(store.audit, record, spec.data.set),
		attached: (hash) => later.trainers?.startWith(hash),
		largestStartBytes: jobPayloadBytes(config.network.limits),
		predict: async (spec, parameters, features, form = "predict") =>
			answerOf(await pool.run({ kind: "predict", form, spec, parameters, features }), "predictions").outputs,
		onModel: async (task) => answerOf(await pool.run({ kind: "model", task }), "model").answer,
		bucketLabels: (dataset) => parts.jointRuns.get(dataset)?.bucketLabels,
		header: ({ set, description }) => {
			const own = datasets.get(set);
			return own?.description.name === description.name ? own.columns : [];
		},
	});
}

/** A thread's memory limit: the allowance for its task, plus the cache that it keeps for other jobs. */
export function threadMemoryMiB({ config }: NodeContext): number {
	return config.policy.maximumMemoryMiB + WARM_BYTES / MiB;
}
