/** Starts the admin RPC, with the parts that depend on it: schedules, compliance controls and integrations. */

import { join, resolve } from "node:path";
import { hasCode } from "../../crypto/error.ts";
import { SOCKET_NAME } from "../api/paths.ts";
import { LedgerAudits } from "../budget/audits/ledgerAudits.ts";
import { type Controls, startControls } from "../compliance/controls/controls.ts";
import type { NodeConfig } from "../config/schema.ts";
import { Disk } from "../disk/disk.ts";
import { type Integrations, startIntegrations } from "../integrations/integrations.ts";
import type { StartPart } from "../lifecycle/lifecycle.ts";
import { FileTrainings } from "../models/cost/fileTrainings.ts";
import { localRpc, type ServedRpc } from "../rpc/localRpc.ts";
import { createRpcServer } from "../rpc/server.ts";
import { openTokenStore, type TokenStore } from "../rpc/tokens.ts";
import { Schedules } from "../schedules/schedules.ts";
import { JointTrainings } from "../training/jointTrainings.ts";
import { VERSION } from "../version.ts";
import type { NodeContext } from "./context.ts";
import { threadMemoryMiB } from "./data.ts";
import { type RunningParts, servicesOf } from "./services.ts";

export function socketPathOf(directory: string, { rpc }: NodeConfig): string {
	return rpc.socket === undefined ? join(directory, SOCKET_NAME) : resolve(directory, rpc.socket);
}

export async function startAdminRpc(node: NodeContext, parts: RunningParts, start: StartPart): Promise<void> {
	const { directory, config, log, clock, events } = node;
	const { audit } = parts.store;
	const audits = new LedgerAudits({
		store: parts.store,
		budgets: parts.data.budgets,
		self: node.self.peer,
		watch: parts.auditProofs.watch,
		runningJobs: () => parts.jobs.running,
	});
	const jointTrainings = await start("joint trainings", () => startJointTrainings(node, parts));
	const { server, rpc } = await start("rpc services", async () => {
		const tokens = await openTokenStore({ directory, clock, audit, space: node.space });
		const schedules = startSchedules(node, parts, tokens);
		const disk = startDisk(node, parts, schedules);
		// No request arrives before the server listens, and by then `controls` and `integrations` exist.
		const services = servicesOf(node, parts, {
			tokens,
			schedules,
			audits,
			disk,
			jointTrainings,
			controls: () => controls.office(),
			alerts: () => integrations.alerts(),
			mlflow: () => integrations.mlflow(),
		});
		const rpc: ServedRpc = { services, tokens, events };
		const server = createRpcServer({
			...rpc,
			calls: parts.entries.calls,
			socketPath: socketPathOf(directory, config),
			http: config.rpc.http,
			dashboard: config.dashboard,
			outbound: { directory, connector: node.connector },
			audit,
			version: VERSION,
			log,
			clock,
		});
		return { server, rpc, stop: () => disk.stop().finally(() => schedules.stop()) };
	});
	const controls: Controls = await start("controls", () =>
		startNodeControls(node, parts, rpc.tokens, audits),
	);
	const integrations: Integrations = await start("integrations", () =>
		startIntegrations(
			config,
			{ as: (role, signal) => localRpc(rpc, role, signal), events },
			{
				directory,
				connector: node.connector,
				store: parts.store,
				log: log.child({ component: "integrations" }),
			},
		),
	);
	await start("rpc", async () => {
		await server.start();
		return server;
	});
}

function startSchedules(
	{ log }: NodeContext,
	{ store, data, jobs }: RunningParts,
	tokens: TokenStore,
): Schedules {
	return new Schedules({
		store,
		jobs,
		time: () => data.budgets.time,
		submitterNamed(tokenName) {
			const token = tokens.list().find(({ id, name }) => name === tokenName && tokens.isLive(id));
			if (token?.role !== "admin" && token?.role !== "data_scientist") return undefined;
			return { tokenId: token.id, tokenName, role: token.role };
		},
		log: log.child({ component: "schedules" }),
	});
}

function startJointTrainings(
	node: NodeContext,
	{ store, data, jobs, membership }: RunningParts,
): JointTrainings {
	return new JointTrainings({
		self: node.self.peer,
		runs: data.jointRuns,
		datasets: data.datasets,
		ledger: data.budgets.ledger,
		limits: new FileTrainings(store),
		jobs,
		rules: () => membership.federation.chain?.head.rules,
		events: node.events,
		maximumMemoryMiB: threadMemoryMiB(node),
		log: node.log.child({ component: "jobs" }),
		report: node.report,
	});
}

function startDisk(node: NodeContext, { store, data, jobs }: RunningParts, schedules: Schedules): Disk {
	const disk = new Disk({
		directory: node.directory,
		store,
		jobs,
		models: data.models.stored,
		curves: data.curves,
		listJobs: () =>
			jobs.list().catch((error) => (hasCode(error, "federation.not_member") ? [] : Promise.reject(error))),
		schedules: () => schedules.list(),
	});
	disk.finishInterrupted().catch(node.report);
	return disk;
}

function startNodeControls(
	node: NodeContext,
	parts: RunningParts,
	tokens: TokenStore,
	audits: LedgerAudits,
): Controls {
	const { store, data, membership, jobs, auditProofs } = parts;
	return startControls({
		directory: node.directory,
		store,
		tokens,
		datasets: data.datasets,
		audits,
		watch: auditProofs.watch,
		// Members count a candidate's request for their time as a fault.
		network: () => membership.federation.chain && membership.federation.network,
		runningJobs: () => jobs.running,
		publish: (event) => node.events.publish(event),
	});
}
