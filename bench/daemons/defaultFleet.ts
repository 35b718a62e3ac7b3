/** A federation of daemons at default settings that trains the example jobs in configs/jobs. */
import { readFileSync } from "node:fs";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { parse, stringify } from "yaml";
import { AlthingError } from "../../crypto/error.ts";
import { addDataset } from "../../node/cli/data/addDataset.ts";
import { freePort } from "../../node/network/freePort.ts";
import type { Daemon } from "../../testnet/daemon.ts";
import { recordFiles, sliceDataset } from "../../testnet/dataSlices.ts";
import { until, within } from "../../testnet/deadline.ts";
import { EventFeed, endOf, roundReport } from "../../testnet/eventFeed.ts";
import { foundFederation, linkedUp } from "../../testnet/founding.ts";
import { createReporter } from "../../testnet/reporter.ts";

const PROMISE = { mechanism: "distributed_gaussian", epsilon: 8, delta: 1e-6 } as const;
const JOB_TIMEOUT_MS = 30 * 60_000;

export interface DefaultFleet {
	readonly daemons: readonly Daemon[];
	readonly signal: AbortSignal;
}

export const pidsOf = (daemons: readonly Daemon[]) => daemons.map(({ pid }) => pid!);

/**
 * Starts the daemons and creates their federation. Only addresses, approvals and budgets are configured.
 * @returns each daemon's port for /metrics
 */
export async function federate({ daemons, signal }: DefaultFleet): Promise<number[]> {
	const ports: number[] = [];
	for (const { organization } of daemons) {
		ports.push(await freePort());
		const configuration = {
			organization: { name: organization.name },
			network: { listen: [`/ip4/127.0.0.1/tcp/${await freePort()}`] },
			policy: {
				autoApproveJobs: true,
				exactDisclosures: "allow",
				autoApproveMembers: true,
				maximumDelta: 1e-5,
			},
			budgets: { epsilon: 20, delta: 1e-5 },
			health: { port: ports.at(-1) },
		};
		await writeFile(organization.configFile, stringify(configuration), { mode: 0o600 });
	}
	// Node.js writes its compile cache at exit.
	await daemons[0]!.start(signal);
	await daemons[0]!.stop();
	await Promise.all(daemons.map((daemon) => daemon.start(signal)));
	const silent = createReporter(true, { write: () => true });
	await foundFederation(daemons, { traits: { promise: PROMISE } }, silent, signal);
	await linkedUp(daemons, signal);
	return ports;
}

/** Gives each daemon its slice of a bundled dataset. */
export async function addExampleData({ daemons }: DefaultFleet, dataset: string): Promise<void> {
	const files = recordFiles(await sliceDataset(dataset, daemons.length));
	await Promise.all(
		daemons.map(async ({ organization, client }, index) => {
			const path = join(organization.home, files[index]!.name);
			await files[index]!.write(path);
			await addDataset(client, { name: dataset, path, description: dataset });
		}),
	);
}

/**
 * Runs a dataset's example job to completion.
 * @param onRound called when the first daemon reports a round, numbered from 1
 * @throws AlthingError `bench.failed` unless every node takes part in every round and ends with the same model
 */
export async function trainExample(
	{ daemons, signal }: DefaultFleet,
	dataset: string,
	rounds: number,
	onRound: (round: number) => void,
): Promise<void> {
	const spec = parse(await readFile(new URL(`../../configs/jobs/${dataset}.yaml`, import.meta.url), "utf8"));
	spec.training.rounds = rounds;
	const first = daemons[0]!;
	const ended = Promise.withResolvers<void>();
	const fail = (why: string) =>
		ended.reject(new AlthingError("bench.failed", `Job ${dataset} failed: ${why}`));
	const { id: job } = await first.client.call("job.submit", { spec });
	const following = new AbortController();
	new EventFeed([first], AbortSignal.any([signal, following.signal])).listen((_, event) => {
		const failure = endOf(event);
		if (failure !== undefined) return fail(failure);
		const report = roundReport(event, job);
		if (report === undefined) return;
		if (report.survivors.length < daemons.length) return fail(`a node missed round ${report.round}`);
		onRound(report.round);
		if (report.round === rounds) ended.resolve();
	});
	const deadline = { what: `job ${dataset} to complete`, timeoutMs: JOB_TIMEOUT_MS, signal };
	await within(ended.promise, deadline).finally(() => following.abort());

	const hashes = new Set<string>();
	for (const { client } of daemons) {
		await until(
			async () => (await client.call("job.show", { job })).state === "completed" || undefined,
			deadline,
		);
		hashes.add((await client.call("model.show", { job })).hash);
	}
	if (hashes.size !== 1) throw new AlthingError("bench.failed", `The models of job ${dataset} differ.`);
}

/** Returns a process's largest resident set so far, in 10^6 bytes. */
export function peakMBOf(pid: number): number {
	return (Number(/^VmHWM:\s+(\d+) kB/m.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1]) * 1024) / 1e6;
}
