/** A PyTorch script's `epoch=` loop on three nodes, compared with Flower's weighted mean. */
import { type ChildProcess, execFile } from "node:child_process";
import { writeFile } from "node:fs/promises";
import { delimiter, join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { canRunIsolated, ISOLATED } from "#testnet/ray/isolation.ts";
import { approveFromInbox } from "../asPeopleDo.ts";
import { digitsSlice, Fleet } from "../fleet.ts";

const TEST_MS = 600_000;
const NAME = "network";
const CODE = join(import.meta.dirname, "tests", NAME);
const { PATH, ALTHING_PYTHON_PACKAGES, ALTHING_FLOWER_PACKAGES } = process.env;
const SDK = join(import.meta.dirname, "../../../sdk/python/src");
const ENV = {
	PATH,
	PYTHONPATH: [SDK, ALTHING_FLOWER_PACKAGES, ALTHING_PYTHON_PACKAGES].filter(Boolean).join(delimiter),
	PYTHONDONTWRITEBYTECODE: "1",
	OMP_NUM_THREADS: "1",
	FLWR_TELEMETRY_ENABLED: "0",
};
const JOB = {
	name: NAME,
	data: { set: NAME },
	model: { kind: "trainer", name: NAME },
	privacy: { mechanism: "none" },
};
const TRAINING = { rounds: 3, localEpochs: 2, localBatch: 1024, metrics: { hit: [0, 1] } };

let fleet: Fleet;
const children: ChildProcess[] = [];

function python(cwd: string, ...args: string[]) {
	const env = { ...ENV, HOME: cwd, ALTHING_DATA_DIR: cwd };
	const running = promisify(execFile)("env", [...ISOLATED, "python3", ...args], { cwd, env });
	children.push(running.child);
	return running;
}

async function untilAttached(): Promise<void> {
	for (const node of fleet.nodes) {
		const isAttached = async () => (await node.call("trainer.show", { name: NAME })).attached;
		await expect.poll(isAttached, { timeout: TEST_MS, interval: 200 }).toBe(true);
	}
}

describe.skipIf(!canRunIsolated(ENV, "flwr", "torch"))("an epoch= loop", { timeout: TEST_MS }, () => {
	beforeAll(async () => {
		fleet = await Fleet.start(3);
		await fleet.found({ privacyFloor: { requireDifferentialPrivacy: false, techniques: ["none"] } });
		for (const [place, node] of fleet.nodes.entries()) {
			// A half, a quarter and an eighth of the digits, so that the weights matter.
			await writeFile(join(node.directory, "digits.csv"), digitsSlice(2 ** place - 1, 2 ** (place + 1)));
			await node.call("trainer.add", { name: NAME, folder: CODE });
			python(node.directory, join(CODE, "train.py")).catch((error) => error.killed || console.error(error));
		}

		const label = { kind: "class", column: "digit", classes: [..."0123456789"] };
		const description = { name: "digits-v1", label, features: { heldBy: "trainer" } };
		for (const node of fleet.nodes)
			await node.call("data.add", { name: NAME, path: `trainer://${NAME}`, description });
	}, TEST_MS);
	afterAll(async () => {
		for (const child of children) child.kill("SIGKILL");
		await fleet?.end();
	});

	it.for([
		["FedAvg", 0, {}, {}],
		["FedProx", 0.5, { loop: "epoch" }, { algorithm: "fedprox", proximalWeight: 0.5 }],
	] as const)("equals %s, with its buffers", async ([, mu, model, training]) => {
		await untilAttached();
		const node = fleet.node(0);
		const spec = { ...JOB, model: { ...JOB.model, ...model }, training: { ...TRAINING, ...training } };
		const { id } = await node.call("job.submit", { spec });
		await approveFromInbox(fleet.nodes.slice(1), id);
		const [{ finalEvaluation, history }] = await Promise.all([
			node.untilCompleted(id),
			...fleet.nodes.map((one) => one.untilCompleted(id)),
		]);

		const { files } = await node.call("model.export", { job: id, format: "safetensors" });
		const file = join(fleet.base, "model.safetensors");
		await writeFile(file, await node.client.download(files[0]!.path));
		const directories = fleet.nodes.map(({ directory }) => directory);
		const { stdout } = await python(fleet.base, join(CODE, "../reference.py"), file, `${mu}`, ...directories);
		const { distance, accuracy, loss } = JSON.parse(stdout);

		expect(distance).toBeLessThan(1e-5);
		expect(finalEvaluation).toMatchObject({
			accuracy: expect.closeTo(accuracy, 6),
			evaluationLoss: expect.closeTo(loss, 5),
			namedMetrics: [{ name: "hit", value: expect.closeTo(accuracy, 6) }],
		});
		expect(history.map(({ namedMetrics }) => namedMetrics?.length)).toEqual([1, 1, 1]);
	});
});
