/** Starts the daemons of the sandboxed scripts. */
import { writeFile } from "node:fs/promises";
import { stringify } from "yaml";
import type { JsonObject } from "#node/api/common.ts";
import type { Daemon } from "#testnet/daemon.ts";
import { addressOf } from "../links.ts";

const FIRST_PORT = 4001;

/** Only the address, approvals, budgets and the given policy are configured. */
export async function startAtSite(
	daemon: Daemon,
	site: number,
	{ isDistant, policy }: { readonly isDistant: boolean; readonly policy?: JsonObject | undefined },
	signal: AbortSignal,
): Promise<void> {
	const { name, configFile } = daemon.organization;
	const configuration = {
		organization: { name },
		network: { listen: [`/ip4/${isDistant ? addressOf(site) : "127.0.0.1"}/tcp/${FIRST_PORT + site}`] },
		policy: { autoApproveJobs: true, exactDisclosures: "allow", autoApproveMembers: true, ...policy },
		budgets: { epsilon: 20, delta: 1e-5 },
		health: { port: 0 },
	};
	await writeFile(configFile, stringify(configuration), { mode: 0o600 });
	await daemon.start(signal);
}
