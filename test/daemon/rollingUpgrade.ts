/**
 * Upgrades a federation of four, one node at a time, while a job runs. versions.test.ts and scripts/rolling-upgrade.ts
 * share it.
 */
import assert from "node:assert/strict";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { addDataset } from "../../node/cli/data/addDataset.ts";
import { digitsJob, type Fleet, type FleetNode } from "./fleet.ts";

export const ORGANIZATIONS = ["North", "South", "East", "West"];

export const STUDY = {
	name: "study",
	technique: "study",
	data: { set: "simulated-trial" },
	privacy: { mechanism: "none" },
	analyses: [{ kind: "table_one", by: "arm", columns: ["outcome"] }],
};

/** The rules of a charter that allows {@link STUDY}. */
export const EXACT_RESULTS = {
	privacyFloor: { requireDifferentialPrivacy: false, techniques: ["none", "distributed_gaussian"] },
};

interface Steps {
	/**
	 * The job's length. It needs all four nodes, so it waits while one is down. Each upgrade takes about three rounds,
	 * plus those that pass during `upgraded`.
	 */
	readonly rounds: number;
	/** The number of nodes, from the first on, that were upgraded before the job. Defaults to 0. */
	readonly upgradedBefore?: number;
	/** Further rules of the charter. */
	readonly rules?: object;
	/** Replaces the build of a stopped node. */
	install(node: FleetNode): Promise<void>;
	/** Called once the job has continued with this many upgraded nodes, from `upgradedBefore` to 4. */
	upgraded(count: number, job: string): Promise<void>;
	/** Called before the nodes are stopped. */
	completed?(job: string): Promise<void>;
}

/** Gives each node an interleaved slice of a bundled dataset. */
export async function addSlices({ nodes }: Fleet, name: string): Promise<void> {
	const file = await readFile(join(import.meta.dirname, `../../data/${name}.csv.gz`));
	const [header, ...lines] = String(gunzipSync(file)).trim().split("\n");
	await Promise.all(
		nodes.map(async (node, index) => {
			const path = join(node.directory, `${name}.csv`);
			await writeFile(path, [header, ...lines.filter((_, row) => row % nodes.length === index)].join("\n"));
			await addDataset(node.client, { name, path, description: name });
		}),
	);
}

/** Throws if the node has logged or published a fault of a peer since it started. */
export async function stopBlameless(node: FleetNode): Promise<void> {
	const blame = node.events.filter(({ type }) => type.endsWith(".fault") || type === "audit.disputed");
	const { stderr } = await node.stop();
	const complaints = stderr.split("\n").filter((line) => /peer violated|malformed|dropped a job/.test(line));
	// Candidates cause this minor fault while the federation is founded, whatever their build.
	assert.deepEqual([...blame, ...complaints.filter((line) => !line.includes("network.not_a_member"))], []);
}

/**
 * Waits until the node has certified this round, counted from 0. Each round has its own deadline, so a slow job passes
 * and a stalled one fails.
 */
async function untilRound(node: FleetNode, job: string, last: number): Promise<void> {
	await node.untilEvent("job.stage", (event) => event.job === job);
	for (let round = 0; round <= last; round++)
		await node.untilEvent("job.round", (event) => event.job === job && Number(event.data.round) >= round);
}

/** Returns the hash of the final model, after checking that all nodes have it and that none blamed another. */
export async function rollingUpgrade(
	fleet: Fleet,
	{ rounds, upgradedBefore = 0, rules, install, upgraded, completed }: Steps,
): Promise<string> {
	await fleet.found({ ...rules, ...EXACT_RESULTS });
	await Promise.all([fleet.addDigits(), addSlices(fleet, STUDY.data.set)]);
	const { id: job } = await fleet
		.node(0)
		.call("job.submit", { spec: digitsJob({ rounds, phaseTimeoutMs: 5000 }) });
	await untilRound(fleet.node(0), job, 0);
	await upgraded(upgradedBefore, job);
	for (const [index, node] of [...fleet.nodes.entries()].slice(upgradedBefore)) {
		await stopBlameless(node);
		await install(node);
		await node.configure({ policy: { techniques: ["federated_learning", "study"] } });
		await node.start();
		await fleet.connected();
		const resumed = await node.call("job.status", { job });
		// The first round that it certifies may have been summed before it stopped.
		const afterUpgrade = resumed.round + 1;
		assert.ok(afterUpgrade < rounds, "the job ended before the last upgrade; give it more rounds");
		await untilRound(node, job, afterUpgrade);
		await upgraded(index + 1, job);
	}
	await untilRound(fleet.node(0), job, rounds - 1);
	await Promise.all(fleet.nodes.map((node) => node.untilCompleted(job)));
	const hashes = await Promise.all(fleet.nodes.map((node) => node.modelHash(job)));
	assert.equal(new Set(hashes).size, 1);
	await completed?.(job);
	await Promise.all(fleet.nodes.map(stopBlameless));
	return hashes[0]!;
}
