/** The model of a running job with a compact state, on a whole node in this process. */
import { hash } from "node:crypto";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { WEAK_PASSPHRASE_COST_FOR_TESTS } from "#crypto/primitives/passphraseEncryption.ts";
import { startDaemon } from "#node/daemon/daemon.ts";
import { createKeystore } from "#node/keystore/keystore.ts";
import { createRpcClient } from "#node/rpc/client.ts";

const passphrase = "a passphrase for tests";
const description = {
	name: "visits",
	label: { kind: "class", column: "ill", classes: ["no", "yes"] },
	features: { scale: "symmetric", columns: { age: { kind: "number", bounds: [0, 100] } } },
};

async function startNode() {
	const directory = await mkdtemp(join(tmpdir(), "althing-running-"));
	await createKeystore({ directory, passphrase, cost: WEAK_PASSPHRASE_COST_FOR_TESTS });
	const configuration = { organization: { name: "North" }, policy: { autoApproveMembers: true } };
	await writeFile(join(directory, "node.yaml"), JSON.stringify(configuration), { mode: 0o600 });
	const { stopped } = await startDaemon({ dataDirectory: directory, passphrase, forCommand: true });
	const token = (await readFile(join(directory, "admin.token"), "utf8")).trim();
	const client = createRpcClient({ endpoint: { socketPath: join(directory, "rpc.sock") }, token });
	onTestFinished(async () => {
		await client.call("node.stop", {});
		await stopped;
		await rm(directory, { recursive: true });
	});

	const path = join(directory, "visits.csv");
	const rows = Array.from({ length: 500 }, (_, i) => `${i / 5},${i < 250 ? "no" : "yes"}`);
	await writeFile(path, ["age,ill", ...rows].join("\n"));
	await client.call("data.add", { name: "visits", path, description });
	return client;
}

async function startJob() {
	const node = await startNode();
	const { id: job } = await node.call("job.submit", {
		spec: {
			name: "ill",
			technique: "differential_privacy",
			data: { set: "visits", description },
			model: { kind: "additive" },
			training: { rounds: 5000, finalEvaluationShare: 1 },
			privacy: { epsilon: 1, delta: 1e-6 },
		},
	});
	const countRounds = async () => (await node.call("job.show", { job })).history.length;
	await vi.waitUntil(async () => (await countRounds()) > 0, { timeout: 60_000, interval: 5 });
	return { node, job, countRounds };
}

const roundOf = (text = "") => Number(/(?:-r|after )(\d+)/.exec(text)?.[1]);

it("serves the newest round's model while the job runs", { tags: "slow", timeout: 120_000 }, async () => {
	const { node, job, countRounds } = await startJob();
	expect((await node.call("job.show", { job })).model).toBe(job);

	const uses = [
		async () => (await node.call("model.show", { job: job.slice(0, 8) })).round,
		async () => (await node.call("model.list", {})).models[0]!.round,
		async () => roundOf((await node.call("model.predict", { job, rows: [{ age: 30 }] })).unfinishedWarning),
		async () => roundOf((await node.call("model.export", { job, format: "onnx" })).model),
	];
	let served = 0;
	for (const use of uses) {
		await vi.waitUntil(async () => (await countRounds()) > served + 1, { timeout: 30_000, interval: 5 });
		const rounds = await countRounds();
		served = await use();
		expect(served).toBeGreaterThanOrEqual(rounds);
	}

	await node.call("job.abort", { job });
	expect((await node.call("model.show", { job })).round).toBe(await countRounds());
});

it("describes one round in an export while the job advances", {
	tags: "slow",
	timeout: 120_000,
}, async () => {
	const { node, job, countRounds } = await startJob();
	const exported = await node.call("model.export", { job, format: "onnx" });
	const round = roundOf(exported.model);
	expect(roundOf(exported.unfinishedWarning)).toBe(round);
	const rows = [{ age: 30 }];
	const predicted = await node.call("model.predict", { job: exported.model, rows });

	// Other clients replace the job's record, its previous state and the cached files.
	for (let others = 0; others < 3; others++) {
		const rounds = await countRounds();
		await vi.waitUntil(async () => (await countRounds()) > rounds + 1, { timeout: 30_000, interval: 5 });
		await node.call("model.export", { job, format: "safetensors" });
	}

	const download = (name: string) => node.download(exported.files.find((file) => file.name === name)!.path);
	for (const { name, sha256 } of exported.files) expect(hash("sha256", await download(name))).toBe(sha256);
	expect(Buffer.from(await download("model-card.md")).toString()).toContain(`| Rounds | ${round} of 5000 |`);
	expect(await node.call("model.predict", { job: exported.model, rows })).toEqual(predicted);
	const { cost } = await node.call("model.show", { job: exported.model });
	const { history } = await node.call("job.show", { job });
	expect(cost.parts[0]!.epsilon).toBe(history[round - 1]!.epsilonSpent);
	await node.call("job.abort", { job });
});

it("shows the cost of a running job's last listed round", { tags: "slow", timeout: 120_000 }, async () => {
	const { node, job, countRounds } = await startJob();
	for (let look = 0; look < 4; look++) {
		const rounds = await countRounds();
		await vi.waitUntil(async () => (await countRounds()) > rounds, { timeout: 30_000, interval: 5 });
		const { history, modelCost } = await node.call("job.show", { job });
		expect(modelCost!.epsilon).toBe(history.at(-1)!.epsilonSpent);
	}
	await node.call("job.abort", { job });
});
