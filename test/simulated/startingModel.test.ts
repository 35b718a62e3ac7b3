/** Jobs that go on from a model somebody has, between whole nodes. */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { stringify } from "yaml";
import { loadCatalogDataset } from "../../node/data/catalogRecords.ts";
import { catalog } from "../../src/data/catalog.ts";
import { prepare } from "../../src/data/schema.ts";
import { exportOnnx } from "../../src/learning/formats/onnx/onnx.ts";
import { softmaxRegression } from "../../src/learning/model.ts";
import { createTrainer } from "../../src/learning/trainer.ts";
import { digitsJob, Fleet, type FleetNode } from "../daemon/fleet.ts";
import { runCli } from "../node/cli/cli.ts";
import { eraseAndRetrain, reportAndVerify } from "./registersAndReports.ts";

let fleet: Fleet;
/** The first job, which goes on from a file. */
let job = "";

beforeAll(async () => {
	fleet = await Fleet.start(3);
	await fleet.found({
		privacyFloor: { requireDifferentialPrivacy: false, techniques: ["none", "distributed_gaussian"] },
	});
	await fleet.addDigits();
});

afterAll(() => fleet?.end());

async function althing(node: FleetNode, ...args: string[]): Promise<string> {
	const { code, stdout, stderr } = await runCli(["--data-dir", node.directory, ...args]);
	expect({ code, stderr }).toEqual({ code: 0, stderr: "" });
	return stdout;
}

/** A softmax regression that knows the digits, as one organization may have it. */
async function trainedFile(path: string): Promise<void> {
	const { description } = catalog.get("digits-8x8")!;
	const records = prepare(await loadCatalogDataset("digits-8x8", "data"), description);
	const model = softmaxRegression(64, 10);
	const trainer = await createTrainer({ model });
	const parameters = new Float32Array(trainer.parameterCount);
	for (let step = 0; step < 60; step++) {
		const { sum, examples } = await trainer.gradientSum(parameters, records);
		for (let i = 0; i < sum.length; i++) parameters[i]! -= (0.5 * sum[i]!) / examples;
	}
	await trainer.dispose();
	await writeFile(path, exportOnnx({ model, parameters }));
}

describe("a job that goes on from a model", () => {
	it("of a file at one organization: all have it before the first round", async () => {
		const [first, second] = fleet.nodes as [FleetNode, FleetNode];
		const path = join(first.directory, "ward.onnx");
		await trainedFile(path);
		expect(await althing(first, "model", "import", path)).toContain("kind: softmax_regression");
		const { hash, model } = JSON.parse(await althing(first, "--json", "model", "import", path));
		expect(model).toEqual({ kind: "softmax_regression", start: hash });

		const file = join(first.directory, "job.yaml");
		await writeFile(file, stringify({ ...digitsJob({ rounds: 4 }), name: "more", model }));
		const { id } = JSON.parse(await althing(first, "--json", "job", "submit", file));
		job = id;
		await second.untilJob(id, ({ history }) => history.length >= 1);
		// The model has to be there again, from the node's own store.
		await second.kill();
		await second.start();
		const ended = await Promise.all(fleet.nodes.map((node) => node.untilCompleted(id)));
		// Random parameters are right for one digit in ten.
		for (const { history } of ended) expect(history[0]?.accuracy).toBeGreaterThan(0.5);
		const hashes = await Promise.all(fleet.nodes.map((node) => node.modelHash(id)));
		expect(new Set(hashes).size).toBe(1);
		expect((await first.call("model.show", { job: id })).card).toContain(hash);
	});

	it("without noise waits for people: a model can be made to tell", async () => {
		const [first, ...others] = fleet.nodes as [FleetNode, FleetNode, FleetNode];
		const start = await first.modelHash(job);
		const spec = {
			...digitsJob({ rounds: 2 }),
			name: "bare",
			model: { kind: "softmax_regression", start },
			training: { algorithm: "fedavg", rounds: 2 },
			privacy: { mechanism: "none" },
		};
		const { id } = await first.call("job.submit", { spec });
		for (const node of others) {
			await node.untilEvent("job.approval_wanted", ({ job }) => job === id);
			await node.call("job.approve", { job: id });
		}
		const ended = await Promise.all(fleet.nodes.map((node) => node.untilCompleted(id)));
		expect(ended[1]?.history[0]?.accuracy).toBeGreaterThan(0.5);
	});

	it("is refused where the model is not there, or has another network", async () => {
		const node = fleet.node(1);
		const submit = (model: object) => node.call("job.submit", { spec: { ...digitsJob(), model } });
		await expect(submit({ kind: "softmax_regression", start: "ab".repeat(32) })).rejects.toMatchObject({
			code: "job.no_starting_model",
		});
		const start = await node.modelHash(job);
		await expect(submit({ kind: "multilayer_perceptron", hidden: [8], start })).rejects.toMatchObject({
			code: "job.other_starting_model",
		});
		await expect(
			node.call("model.import", { path: join(node.directory, "node.yaml") }),
		).rejects.toMatchObject({
			code: "model.unreadable",
		});
	});
});

describe("the records that such jobs have read", () => {
	it("are withdrawn, and each model is trained again without them", () => eraseAndRetrain(fleet.nodes, job));

	it("are in a report that verifies against the exported log alone", () =>
		reportAndVerify(fleet.node(0), fleet.node(1)));
});
