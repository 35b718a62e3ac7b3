/** Shells for the operators of nodes that are quick to unlock. The first node is the shell's own. */
import { onTestFinished } from "vitest";
import { Fleet } from "../fleet.ts";
import type { Step } from "./remedy.ts";
import { endBackgroundNodes, Shell } from "./shell.ts";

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
	await Promise.all(fleet.nodes.map((node) => node.kill()));
	await endBackgroundNodes(fleet.base);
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

/** Makes the shell's node listen on its own port, at this address. */
export function listenOn(host: string, key = "network.listen"): Step {
	return (shell) => configure(shell, key, [`/ip4/${host}/tcp/${shell.variables.PORT}`]);
}
