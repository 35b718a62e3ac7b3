/**
 * Real signals and LevelDB's own files. Each test continues from the one before it. test/simulated/crashes.test.ts has the
 * other crashes.
 */
import { readdir, rm, truncate, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { killNodesIn } from "../backgroundNodes.ts";
import { runCli, startCli } from "../node/cli/cli.ts";
import { digitsJob, Fleet, type FleetNode } from "./fleet.ts";

const ROUNDS = 10;

let fleet: Fleet;
let node: FleetNode;

const backup = () => join(fleet.base, "backup");

/** Every sum needs all three members, so a job waits for one that is down. */
beforeAll(async () => {
	fleet = await Fleet.start(3);
	node = fleet.node(1);
	await fleet.found();
	await fleet.addDigits();
	expect(await runCli(["--data-dir", node.directory, "backup", backup()])).toMatchObject({ code: 0 });
});

afterAll(async () => {
	if (fleet !== undefined) killNodesIn(fleet.base);
	await fleet?.end();
});

/** Everything in the store that the journal or other members can make good again. */
async function damageStore(node: FleetNode): Promise<void> {
	const store = join(node.directory, "store");
	const entries = await readdir(join(store, "blobs"), { recursive: true, withFileTypes: true });
	const blobs = entries.filter((entry) => entry.isFile()).map((entry) => join(entry.parentPath, entry.name));
	expect(blobs.length).toBeGreaterThan(1);
	for (const [index, path] of blobs.entries())
		await (index % 2 === 0 ? truncate(path, 100) : writeFile(path, new Uint8Array(5000)));
	await rm(join(store, "index"), { recursive: true });
	await truncate(join(store, "version.json"), 0);
	await writeFile(join(store, "journal.summary"), new Uint8Array(10));
}

it("finishes a training over SIGTERM, a damaged store and SIGKILL", async () => {
	const spec = digitsJob({ rounds: ROUNDS, epsilon: 2, phaseTimeoutMs: 5000 });
	const { id: job } = await fleet.node(0).call("job.submit", { spec });
	await node.untilEvent("job.round", ({ data }) => Number(data.round) >= 2);
	expect((await node.stop()).code).toBe(0);
	await damageStore(node);
	await node.start();

	await node.untilEvent("job.round");
	await node.kill();
	await node.start();

	await Promise.all(fleet.nodes.map((member) => member.untilCompleted(job)));
	expect(new Set(await Promise.all(fleet.nodes.map((member) => member.modelHash(job)))).size).toBe(1);
	expect(await node.call("budget.audit", {})).toMatchObject({ differences: [] });
});

it("is back from a lost disk after one command and one approval from each member", async () => {
	await node.kill();
	await rm(node.directory, { recursive: true });
	const restore = ["restore", backup(), "--passphrase-file", node.passphraseFile, "--start"];
	const restoring = startCli(["--data-dir", node.directory, ...restore]);
	await restoring.noted("althing federation approve");

	let requestId = "";
	for (const member of [fleet.node(0), fleet.node(2)]) {
		const { pending } = await member.untilFederation("the request", (view) => view.pending.length > 0);
		requestId = pending[0]!.requestId;
		await member.call("federation.approve", { requestId });
	}

	const { code, stdout, stderr } = await restoring.ended;
	expect(code, stderr).toBe(0);
	expect(stderr).toContain(`althing federation approve ${requestId}`);
	expect(stdout).toMatch(/digits .* epsilon 2 .*althing budget unfreeze organization/s);
});
