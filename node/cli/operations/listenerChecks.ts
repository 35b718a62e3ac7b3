/** The checks of `althing doctor` on the ports of a node. */
import { once } from "node:events";
import { existsSync } from "node:fs";
import { createServer } from "node:net";
import type { DoctorReport } from "../../api/operations/node.ts";
import { parseConfig } from "../../config/loadConfig.ts";
import type { NodeConfig } from "../../config/schema.ts";
import { loadOwnersConfig } from "../../lifecycle/ownersConfig.ts";
import { locateService } from "../common/service.ts";
import { isBesideService } from "./usualPorts.ts";

type Check = DoctorReport["checks"][number];

interface Listener {
	readonly host: string;
	readonly port: number;
}

export async function checkHttpPorts({ health, rpc }: NodeConfig): Promise<Check[]> {
	const checks = [await checkPort("health port", "health", health)];
	if (rpc.http !== undefined) checks.push(await checkPort("admin port", "rpc.http", rpc.http));
	return checks;
}

/**
 * Warns if a user's node has a default port beside the system service, as one that is older than the package does. The
 * port is free while either node is stopped, and only root may read the service's own configuration.
 */
export async function checkServicePorts(dataDirectory: string): Promise<Check[]> {
	if (!isBesideService(dataDirectory) || !existsSync(locateService().passphrase)) return [];
	// Another check reports an invalid configuration.
	const config = await loadOwnersConfig(dataDirectory).catch(() => undefined);
	if (config === undefined) return [];

	const own = listPorts(config);
	const usual = listPorts(parseConfig("organization: { name: Service }", "the defaults"));
	return own
		.filter(({ port }) => usual.some((one) => one.port === port))
		.map(({ key, port }) => ({
			name: "service's ports",
			state: "warning",
			detail: `This node is configured with port ${port}, which the system service uses by default. Only one of them can listen on it.`,
			remedy: `Change ${key} in this node's node.yaml, and restart the node. You can ignore this warning if the system service is configured with another port.`,
		}));
}

function listPorts({ network, health }: NodeConfig): { key: string; port: number }[] {
	const ports = new Set(network.listen.map((address) => Number(/\/tcp\/(\d+)/.exec(address)?.[1])));
	return [
		...[...ports].map((port) => ({ key: "network.listen", port })),
		{ key: "health.port", port: health.port },
	];
}

/** @param section the section of node.yaml that has the keys `host` and `port` */
async function checkPort(name: string, section: string, { host, port }: Listener): Promise<Check> {
	const server = createServer();
	try {
		await once(server.listen({ host, port }), "listening");
	} catch (error) {
		const { code } = error as NodeJS.ErrnoException;
		if (code === "EADDRINUSE")
			return {
				name,
				state: "failed",
				detail: `Port ${port} on ${host} is in use, so the node cannot start.`,
				remedy: `Stop the program or the other node that uses it, or set ${section}.port in node.yaml to another port.`,
			};
		return {
			name,
			// A service may have the right to use a low port, which this shell lacks.
			state: code === "EACCES" ? "warning" : "failed",
			detail: `Cannot listen on port ${port} of ${host} (${code}).`,
			remedy: `Check ${section}.host and ${section}.port in node.yaml.`,
		};
	}
	await once(server.close(), "close");
	return { name, state: "ok", detail: port === 0 ? "chosen at each start" : `free: ${port} on ${host}` };
}
