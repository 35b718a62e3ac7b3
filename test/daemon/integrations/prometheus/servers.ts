/** Prometheus and Alertmanager on loopback. They run the shipped configuration, with other ports and shorter times. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFile, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { freePort } from "#node/network/freePort.ts";

export const SHIPPED = join(import.meta.dirname, "../../../../configs/monitoring");

interface Alert {
	readonly status: "firing" | "resolved";
	readonly labels: Record<string, string>;
	readonly annotations: Record<string, string>;
}

export type Servers = Awaited<ReturnType<typeof startServers>>;

/** @param target host and port of a node's metrics */
export async function startServers(directory: string, target: string) {
	const delivered: (Alert & { readonly receiver: string })[] = [];
	const webhook = createServer(async (request, response) => {
		const { receiver, alerts } = (await json(request)) as { receiver: string; alerts: Alert[] };
		delivered.push(...alerts.map((alert) => ({ ...alert, receiver })));
		response.end();
	}).listen(0, "127.0.0.1");
	await once(webhook, "listening");
	const prometheus = `127.0.0.1:${await freePort()}`;
	const alertmanager = `127.0.0.1:${await freePort()}`;
	const scraping = await adapted(directory, "prometheus.yaml", {
		"127.0.0.1:7421": target,
		"127.0.0.1:9093": alertmanager,
		"rules.yaml": join(SHIPPED, "rules.yaml"),
		"scrape_interval: 15s": "scrape_interval: 1s",
		"evaluation_interval: 15s": "evaluation_interval: 500ms",
	});
	const routing = await adapted(directory, "alertmanager.yaml", {
		"127.0.0.1:5001": `127.0.0.1:${(webhook.address() as AddressInfo).port}`,
		"group_wait: 30s": "group_wait: 0s",
		"group_interval: 5m": "group_interval: 200ms",
	});
	const stops = [
		serve("prometheus", {
			"config.file": scraping,
			"web.listen-address": prometheus,
			"storage.tsdb.path": join(directory, "series"),
			"rules.alert.resend-delay": "2s",
		}),
		serve("prometheus-alertmanager", {
			"config.file": routing,
			"web.listen-address": alertmanager,
			"storage.path": join(directory, "alerts"),
			"cluster.listen-address": "",
		}),
	];
	return {
		delivered,
		url: `http://${prometheus}`,
		/** The series of an instant query. */
		async query(query: string) {
			const response = await fetch(`http://${prometheus}/api/v1/query?${new URLSearchParams({ query })}`);
			if (!response.ok) throw new Error(`${query}: ${await response.text()}`);
			return ((await response.json()) as { data: { result: { value: [number, string] }[] } }).data.result;
		},
		async stop() {
			await Promise.all(stops.map((stop) => stop()));
			webhook.close();
		},
	};
}

async function adapted(directory: string, name: string, changes: Record<string, string>): Promise<string> {
	let text = await readFile(join(SHIPPED, name), "utf8");
	for (const [shipped, here] of Object.entries(changes)) {
		if (!text.includes(shipped)) throw new Error(`${name} has no "${shipped}"`);
		text = text.replaceAll(shipped, here);
	}
	await writeFile(join(directory, name), text);
	return join(directory, name);
}

/** @returns ends the program */
function serve(program: string, flags: Record<string, string>): () => Promise<unknown> {
	const args = Object.entries({ ...flags, "log.level": "error" }).map(
		([flag, value]) => `--${flag}=${value}`,
	);
	const child = spawn(program, args, {
		stdio: ["ignore", "ignore", "inherit"],
		env: { PATH: process.env.PATH },
	});
	const closed = once(child, "close");
	return () => {
		child.kill("SIGKILL");
		return closed;
	};
}
