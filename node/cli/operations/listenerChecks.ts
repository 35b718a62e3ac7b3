/** The checks of `althing doctor` on the HTTP ports of a stopped node. */
import { once } from "node:events";
import { createServer } from "node:net";
import type { DoctorReport } from "../../api/operations/node.ts";
import type { NodeConfig } from "../../config/schema.ts";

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
