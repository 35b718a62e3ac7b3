/** The model of a running job with a compact state, on a whole node in this process. */
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { WEAK_PASSPHRASE_COST_FOR_TESTS } from "../../../crypto/primitives/passphraseEncryption.ts";
import { startDaemon } from "../../../node/daemon/daemon.ts";
import { createKeystore } from "../../../node/keystore/keystore.ts";
import { createRpcClient } from "../../../node/rpc/client.ts";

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

it("serves the newest round's model while the job runs", { tags: "slow", timeout: 120_000 }, async () => {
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
	expect((await node.call("job.show", { job })).model).toBe(job);

	const roundOf = (text = "") => Number(/(?:-r|after )(\d+)/.exec(text)?.[1]);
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
