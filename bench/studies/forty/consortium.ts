/** The daemons of the benchmark, set up as the manual describes, and their privacy officers. */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { stringify } from "yaml";
import { INITIAL_TECHNIQUES } from "#node/config/techniques.ts";
import { PRESETS } from "#node/federation/rules/presets.ts";
import { freePort } from "#node/network/freePort.ts";
import type { Daemon } from "#testnet/daemon.ts";
import { foundFederation, linkedUp } from "#testnet/founding.ts";
import { createReporter } from "#testnet/reporter.ts";
import { withDaemonsOf } from "../../daemons/builtDaemons.ts";
import { NO_RECORDS } from "../../daemons/federated.ts";
import { althing } from "../trial/hospitals.ts";
import { HOSPITALS, type SplitTable, splitTables } from "./tables.ts";

/** The R scripts begin each job's purpose with this text. */
const PURPOSE = "Forty analyses";
const APPROVED_ANALYSES = 1000;
const DAY_MS = 86_400_000;
const INBOX_INTERVAL_MS = 1000;

export interface Consortium {
	/** The coordinating centre, which has no records. */
	readonly submitter: Daemon;
	/** The findings of the local trials, by the purpose of each study that was held. */
	readonly holds: ReadonlyMap<string, string>;
}

/** Starts the daemons on the tables in `folder`, passes them to `use`, and removes them. */
export async function withConsortium<Result>(
	folder: string,
	use: (consortium: Consortium, stopping: AbortSignal) => Promise<Result>,
): Promise<Result> {
	const tables = await splitTables(folder);
	return withDaemonsOf("forty", new Array(HOSPITALS + 1).fill(NO_RECORDS), async (daemons, signal) => {
		const [hospitals, submitter] = [daemons.slice(0, HOSPITALS), daemons[HOSPITALS]!];
		await Promise.all(daemons.map((daemon) => start(daemon, signal)));
		const charter = { name: "forty", rules: PRESETS["clinical-studies"].rules };
		const silent = createReporter(true, { write: () => true });
		await foundFederation(daemons, { traits: { promise: undefined }, charter }, silent, signal);
		await linkedUp(daemons, signal);
		await Promise.all(hospitals.map((daemon, at) => register(daemon, tables, at, submitter, signal)));

		const holds = new Map<string, string>();
		const reviewing = rejectFlagged(hospitals, holds, signal);
		// The review ends with an error when the daemons stop.
		reviewing.catch(() => undefined);
		return Promise.race([use({ submitter, holds }, signal), reviewing]);
	});
}

async function start(daemon: Daemon, signal: AbortSignal): Promise<void> {
	const { name, configFile } = daemon.organization;
	const configuration = {
		organization: { name },
		network: { listen: [`/ip4/127.0.0.1/tcp/${await freePort()}`] },
		policy: { techniques: INITIAL_TECHNIQUES, autoApproveMembers: true },
		health: { port: 0 },
	};
	await writeFile(configFile, stringify(configuration), { mode: 0o600 });
	await daemon.start(signal);
}

/** Registers and publishes a hospital's tables, and grants the submitter a standing approval for each. */
async function register(
	daemon: Daemon,
	tables: readonly SplitTable[],
	hospital: number,
	submitter: Daemon,
	signal: AbortSignal,
): Promise<void> {
	for (const { name, schema, files } of tables) {
		const path = join(daemon.organization.home, `${name}.csv`);
		await writeFile(path, files[hospital]!);
		await daemon.client.call("data.add", { name, path, description: schema });
		await daemon.client.call("data.publish", { name });
		const terms = {
			purpose: PURPOSE,
			member: submitter.name,
			dataset: name,
			technique: "study",
			"exact-analyses": APPROVED_ANALYSES,
			until: new Date(Date.now() + DAY_MS).toISOString().slice(0, 10),
		};
		const flags = Object.entries(terms).map(([flag, value]) => `--${flag}=${value}`);
		await althing(daemon, ["approval", "grant", "--all-columns", ...flags], signal);
	}
}

/** Rejects each flagged study, because a node holds all later ones once three are undecided. It approves only `revealTimes`. */
async function rejectFlagged(
	hospitals: readonly Daemon[],
	holds: Map<string, string>,
	signal: AbortSignal,
): Promise<never> {
	for (;;) {
		await sleep(INBOX_INTERVAL_MS, undefined, { signal });
		const waiting = (await Promise.all(hospitals.map(readInbox))).flat();
		if (waiting.some(({ trial }) => trial?.state === "running")) continue;

		const flagged = waiting.filter(({ trial }) => trial?.state === "flagged");
		const isWanted = (id: string) =>
			flagged.every(
				(one) => one.id !== id || one.trial!.findings.every((text) => text.includes("revealTimes")),
			);
		for (const { spec, trial } of flagged.filter(({ id }) => !isWanted(id)))
			holds.set(String(spec?.description), trial!.findings.join(" "));
		// The first rejection can end the job at the other nodes.
		await Promise.allSettled(
			flagged.map(({ client, id }) => client.call(isWanted(id) ? "job.approve" : "job.reject", { job: id })),
		);
	}
}

async function readInbox({ client }: Daemon) {
	const { requests } = await client.call("inbox.list", {});
	// A standing approval can accept a request between the two calls.
	const shown = await Promise.allSettled(
		requests.map(({ id }) => client.call("inbox.show", { request: id })),
	);
	return shown.flatMap((one) => (one.status === "fulfilled" ? [{ ...one.value, client }] : []));
}
