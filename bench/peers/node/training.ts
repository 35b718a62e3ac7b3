/** Trains one job on built daemons at default settings, at the emulated sites or on loopback. */
import assert from "node:assert/strict";
import { homedir } from "node:os";
import type { JsonObject } from "#node/api/common.ts";
import { builtProgram } from "#scripts/builtPackage.ts";
import { Daemon } from "#testnet/daemon.ts";
import { recordFiles, sliceDataset } from "#testnet/dataSlices.ts";
import { until } from "#testnet/deadline.ts";
import { EventFeed, endOf, roundReport } from "#testnet/eventFeed.ts";
import { foundFederation, linkedUp } from "#testnet/founding.ts";
import { foundOrganizations } from "#testnet/organizations.ts";
import { createReporter } from "#testnet/reporter.ts";
import { checkTestnet } from "../federatedJobs.ts";
import { atSite } from "../links.ts";
import { Costs } from "./costs.ts";
import { readSetting, say } from "./measurement.ts";
import { startAtSite } from "./siteDaemons.ts";

export interface TrainingSetting {
	readonly data: string;
	readonly spec: JsonObject;
	readonly rounds: number;
	readonly sites: number;
	readonly isDistant: boolean;
	/** A large job need not learn. What it costs the nodes is measured between the reports of two rounds. */
	readonly large?: { readonly fromRound: number; readonly toRound: number };
	/** Keys of every node's `policy`. */
	readonly policy?: JsonObject;
	readonly countsMessages?: boolean;
}

const PROMISE = { mechanism: "distributed_gaussian", epsilon: 8, delta: 1e-6 } as const;
const COMPLETION_TIMEOUT_MS = 120_000;

const { data, spec, rounds, sites, isDistant, large, policy, countsMessages } =
	readSetting<TrainingSetting>();
// The sandbox ends the daemons, so an error only has to end this process.
const { signal } = new AbortController();
const slices = await sliceDataset(data, sites);
const daemons = (await foundOrganizations(homedir(), recordFiles(slices))).map(
	(organization, site) =>
		new Daemon(organization, assert.ifError, {
			program: builtProgram("althing.mjs"),
			savesMemory: false,
			launcher: isDistant ? atSite(homedir(), site) : [],
		}),
);

await Promise.all(daemons.map(start));
const silent = createReporter(true, { write: () => true });
const promise = (spec.privacy as JsonObject).mechanism === "none" ? undefined : PROMISE;
await foundFederation(daemons, { traits: { promise } }, silent, signal);
await linkedUp(daemons, signal);
const costs = large && new Costs(daemons);
const job = await train();
await checkModels();
say("result", { ...costs?.figures(), ...(countsMessages && { messages: (await messagesSent()) / rounds }) });

async function start(daemon: Daemon, site: number): Promise<void> {
	const { dataFile: path } = daemon.organization;
	await startAtSite(daemon, site, { isDistant, policy }, signal);
	await daemon.client.call("data.add", { name: data, path, description: data });
}

/** Reports every round. @returns the job's id, after its last round */
async function train(): Promise<string> {
	const { id } = await daemons[0]!.client.call("job.submit", { spec });
	const ended = Promise.withResolvers<string>();
	const following = new AbortController();
	new EventFeed(daemons.slice(0, 1), following.signal).listen((_, event) => {
		const failure = endOf(event);
		if (failure !== undefined) return ended.reject(new Error(failure));
		const report = roundReport(event, id);
		if (report === undefined) return;
		const { round, survivors } = report;
		say("round", { round, survivors: survivors.length });
		if (round === large?.fromRound || round === large?.toRound) costs?.note(round);
		if (round === rounds) ended.resolve(id);
	});
	return ended.promise.finally(() => following.abort());
}

async function checkModels(): Promise<void> {
	const deadline = { what: "the job to complete", timeoutMs: COMPLETION_TIMEOUT_MS, signal };
	const hashes = new Set<string>();
	for (const { client } of daemons) {
		const isComplete = async () => (await client.call("job.show", { job })).state === "completed";
		await until(async () => (await isComplete()) || undefined, deadline);
		hashes.add((await client.call("model.show", { job })).hash);
	}
	assert.equal(hashes.size, 1, "The models differ.");
	if (large === undefined) await checkTestnet(homedir(), job, slices.test);
}

/** Adds up the job's messages in all audit logs. A node logs them in batches, and the last when it stops. */
async function messagesSent(): Promise<number> {
	await Promise.all(daemons.map((daemon) => daemon.stop()));
	await Promise.all(daemons.map((daemon) => daemon.start(signal)));
	const query = { job, types: ["messages.sent"], limit: 1000 };
	let total = 0;
	for (const { client } of daemons) {
		const { entries } = await client.call("audit.entries", query);
		assert.ok(entries.length < query.limit, "The job has too many log entries to count its messages.");
		for (const { facts } of entries) total += Number(facts.messages);
	}
	return total;
}
