/** Alerts on a real store, with an RPC whose answers the test sets, and clocks that it moves. */
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onTestFinished, vi } from "vitest";
import type { LocalRpc } from "#node/api/localRpc.ts";
import { alertsConfig } from "#node/config/alerts.ts";
import { Alerts } from "#node/integrations/alerts/alerts.ts";
import { Connector } from "#node/outbound/connector.ts";
import type { MethodName } from "#node/rpc/methods/index.ts";
import { openStore } from "#node/store/index.ts";
import type { NewEntry } from "#src/audit/entry.ts";
import { SECRET } from "./receivers.ts";

export type Answers = Partial<Record<MethodName, object>>;

export const MINUTE_MS = 60_000;
export const CALM = {
	"node.status": { peer: "self", organization: "Klinikum Süd" },
	"budget.tree": { accounts: [] },
	"job.list": { jobs: [] },
	"job.show": { name: "Jane Doe" },
	"peer.list": { peers: [] },
	"inbox.list": { requests: [] },
	"federation.show": { members: [{ peer: "self", self: true }], mayBeDown: 0 },
	"audit.witnesses": { logs: [], required: 0 },
	"keys.show": { renewal: null, repairs: [], conflict: null },
	"node.resources": { disk: { state: "ok" }, clock: { state: "ok" } },
	"compliance.status": { laws: [], integrity: { verified: true } },
	"data.list": { datasets: [] },
	"request.list": { requests: [] },
	"audit.checks": { checks: [] },
	"node.expiries": { expiries: [] },
	"schedule.list": { schedules: [] },
} satisfies Answers;

export function started(configuration: Record<string, unknown>, afterCrash = false): NewEntry {
	const node = { software: "", peer: "self", organization: "", configurationHash: "00".repeat(32) };
	return { type: "node.started", facts: { ...node, configuration, afterCrash } };
}

export function spent(epsilonSpent: number, changes = {}): Answers {
	const account = {
		account: "jane-doe",
		kind: "dataset",
		period: {},
		epsilonSpent,
		epsilonRemaining: 10 - epsilonSpent,
	};
	return { "budget.tree": { accounts: [{ ...account, ...changes }] } };
}

export async function openSite(routes: object[] = [], earlier: NewEntry[] = [], connector = new Connector()) {
	vi.useFakeTimers({ toFake: ["Date", "performance"], now: new Date("2030-03-01T01:00:00Z") });
	const directory = await mkdtemp(join(tmpdir(), "althing-alerts-"));
	await writeFile(join(directory, "secret"), `${SECRET}\n`, { mode: 0o600 });
	const store = await openStore({ directory: join(directory, "store"), key: new Uint8Array(32) });
	for (const entry of [...earlier, started({ alerts: {} })]) await store.audit.append(entry);
	let [answers, changes, stopping] = [CALM as Answers, 0, new AbortController()];
	const call = vi.fn(async (name: MethodName) => answers[name]);
	const open = (configured: object[]) =>
		Alerts.open(alertsConfig.parse({ routes: configured }).routes, {
			directory,
			connector,
			store,
			signal: stopping.signal,
			rpcAs: () => ({ call }) as unknown as LocalRpc,
			activity: () => changes + store.audit.size,
			publish: () => changes++,
			log: { info: () => {}, warn: () => {} },
		});
	const stop = async () => {
		stopping.abort();
		await site.alerts.settled();
	};
	const site = {
		directory,
		store,
		call,
		alerts: await open(routes),
		set(changed: Answers) {
			answers = { ...CALM, ...changed };
			changes += 1;
		},
		async pass(ms = 0) {
			vi.advanceTimersByTime(ms);
			site.alerts.tick();
			await site.alerts.settled();
		},
		firing: async () => (await site.alerts.list(false)).alerts.map(({ rule }) => rule),
		routes: async () => (await site.alerts.list(false)).routes,
		async restart(configured = routes) {
			await stop();
			stopping = new AbortController();
			site.alerts = await open(configured);
		},
	};
	onTestFinished(async () => {
		await stop();
		vi.useRealTimers();
		await store.close();
		await rm(directory, { recursive: true });
	});
	return site;
}
