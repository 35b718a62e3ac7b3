/** What shows before anybody approves the job of an app, under the minimum of the preset clinical-studies. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { approveFromInbox } from "../asPeopleDo.ts";
import { Fleet, type FleetNode } from "../fleet.ts";
import { DIGITS, useFlower } from "../flower/flowerProcesses.ts";

const TEST_MS = 600_000;
const POLLING = { timeout: TEST_MS, interval: 200 };
const PAIR = join(import.meta.dirname, "pair");
const { python, canRun } = useFlower(process.env.ALTHING_FLOWER_PACKAGES);

function jobFor(name: string) {
	const model = { kind: "trainer", name };
	return {
		name,
		technique: "federated_learning",
		data: { set: name },
		model,
		privacy: { mechanism: "none" },
	};
}

async function untilAttached(node: FleetNode, name: string): Promise<void> {
	await vi.waitUntil(async () => (await node.call("trainer.show", { name })).attached, POLLING);
}

async function startApp(node: FleetNode, name: string, clientArguments = ""): Promise<void> {
	await node.call("trainer.add", { name, folder: PAIR });
	const app = python(
		node.directory,
		"-m",
		"althing_node.flower",
		name,
		PAIR,
		`--client-args=${clientArguments}`,
	);
	// Some are meant to fail, and the others are killed at the end.
	app.catch(() => undefined);
	await untilAttached(node, name);
}

async function register(node: FleetNode, name: string, options: object = {}): Promise<void> {
	await node.call("data.remove", { name }).catch(() => undefined);
	await node.call("data.add", { name, path: `trainer://${name}`, ...options });
}

describe.skipIf(!canRun)("an app that weights by batches", { timeout: TEST_MS }, () => {
	let fleet: Fleet;
	let first: FleetNode;
	const check = (name: string) => first.call("job.check", { file: JSON.stringify(jobFor(name)) });

	beforeAll(async () => {
		fleet = await Fleet.start(3);
		first = fleet.node(0);
		await fleet.found({
			privacyFloor: { requireDifferentialPrivacy: false, techniques: ["none"] },
			dataRequirements: { minimumRecords: 10 },
		});
		await Promise.all(fleet.nodes.map((node) => startApp(node, "net")));
	}, TEST_MS);
	afterAll(() => fleet?.end());

	it("is refused without a stated count, and does not show the count before approval", async () => {
		await register(first, "net");
		expect((await check("net")).problems).toMatchObject([
			{ code: "policy.few_records", message: expect.stringContaining("--records COUNT") },
		]);
		await register(first, "net", { records: 9 });
		expect((await check("net")).problems).toEqual([]);
		await register(first, "net", { records: 10 });
		expect(await first.call("data.show", { name: "net" })).toMatchObject({ statedRecords: 10 });
		expect((await check("net")).problems).toEqual([]);
	});

	it("is also refused without a stated count if its schema has a label", async () => {
		await register(first, "net", { description: DIGITS });
		// Without its schema, the dataset would no longer match those of the other members.
		expect((await check("net")).problems).toMatchObject([
			{ code: "policy.few_records", message: expect.stringContaining("--schema") },
		]);
	});

	it("trains a trial round that leaves no state, and then a job without a label", async () => {
		expect(await first.call("trainer.trial", { name: "net" })).toMatchObject({ weight: 8, restarts: true });
		await untilAttached(first, "net");

		for (const node of fleet.nodes) await register(node, "net", { records: 1000 });
		const { id: job } = await first.call("job.submit", { spec: jobFor("net") });
		await approveFromInbox(fleet.nodes.slice(1), job);
		await expect.poll(async () => (await first.call("job.show", { job })).state, POLLING).toBe("completed");

		expect(await readFile(join(first.directory, "fits.txt"), "utf8")).toBe("2");
		expect((await first.call("model.show", { job })).namedMetrics).toMatchObject([
			{ name: "loss", value: 2 },
		]);
		const { files } = await first.call("model.export", { job, format: "safetensors" });
		const card = await first.client.download(files.find(({ name }) => name.endsWith(".md"))!.path);
		expect(Buffer.from(card).toString()).toContain("none in the schema");
	});

	it.for([
		["raises", "--fails", "trainer.failed"],
		["diverges", "--step nan", "learning.not_finite"],
		["overflows", "--step 1e9", "learning.not_finite"],
	] as const)("fails its trial round if it %s", async ([name, clientArguments, code]) => {
		await startApp(first, name, clientArguments);
		await expect(first.call("trainer.trial", { name })).rejects.toMatchObject({ code });
	});

	it("is refused by a member with other shapes, which the others do not learn", async () => {
		// A third member without the dataset could end the job before the second one has answered.
		await Promise.all(fleet.nodes.map((node, at) => startApp(node, "wide", at === 1 ? "--size 77" : "")));
		for (const node of fleet.nodes) await register(node, "wide", { records: 1000 });
		const { id: job } = await first.call("job.submit", { spec: jobFor("wide") });
		const shown = async () => JSON.stringify((await first.call("job.show", { job })).participants);
		await expect.poll(shown, POLLING).toContain("tensors or shapes of this node's trainer differ");
		expect(await shown()).not.toContain("[77]");
	});
});
