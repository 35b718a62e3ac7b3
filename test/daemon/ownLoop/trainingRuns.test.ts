/** Arguments, checkpoints, early stopping and continuing, with sent code on three nodes. */
import { execFile } from "node:child_process";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { stringify } from "yaml";
import { builtProgram } from "#scripts/builtPackage.ts";
import { importSafetensors } from "#src/learning/formats/safetensors.ts";
import { findPython } from "../../python.ts";
import { approveFromInbox } from "../asPeopleDo.ts";
import { digitsSlice, Fleet, type FleetNode } from "../fleet.ts";

const TEST_MS = 600_000;
const SDK = join(import.meta.dirname, "../../../sdk/python/src");
const FOLDER = join(import.meta.dirname, "tests/counter");
const PYTHON = findPython();
const NAME = "counter";

let fleet: Fleet;
let code: { path: string; text: string }[];

function jobWith(model: object = {}, training: object = {}) {
	const data = { set: NAME };
	return {
		name: NAME,
		data,
		model: { kind: "trainer", name: NAME, ...model },
		training,
		privacy: { mechanism: "none" },
	};
}

const submit = (spec: object, node = fleet.node(0)) => node.call("job.submit", { spec: { ...spec }, code });

async function start(spec: object) {
	const { id } = await submit(spec);
	return { id, request: await approveFromInbox(fleet.nodes.slice(1), id) };
}

function althing(...given: string[]): Promise<string> {
	const command = [builtProgram("althing.mjs"), "--data-dir", fleet.node(0).directory, ...given];
	return new Promise((resolve) =>
		execFile(process.execPath, command, (_, stdout, stderr) => resolve(stderr + stdout)),
	);
}

async function weightOf(node: FleetNode, job: string, round?: number | "best"): Promise<number> {
	const { files } = await node.call("model.export", { job, format: "safetensors", ...(round && { round }) });
	return importSafetensors(await node.client.download(files[0]!.path)).parameters[0]!;
}

async function untilPrinted(node: FleetNode, text: string): Promise<void> {
	const printed = async () => (await node.call("trainer.log", { name: NAME })).text;
	await expect.poll(printed, { timeout: TEST_MS, interval: 200 }).toContain(text);
}

describe.skipIf(!PYTHON.hasNumpy)("a training run", { timeout: TEST_MS }, () => {
	beforeAll(async () => {
		fleet = await Fleet.empty();
		for (const index of [0, 1, 2]) {
			const records = join(fleet.base, `digits-${index}.csv`);
			await writeFile(records, digitsSlice(index, 8));
			const environment = { PYTHONPATH: SDK, OMP_NUM_THREADS: 1 };
			await fleet.add({
				bundles: { records: { [NAME]: records }, python: PYTHON.program, readOnly: [SDK], environment },
			});
		}
		await Promise.all(fleet.nodes.map((node) => node.start()));
		await fleet.found({ privacyFloor: { requireDifferentialPrivacy: false, techniques: ["none"] } });

		const read = async (path: string) => ({ path, text: await readFile(join(FOLDER, path), "utf8") });
		code = await Promise.all(["althing.yaml", "train.py"].map(read));
		const label = { kind: "class", column: "digit", classes: [..."0123456789"] };
		const description = { name: "digits-v1", label, features: { heldBy: "trainer" } };
		for (const node of fleet.nodes) {
			const { facts } = await submit(jobWith(), node).catch((error) => error);
			await node.call("trainer.approve", { request: facts.request });
			await node.call("data.add", { name: NAME, path: `trainer://${NAME}`, description });
		}
	}, TEST_MS);
	afterAll(() => fleet?.end());

	it("refuses arguments that the code does not declare", async () => {
		await expect(submit(jobWith({ arguments: { step: 1.01 } }))).rejects.toThrow("a number from 0.01 to 1");
		await expect(submit(jobWith({ arguments: { data: "/etc" } }))).rejects.toThrow(
			"does not declare the argument data",
		);
	});

	it("stops early, keeps its checkpoints through a restart, and continues from the best", async () => {
		const { id, request } = await start(
			jobWith({ arguments: { step: 0.25 } }, { patience: 2, keep: { every: 2 } }),
		);
		expect(request.brief).toContainEqual({ name: "Arguments", text: "step=0.25", isQuoted: true });
		expect(request.facts.Arguments).toBe("step=0.25");
		expect(request.code?.request).toBeUndefined();
		const [done] = await Promise.all(fleet.nodes.map((node) => node.untilCompleted(id)));
		expect(done!.finalEvaluation).toMatchObject({ stoppedEarly: true, evaluationLoss: 0.5 });
		for (const node of fleet.nodes) await untilPrinted(node, "ends with 1.250");

		const node = fleet.node(1);
		await node.stop();
		await node.start();
		const { checkpoints = [], card } = await node.call("model.show", { job: id });
		expect(checkpoints.map(({ round, evaluationLoss, best }) => [round, evaluationLoss, best])).toEqual([
			[2, 0.25, undefined],
			[3, 0, true],
			[4, 0.25, undefined],
			[5, 0.5, undefined],
		]);
		expect(card).toContain("stopped early");
		const weights = [undefined, 2, "best"] as const;
		for (const [i, round] of weights.entries())
			expect(await weightOf(node, id, round)).toBe([1.25, 0.5, 0.75][i]);
		await expect(weightOf(node, id, 1)).rejects.toThrow("only of rounds 2, 3, 4, 5");

		const best = await node.call("model.show", { job: id, round: "best" });
		expect(best.card).toContain("It was selected on the test set");
		expect(best.signature).toBeUndefined();
		expect(await althing("model", "show", NAME)).toMatch(
			/3 \(best\) +loss 0 +accuracy 75\.0 % +[0-9a-f]{64}/,
		);
		expect(await althing("job", "show", NAME)).toContain("stopped early");
		const output = join(fleet.base, "best");
		await althing("model", "export", NAME, "--round", "best", "--output", output);
		expect(importSafetensors(await readFile(join(output, "model.safetensors"))).parameters[0]).toBe(0.75);

		await fleet.connected();
		const next = await start(jobWith({ start: best.hash }, { rounds: 1 }));
		await fleet.node(0).untilCompleted(next.id);
		expect(await weightOf(fleet.node(0), next.id)).toBe(0.875);
		expect(await weightOf(fleet.node(0), next.id, "best")).toBe(0.875);
		for (const one of fleet.nodes) expect(await one.call("audit.verify", {})).toMatchObject({ holds: true });
	});

	it("keeps the last computed round when it is aborted, and continues from it", async () => {
		const { id } = await start(jobWith({ arguments: { step: 0.03125, "hang-from": 0.06 } }));
		for (const node of fleet.nodes) await untilPrinted(node, "trains from 0.062");
		await fleet.node(0).call("job.abort", { job: id });

		for (const node of fleet.nodes) {
			await node.untilEvent("job.state", (event) => event.job === id && event.data.state === "aborted");
			expect(await weightOf(node, id)).toBe(0.0625);
		}
		const { hash, unfinishedWarning, signature } = await fleet.node(0).call("model.show", { job: id });
		expect(unfinishedWarning).toMatch(/after 2 of 10 rounds.*before the participants had certified/);
		expect(signature).toBeUndefined();

		const next = await start(jobWith({ start: hash }, { rounds: 1 }));
		await fleet.node(0).untilCompleted(next.id);
		expect(await weightOf(fleet.node(0), next.id)).toBe(0.1875);
	});

	it("keeps the node's round for a job file that chooses it, and says what becomes of the loop", async () => {
		const file = join(fleet.base, "job.yaml");
		const checked = async (model: object, training: object) => {
			await writeFile(file, stringify(jobWith(model, training)));
			return althing("job", "check", file);
		};

		expect(await checked({}, { algorithm: "fedavg" })).toContain("weights the organizations equally");
		expect(await checked({}, { algorithm: "fedprox" })).toContain("loop does not train the global model");
		expect(await checked({}, { optimizer: "adam" })).toContain("loop does not train the global model");
		const own = await checked(
			{ loop: "epoch", arguments: { step: 1 } },
			{ algorithm: "fedavg", patience: 1 },
		);
		expect(own).toContain("at most 10");
		expect(own).not.toContain("`epoch=`");
	});
});
