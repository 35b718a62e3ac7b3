/** What a node keeps of a PyTorch trainer from one start to the next: its adapter, and its records' identity. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { copyFile, mkdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { findPython } from "../../python.ts";
import { Fleet } from "../fleet.ts";
import { ENV, HELPERS, hasPackages, PACKAGES, runAlthing, runPython } from "./programs.ts";

const TEST_MS = 300_000;

let fleet: Fleet;

function buildJob(name: string) {
	return {
		name,
		technique: "differential_privacy",
		data: { set: name },
		model: { kind: "trainer", name },
		training: { rounds: 3, expectedBatch: 50, optimizer: "adam", serverLearningRate: 0.1 },
		privacy: { epsilon: 4, delta: 1e-6, samplingRate: 0.25 },
	};
}

function findOutputs(text: string, name: string): number[] | undefined {
	const found = new RegExp(`${name} (\\[.*\\])`).exec(text);
	return found === null ? undefined : JSON.parse(found[1]!);
}

describe.skipIf(!hasPackages("peft", "torch"))("a PyTorch trainer on one node", { timeout: TEST_MS }, () => {
	beforeAll(async () => {
		const bundles = {
			records: { adapter: HELPERS },
			python: findPython().program,
			readOnly: PACKAGES,
			environment: { PYTHONPATH: ENV.PYTHONPATH, OMP_NUM_THREADS: 1 },
		};
		fleet = await Fleet.start(1, () => ({ budgets: { epsilon: 8, delta: 1e-5 }, bundles }));
		await fleet.found();
	}, TEST_MS);
	afterAll(() => fleet?.end());

	it("exports sent code's adapter after a restart, with the outputs of the trained model", async () => {
		const node = fleet.node(0);
		const script = join(HELPERS, "sent_adapter.py");
		const job = {
			spec: buildJob("adapter"),
			code: [{ path: "train.py", text: await readFile(script, "utf8") }],
		};
		const { facts } = await node.call("job.submit", job).catch((error) => error);
		await node.call("trainer.approve", { request: facts.request });
		await node.call("data.add", { name: "adapter", path: "trainer://adapter" });
		const { id } = await node.call("job.submit", job);
		const { spec } = await node.untilCompleted(id, TEST_MS);
		expect(spec).toMatchObject({ model: { adapter: { config: { peft_type: "LORA", lora_alpha: 5 } } } });
		expect(JSON.stringify(spec)).not.toContain("ward-7");

		const readTrained = async () =>
			findOutputs((await node.call("trainer.log", { name: "adapter" })).text, "trained");
		await expect.poll(readTrained, { timeout: TEST_MS }).toBeDefined();
		const trained = (await readTrained())!;
		await node.stop();
		await node.start();

		const output = join(fleet.base, "export");
		await runAlthing(node.directory, "model", "export", id, "--output", output);
		const printed = await runPython([script, output]);
		expect(findOutputs(printed, "loaded")).toEqual(trained.map((value) => expect.closeTo(value, 6)));
		expect(findOutputs(printed, "base")![0]).not.toBeCloseTo(trained[0]!, 4);
	});

	it("recognizes augmented records that an earlier release has registered", async () => {
		const node = fleet.node(0);
		const folder = join(fleet.base, "jittered");
		await mkdir(folder);
		await copyFile(join(HELPERS, "upgraded_trainer.py"), join(folder, "train.py"));
		await node.call("trainer.add", { name: "jittered", folder });
		const isAttached = async () => (await node.call("trainer.show", { name: "jittered" })).attached;
		const attach = async (...args: string[]) => {
			const env = { ...ENV, ALTHING_DATA_DIR: node.directory };
			const child = spawn("python3", [join(folder, "train.py"), ...args], { env, stdio: "inherit" });
			onTestFinished(() => void child.kill("SIGKILL"));
			await expect.poll(isAttached, { timeout: TEST_MS }).toBe(true);
			return child;
		};

		const earlier = await attach("earlier");
		await node.call("data.add", { name: "jittered", path: "trainer://jittered" });
		earlier.kill("SIGKILL");
		await once(earlier, "exit");
		await expect.poll(isAttached, { timeout: TEST_MS }).toBe(false);

		await attach();
		const { id } = await node.call("job.submit", { spec: buildJob("jittered") });
		expect((await node.untilCompleted(id)).history).toHaveLength(3);
	});
});
