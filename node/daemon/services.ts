/** What the admin RPC calls, made of the parts of a daemon that has started. */

import type { Registry } from "prom-client";
import type { SigningKey } from "../../crypto/primitives/identity.ts";
import { Evaluations } from "../analysis/evaluation/evaluations.ts";
import { Forecasts, type ForecastThread } from "../analysis/evaluation/forecasts.ts";
import { Queries } from "../analysis/queries/queries.ts";
import { TrainAccounts } from "../analysis/trainAccounts.ts";
import type { NodeStatus, PeerView } from "../api/operations/node.ts";
import type { Services } from "../api/services.ts";
import type { AuditProofs } from "../audit/proofs/auditProofs.ts";
import type { Budgets } from "../budget/budgets.ts";
import { Registers } from "../compliance/registers/registers.ts";
import { Reports } from "../compliance/reporting/reports.ts";
import type { NodeConfig } from "../config/schema.ts";
import type { Datasets } from "../data/datasets.ts";
import type { Federation } from "../federation/federation.ts";
import { NamedBudgets } from "../federation/namedBudgets.ts";
import { Inbox } from "../inbox/inbox.ts";
import type { AllJobs } from "../jobs/allJobs.ts";
import type { WorkerResult, WorkerTask } from "../jobs/tasks/trainingTasks.ts";
import type { Models } from "../models/models.ts";
import { examineNode } from "../monitoring/doctor.ts";
import { Resources } from "../monitoring/resources.ts";
import { declareState } from "../monitoring/scrape.ts";
import type { TokenStore } from "../rpc/tokens.ts";
import type { Store } from "../store/index.ts";
import type { Keys } from "../threshold/keys.ts";
import type { WorkerPool } from "../workers/workerPool.ts";

export interface StartedParts
	extends Pick<Services, "alerts" | "openings" | "privacy" | "controls" | "trainers" | "tuning" | "mlflow"> {
	readonly directory: string;
	readonly config: NodeConfig;
	readonly self: SigningKey;
	/** Gets the metrics that are read off the same parts. */
	readonly registry: Registry;
	readonly tokens: TokenStore;
	readonly store: Store;
	readonly pool: WorkerPool<WorkerTask, WorkerResult>;
	readonly datasets: Datasets;
	readonly budgets: Budgets;
	readonly federation: Federation;
	readonly auditProofs: AuditProofs;
	readonly keys: Keys;
	readonly jobs: AllJobs;
	readonly models: Models;
	readonly forecastThread: ForecastThread;
	readonly status: () => Promise<NodeStatus>;
	readonly stop: (reason: string) => void;
}

export function servicesOf(parts: StartedParts): Services {
	const { store, datasets, budgets, federation, jobs, models, tokens } = parts;
	const { auditProofs, keys, openings, privacy, controls, trainers, tuning } = parts;
	const resources = new Resources({ ...parts, threads: parts.config.training.threads });
	const forecasts = new Forecasts({ store, datasets, jobs, thread: parts.forecastThread });
	const registers = new Registers({ store, datasets, jobs, policy: parts.config.policy });
	declareState(parts.registry, {
		...parts,
		resources: () => resources.read(),
		peers: () => peersOf(federation),
	});
	return {
		node: {
			status: parts.status,
			// After the answer has gone out: the RPC is the first to stop.
			stop: async ({ caller }) => {
				setTimeout(() => parts.stop(`asked to with token ${caller.tokenName}`), 50);
				return { drainSeconds: parts.config.jobs.drainSeconds };
			},
			doctor: () => examined(parts),
			resources: () => resources.read(),
		},
		federation,
		auditLog: store.audit,
		mlflow: parts.mlflow,
		auditProofs,
		keys,
		openings,
		data: datasets,
		jobs,
		models,
		evaluations: new Evaluations({
			audit: store.audit,
			models: models.evaluated,
			datasets,
			jobs,
			members: () => federation.chain?.head.members ?? [],
		}),
		forecasts,
		inbox: new Inbox({ self: parts.self.peer, jobs, federation, openings, datasets, registers, forecasts }),
		queries: new Queries({ store, pool: () => parts.pool, datasets, budgets, policy: parts.config.policy }),
		train: new TrainAccounts(parts),
		budgets: new NamedBudgets(
			{ budgets, store, key: parts.self, jobs },
			{
				organizations: () => federation.organizations(),
				tokens: () => tokens.list().map(({ name }) => name),
			},
		),
		privacy,
		controls,
		registers,
		alerts: parts.alerts,
		reports: new Reports(store),
		trainers,
		tuning,
		peers: { list: async () => peersOf(federation) },
	};
}

async function examined(parts: StartedParts) {
	const { directory, config, federation, budgets, store, datasets, auditProofs, keys } = parts;
	const { ledger } = budgets;
	return examineNode({
		directory,
		config,
		federation,
		budgetTime: budgets.time,
		journalRecords: store.journal.lastSequence,
		accounts: ledger.accounts().map(({ id, frozen, limits }) => ({
			id,
			frozen,
			epsilonLimit: limits.epsilon,
			epsilonLeft: ledger.remaining(id).epsilon,
		})),
		datasets: (await datasets.list()).map(({ name, path }) => ({ name, path })),
		witnessing: await auditProofs.doctorChecks(),
		key: keys.status,
	});
}

function peersOf({ chain, network }: Federation): PeerView[] {
	const sinceMs = Date.now() - performance.now();
	return (network?.peers() ?? []).map((state) => {
		const member = chain?.head.members.find(({ peer }) => peer === state.peer);
		return {
			peer: state.peer,
			...(member === undefined ? {} : { organization: member.organization }),
			member: member !== undefined,
			connected: state.connected,
			...(state.rttMs === undefined ? {} : { rttMs: state.rttMs }),
			...(state.lastSeenMs === undefined
				? {}
				: { lastSeenAt: new Date(sinceMs + state.lastSeenMs).toISOString() }),
			addresses: [...state.addresses],
			bytesIn: state.bytesIn,
			bytesOut: state.bytesOut,
			...(state.software === undefined ? {} : { software: state.software }),
			...(state.upgrade === undefined ? {} : { upgrade: state.upgrade }),
		};
	});
}
