/** Shells for the operators of nodes that are quick to unlock. The first node is the shell's own. */
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { onTestFinished } from "vitest";
import { killNodesIn } from "../../backgroundNodes.ts";
import { Fleet } from "../fleet.ts";
import { Shell } from "./shell.ts";

export const START = "althing start --detach";
export const STOP = "althing stop";
export const STATUS = "althing status";
/** Selects the second node for the rest of a line. */
export const HARBOR = 'export ALTHING_DATA_DIR="$SECOND";';

/** Returns nodes that are not started, and that approve no member automatically. */
export async function prepareNodes(...organizations: string[]): Promise<Fleet> {
	const fleet = await Fleet.empty();
	for (const organization of organizations)
		await fleet.add({ organization, policy: { autoApproveMembers: false } });
	return fleet;
}

export async function endNodes(fleet: Fleet): Promise<void> {
	// A remedy may have started a node in the background.
	killNodesIn(fleet.base);
	await fleet.end();
}

/** Opens a shell in which `$PORT` is the first node's peer-to-peer port, and `$SECOND` is the second node's directory. */
export function openShell(fleet: Fleet): Shell {
	return new Shell({
		ALTHING_DATA_DIR: fleet.node(0).directory,
		ALTHING_PASSPHRASE: fleet.passphrase,
		PORT: String(fleet.node(0).port),
		SECOND: fleet.nodes[1]?.directory ?? "",
	});
}

/** Opens a shell with stopped nodes of its own, which end with the test. */
export async function openWithOwnNodes(...organizations: string[]): Promise<Shell> {
	const fleet = await prepareNodes(...organizations);
	onTestFinished(() => endNodes(fleet));
	return openShell(fleet);
}

function locateConfig(shell: Shell): string {
	return `${shell.variables.ALTHING_DATA_DIR}/node.yaml`;
}

/** Sets a key in the node.yaml of the shell's node. */
export function configure(shell: Shell, key: string, value: unknown): void {
	shell.setKey(locateConfig(shell), key, value);
}

/** Listens on a free loopback port until the test ends, and sets `$TAKEN` to it. */
export async function occupyPort(shell: Shell): Promise<number> {
	const server = createServer().listen(0, "127.0.0.1");
	onTestFinished(() => void server.close());
	await once(server, "listening");
	const { port } = server.address() as AddressInfo;
	shell.variables.TAKEN = String(port);
	return port;
}
