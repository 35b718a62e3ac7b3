/** Daemons without datasets, as an operator would first start them. */
import { writeFile } from "node:fs/promises";
import { stringify } from "yaml";
import { INITIAL_TECHNIQUES } from "../../node/config/techniques.ts";
import { PRESETS } from "../../node/federation/rules/presets.ts";
import { freePort } from "../../node/network/freePort.ts";
import type { Daemon } from "../../testnet/daemon.ts";
import { foundFederation, linkedUp } from "../../testnet/founding.ts";
import { createReporter } from "../../testnet/reporter.ts";
import { withDaemonsOf } from "./builtDaemons.ts";

interface Fleet {
	readonly nodes: number;
	/** What the federation's charter promises for each job. */
	readonly epsilon: number;
	/** Whether the charter also allows jobs without noise. */
	readonly allowsExact?: boolean;
	/** The `althing.mjs` of another build. */
	readonly program?: string;
}

export const NO_RECORDS = { name: "none", rows: 0, summary: "", write: async () => undefined };

/** Like {@link withDaemonsOf}, but starts the daemons, and federates them if they are several. */
export function withFederation<Result>(
	name: string,
	{ nodes, program, ...charter }: Fleet,
	use: (daemons: readonly Daemon[], stopping: AbortSignal) => Promise<Result>,
): Promise<Result> {
	const useStarted: typeof use = async (daemons, stopping) => {
		await start(daemons, charter.allowsExact, stopping);
		if (nodes > 1) await federate(daemons, charter, stopping);
		return use(daemons, stopping);
	};
	return withDaemonsOf(name, new Array(nodes).fill(NO_RECORDS), useStarted, program);
}

/** Only addresses and approvals are configured, and for jobs without noise the techniques that `althing init` lists. */
async function start(
	daemons: readonly Daemon[],
	allowsExact: boolean | undefined,
	signal: AbortSignal,
): Promise<void> {
	for (const { organization } of daemons) {
		const configuration = {
			organization: { name: organization.name },
			network: { listen: [`/ip4/127.0.0.1/tcp/${await freePort()}`] },
			policy: {
				autoApproveJobs: true,
				exactDisclosures: "allow",
				autoApproveMembers: true,
				...(allowsExact && { techniques: INITIAL_TECHNIQUES }),
			},
			health: { port: 0 },
		};
		await writeFile(organization.configFile, stringify(configuration), { mode: 0o600 });
	}
	await Promise.all(daemons.map((daemon) => daemon.start(signal)));
}

async function federate(
	daemons: readonly Daemon[],
	{ epsilon, allowsExact }: Pick<Fleet, "epsilon" | "allowsExact">,
	signal: AbortSignal,
): Promise<void> {
	const promise = { mechanism: "distributed_gaussian", epsilon, delta: 1e-6 } as const;
	const silent = createReporter(true, { write: () => true });
	const charter = { name: "demo", rules: PRESETS["clinical-studies"].rules };
	await foundFederation(daemons, { traits: { promise }, ...(allowsExact && { charter }) }, silent, signal);
	await linkedUp(daemons, signal);
}
