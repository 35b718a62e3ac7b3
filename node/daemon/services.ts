/** Assembles the services of the admin RPC from the daemon's running parts. The compiler checks them against the method registry. */

import { newestDelivery } from "../../src/privacy/budget/deliveries.ts";
import { Evaluations } from "../analysis/evaluation/evaluations.ts";
import { FederatedValidations } from "../analysis/evaluation/federatedValidations.ts";
import { Forecasts } from "../analysis/evaluation/forecasts.ts";
import { hadOverlap } from "../analysis/evaluation/validationOverlap.ts";
import { Queries } from "../analysis/queries/queries.ts";
import { TrainAccounts } from "../analysis/trainAccounts.ts";
import { Uploads } from "../analysis/uploads/uploads.ts";
import type { PeerView } from "../api/operations/node.ts";
import type { Services } from "../api/services.ts";
import { Approvals } from "../approvals/approvalService.ts";
import type { LedgerAudits } from "../budget/audits/ledgerAudits.ts";
import { Registers } from "../compliance/registers/registers.ts";
import { Reports } from "../compliance/reporting/reports.ts";
import { Curves } from "../curves/curves.ts";
import { AllowedFolders } from "../data/allowedFolders.ts";
import { clusterChecks, withoutCause } from "../data/cluster/checks.ts";
import type { Federation } from "../federation/federation.ts";
import { rosterOf } from "../federation/roster.ts";
import { Inbox } from "../inbox/inbox.ts";
import type { AllJobs } from "../jobs/allJobs.ts";
import type { JobReports } from "../jobs/reporting/jobReports.ts";
import { ModelsWithFits } from "../models/fits/modelsWithFits.ts";
import { StudyFits } from "../models/fits/studyFits.ts";
import { listAdvisories } from "../monitoring/advisories.ts";
import { asUnchecked, expiryChecks, routeChecks } from "../monitoring/alertChecks.ts";
import { examineNode } from "../monitoring/doctor.ts";
import { isolationChecks } from "../monitoring/isolationChecks.ts";
import { checkRemoteTrainers } from "../monitoring/remoteTrainerChecks.ts";
import { Resources } from "../monitoring/resources.ts";
import { declareState } from "../monitoring/scrape.ts";
import { CERTIFICATE_CHECK, certificateChecks, proxyChecks } from "../outbound/checks.ts";
import { BackupChecks } from "../recovery/backupChecks.ts";
import { lapsedApprovalChecks, recoveryChecks } from "../recovery/checks.ts";
import { ConfirmedBudgets } from "../recovery/confirmedBudgets.ts";
import { callOnBehalf } from "../rpc/callOnBehalf.ts";
import type { RpcServices } from "../rpc/methods/index.ts";
import type { TokenStore } from "../rpc/tokens.ts";
import type { JointTrainings } from "../training/jointTrainings.ts";
import type { Trainings } from "../training/trainings.ts";
import type { NodeContext } from "./context.ts";
import type { LocalParts } from "./data.ts";
import { Expiries } from "./expiries.ts";
import type { Membership } from "./federation.ts";
import { secretFilesOf } from "./secretFiles.ts";
import { findNeededDiskBytes, statusOf } from "./status.ts";

export interface RunningParts extends LocalParts {
	readonly membership: Membership;
	readonly jobs: AllJobs;
}

export function servicesOf(
	node: NodeContext,
	parts: RunningParts,
	{
		tokens,
		schedules,
		audits,
		...onDemand
	}: { tokens: TokenStore; audits: LedgerAudits; jointTrainings: JointTrainings } & Pick<
		RpcServices,
		"alerts" | "controls" | "disk" | "mlflow" | "schedules"
	>,
): RpcServices {
	const { directory, config, self } = node;
	let jobReports: Promise<JobReports> | undefined;
	let trainings: Promise<Trainings> | undefined;
	const { store, pool, auditProofs, trainers, jobs } = parts;
	const { datasets, budgets, models, privacy, tuning, forecastThread, approvals, curves } = parts.data;
	const { federation, federationCommands, keys, keyUses: openings, recovery } = parts.membership;
	const status = async () => statusOf(node, federation, jobs);
	const resources = new Resources({
		directory,
		isDiskFull: () => findNeededDiskBytes(node, jobs) !== undefined,
		pool,
		budgets,
		federation,
		threads: config.training.threads,
	});
	const forecasts = new Forecasts({ store, datasets, jobs, thread: forecastThread });
	const { serviceCopies } = parts.data;
	const registers = new Registers({
		store,
		datasets,
		jobs,
		trainers,
		curves,
		serviceCopies,
		policy: config.policy,
	});
	const approvalService = new Approvals({
		self: self.peer,
		approvals,
		policy: config.policy,
		datasets,
		federation,
		jobs,
	});
	const expiries = new Expiries(node, { ...parts, tokens, approvals: approvalService });
	const backups = new BackupChecks({ directory, storeKey: node.secrets.storeKey, journal: store.journal });
	declareState(node.registry, {
		store,
		budgets,
		auditProofs,
		status,
		resources: () => resources.read(),
		peers: () => peersOf(federation),
	});
	const findMembership = (jobId: string) => {
		const former = parts.data.formerJobs.findMembership(jobId);
		return {
			organization: former?.self ?? self.peer,
			federation: former?.federation ?? federation.chain?.head.federation ?? "unknown",
		};
	};
	const allModels = new ModelsWithFits(models, new StudyFits({ findMembership, jobs }));
	const federatedValidations = new FederatedValidations({
		models: models.evaluated,
		findFit: (name) => allModels.findFit(name),
		shared: models.starting,
		files: onDemand.jointTrainings,
		audit: store.audit,
		datasets,
		offers: parts.membership.offers,
		jobs,
	});
	const accounts = new TrainAccounts({ self, config, store, pool, datasets, budgets });
	const services: RpcServices = {
		node: {
			status,
			// Delayed so that the response is sent before the RPC server stops.
			stop: async ({ caller }) => {
				setTimeout(() => node.stop(`requested with token ${caller.tokenName}`), 50);
				return { drainSeconds: config.jobs.drainSeconds };
			},
			doctor: ({ caller }) =>
				examined(node, parts, { schedules, expiries, backups, ...onDemand }, caller.role === "admin"),
			resources: () => resources.read(),
			expiries: () => expiries.list(),
		},
		backups,
		federation: federationCommands,
		auditLog: store.audit,
		auditProofs,
		keys,
		openings,
		data: datasets,
		files: new AllowedFolders({
			folders: config.data.folders,
			excluded: [directory, ...secretFilesOf(node)],
		}),
		passes: datasets.streams.folders,
		offers: parts.membership.offers,
		jobs,
		curves: new Curves(jobs, curves),
		schedules,
		models: allModels,
		federatedValidations,
		evaluations: new Evaluations({
			audit: store.audit,
			models: models.evaluated,
			findFit: (name) => allModels.findFit(name),
			budgets,
			datasets,
			jobs,
			members: () => federation.chain?.head.members ?? [],
		}),
		uploads: new Uploads({
			audit: store.audit,
			evaluated: models.evaluated,
			models: allModels,
			datasets,
			jobs,
		}),
		forecasts,
		approvals: approvalService,
		inbox: new Inbox({
			self: self.peer,
			approvals,
			files: parts.data.fileApprovals,
			jointTrainings: onDemand.jointTrainings,
			federatedValidations,
			jobs,
			federation,
			federationCommands,
			openings,
			datasets,
			registers,
			forecasts,
			trainers,
		}),
		queries: new Queries({ store, pool: () => pool, datasets, budgets, policy: config.policy }),
		train: accounts,
		trainings: () => {
			trainings ??= import("../training/trainings.ts").then(({ Trainings }) => {
				const created = new Trainings({
					store,
					accounts,
					joint: onDemand.jointTrainings,
					offers: parts.membership.offers,
					fileTrainings: models.costs.fileTrainings,
					call: (...call) => callOnBehalf({ services, tokens, calls: parts.entries.calls }, ...call),
				});
				node.later.trainings = created;
				return created;
			});
			return trainings;
		},
		recovery,
		budgets: new ConfirmedBudgets(
			{ budgets, store, key: self, recovery, jobs, audits },
			{
				organizations: () => new Map([...parts.data.formerJobs.names, ...federation.organizations()]),
				roster: () => (federation.chain === undefined ? [] : rosterOf(federation.chain.head)),
				tokens: () => tokens.list().map(({ name }) => name),
			},
		),
		privacy,
		...onDemand,
		advisories: async () => ({ list: () => listAdvisories(store.audit, jobs) }),
		jobReports: () => {
			jobReports ??= import("../jobs/reporting/jobReports.ts").then(
				({ JobReports }) =>
					new JobReports(
						(job, hasOwnNames) => models.figures(job, hasOwnNames),
						(model, hasEffects) => allModels.describe(model, hasEffects),
						(job, context) => hadOverlap(job, context, { datasets, jobs }),
					),
			);
			return jobReports;
		},
		registers,
		reports: new Reports(store),
		trainers,
		tuning,
		peers: {
			list: async () => peersOf(federation),
			test: async ({ ticket }) => {
				const { testPeers } = await import("../monitoring/reach/service.ts");
				const { config, secrets, connector, clock } = node;
				const tested = { organization: config.organization.name, identitySeed: secrets.identitySeed };
				return testPeers({ ...tested, federation, connector, nowMs: clock.nowMs }, ticket);
			},
		},
	};
	return services;
}

async function examined(
	node: NodeContext,
	parts: RunningParts,
	{
		schedules,
		alerts,
		expiries,
		backups,
	}: Pick<Services, "schedules" | "alerts"> & { expiries: Expiries; backups: BackupChecks },
	isForOperator: boolean,
) {
	const { directory, config, connector, certificate } = node;
	const { auditProofs } = parts;
	const { budgets, datasets, cluster } = parts.data;
	const { federation, keys } = parts.membership;
	const { ledger } = budgets;
	const folders = (await datasets.list()).flatMap(({ name }) => {
		const set = datasets.source(name);
		return set.location.kind === "folder" ? [set] : [];
	});
	// Each may take most of the call's time limit.
	const [ofCluster, isolation] = await Promise.all([
		cluster && clusterChecks(cluster, folders),
		config.bundles &&
			isolationChecks({ config: config.bundles, directory, secretFiles: secretFilesOf(node) }, isForOperator),
	]);
	return examineNode({
		directory,
		neededDiskBytes: findNeededDiskBytes(node, parts.jobs),
		config,
		federation,
		budgetTime: budgets.time,
		schedules: await schedules.list(),
		store: backups.describeStore(isForOperator),
		accounts: ledger.accounts().map(({ id, frozen, limits, deliveries }) => ({
			id,
			frozen,
			epsilonLimit: limits.epsilon,
			epsilonLeft: ledger.totals.remaining(id, newestDelivery({ deliveries })).epsilon,
		})),
		datasets,
		isForOperator,
		witnessing: await auditProofs.doctorChecks(),
		cluster: isForOperator ? ofCluster : ofCluster?.map(withoutCause),
		isolation,
		key: keys.status,
		warnings: [
			...recoveryChecks(await parts.membership.recovery.show()),
			...lapsedApprovalChecks(parts.data.approvals, ledger),
			...(await expiries
				.list()
				// That certificate has a check of its own.
				.then((all) => expiryChecks(all).filter(({ name }) => name !== CERTIFICATE_CHECK))
				.catch(asUnchecked("expiries", node.log))),
			...(await alerts()
				.then((loaded) => routeChecks(loaded.routes()))
				.catch(asUnchecked("alerts", node.log))),
		],
		connections: [
			...proxyChecks(connector),
			...(await certificateChecks(certificate)),
			...checkRemoteTrainers(parts.trainers.remote),
		],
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
			...(state.via !== undefined && { via: state.via }),
			...(state.rttMs === undefined ? {} : { rttMs: state.rttMs }),
			...(state.lastSeenMs === undefined
				? {}
				: { lastSeenAt: new Date(sinceMs + state.lastSeenMs).toISOString() }),
			addresses: [...state.addresses],
			bytesIn: state.bytesIn,
			bytesOut: state.bytesOut,
			...(state.software === undefined ? {} : { software: state.software }),
			...(state.build === undefined ? {} : { build: state.build }),
			...(state.protocolVersion === undefined ? {} : { protocolVersion: state.protocolVersion }),
			...(state.fastRounds !== undefined && {
				capabilities: state.fastRounds ? ["fast-rounds"] : [],
				lacks: [],
				lackedHere: [],
			}),
			...(state.upgrade === undefined ? {} : { upgrade: state.upgrade }),
			...(state.failure && { failure: state.failure }),
		};
	});
}
