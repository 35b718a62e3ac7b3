/** Boosted splines between whole nodes, used like any other model: signed, exported, evaluated and removed. */
import { hash, verify } from "node:crypto";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { seededRandomForTests } from "../../src/data/testnetPartition.ts";
import { Fleet, type FleetNode } from "../daemon/fleet.ts";
import { eventually } from "../eventually.ts";
import { runCli } from "../node/cli/cli.ts";
import { measureGap, runOnnx } from "../src/techniques/boostedSplines/exports/runOnnx.ts";

const SCHEMA = {
	name: "stays",
	label: { kind: "class", column: "died", classes: ["no", "yes"] },
	features: {
		scale: "unit",
		columns: {
			// Most ages lie outside these bounds.
			age: { kind: "number", bounds: [40, 50], unit: "years" },
			lactate: { kind: "number", bounds: [0, 1e9], missing: 1 },
			sex: { kind: "category", values: ["female", "male"] },
			days: { kind: "number", bounds: [0, 2000] },
			left: { kind: "yes-no" },
		},
	},
};
const FEATURES = ["age", "lactate", "sex"];
const random = seededRandomForTests(1);

/** A high lactate raises the risk of men and lowers that of women, which only the trees can learn. */
function drawStay(): Record<string, string> {
	const [age, lactate, isMale] = [20 + 70 * random(), Math.exp(2 * random()), random() < 0.5];
	const score = (age - 55) / 15 + (lactate > 2.7 === isMale ? 1.5 : -1.5);
	const days = -600 * Math.log(1 - random()) * Math.exp(-score / 2);
	return {
		age: age.toFixed(1),
		lactate: random() < 0.1 ? "" : lactate.toFixed(2),
		sex: isMale ? "male" : "female",
		days: Math.min(1500, days).toFixed(0),
		left: days < 1500 ? "yes" : "no",
		died: random() < 1 / (1 + Math.exp(-score)) ? "yes" : "no",
	};
}

const ROWS = [
	{ age: "25", lactate: "1.2", sex: "female" },
	{ age: "85", lactate: "1.2", sex: "female" },
	{ age: "300", lactate: "", sex: "unlisted" },
];

let fleet: Fleet;
let job = "";

const althing = (node: FleetNode, ...args: string[]) => runCli(["--data-dir", node.directory, ...args]);

async function answerOf(node: FleetNode, ...args: string[]) {
	const { code, stdout, stderr } = await althing(node, "--json", ...args);
	expect(code, stderr + stdout).toBe(0);
	return JSON.parse(stdout);
}

async function submit(technique: string, data: object): Promise<string> {
	const spec = {
		name: "stays",
		technique,
		data: { set: "stays", features: FEATURES, ...data },
		privacy: { mechanism: "none" },
	};
	return (await fleet.node(0).call("job.submit", { spec })).id;
}

/** Exports a model, and returns a reader of its files. */
async function exportModel(node: FleetNode, id: string, ...flags: string[]) {
	const folder = join(node.directory, "export");
	await answerOf(node, "model", "export", id, "--output", folder, "--force", ...flags);
	return (name: string) => readFile(join(folder, name));
}

beforeAll(async () => {
	fleet = await Fleet.start(3);
	await fleet.found({
		privacyFloor: { requireDifferentialPrivacy: false, techniques: ["none", "distributed_gaussian"] },
	});
	for (const node of fleet.nodes) {
		const stays = Array.from({ length: 700 }, drawStay);
		const [file, schema] = [join(node.directory, "stays.csv"), join(node.directory, "stays.json")];
		await writeFile(
			file,
			[Object.keys(stays[0]!), ...stays.map(Object.values)].map((cells) => `${cells}\n`).join(""),
		);
		await writeFile(schema, JSON.stringify(SCHEMA));
		await answerOf(node, "data", "add", "stays", file, "--schema", schema);
	}
});

afterAll(() => fleet?.end());

describe("a federation's boosted splines", () => {
	let whileRunning = "";

	beforeAll(async () => {
		job = await submit("federated_learning", {});
		await fleet.node(0).untilJob(job, ({ round }) => round >= 1);
		({ stderr: whileRunning } = await althing(fleet.node(0), "model", "export", job));
		await Promise.all(fleet.nodes.map((node) => node.untilCompleted(job)));
	});

	it("are no model until the job has completed", async () => {
		expect(whileRunning).toMatch(/is running, and has no model yet/);
		expect((await fleet.node(2).call("model.list", {})).models).toMatchObject([
			{ job, auc: expect.any(Number) },
		]);
	});

	it("export as one signed file at every member, which predicts as the node does", async () => {
		const files: Buffer[] = [];
		for (const node of fleet.nodes) {
			const isSigned = async () => (await node.call("model.show", { job })).signature !== undefined;
			await eventually(async () => expect(await isSigned()).toBe(true));
			const read = await exportModel(node, job);
			const [model, statement] = [await read("model.onnx"), await read("signed.txt")];
			expect(verify(null, statement, await read("federation-key.pem"), await read("signed.txt.sig"))).toBe(
				true,
			);
			expect(String(statement)).toContain(`${hash("sha256", model)}  model.onnx`);
			files.push(model);
		}
		expect(new Set(files.map((file) => hash("sha256", file))).size).toBe(1);

		const { outputs } = await fleet.node(1).call("model.predict", { job, rows: ROWS, accept: true });
		const risks = outputs.map(([, risk]) => risk!);
		expect(risks[1]! - risks[0]!).toBeGreaterThan(0.3);
		expect(measureGap(await runOnnx(files[0]!, ROWS), risks)).toBeLessThan(5e-6);
	});

	it("have a card, curves and a report that say what they are", async () => {
		const node = fleet.node(0);
		const read = await exportModel(node, job);
		const card = String(await read("model-card.md"));
		for (const text of [
			"trained without differential privacy",
			"a second model",
			"![Curves](curves.svg)",
			"female",
		])
			expect(card).toContain(text);
		expect(card).not.toMatch(/clamped|of 5000|stopped early|NaN|undefined/);

		const { effects } = JSON.parse(String(await read("effects.json")));
		const ofSex = effects.find(({ axes }: (typeof effects)[number]) => axes[0].column === "sex");
		expect(ofSex.importance).toBeGreaterThan(3 * ofSex.mainImportance);

		const { figures } = await node.call("job.figures", { job });
		expect(figures.map(({ title }) => title)).toContain("Importance of each column");
		const { base64 } = await node.call("job.report", { job, format: "html" });
		expect(String(Buffer.from(base64, "base64"))).toContain(
			"What each column adds to the log-odds of died = yes",
		);
	});

	it("are evaluated by the fit that left out the test sets", async () => {
		const own = await Promise.all(fleet.nodes.map((node) => node.call("model.evaluate", { job, by: "sex" })));
		const records = own.reduce((sum, one) => sum + one.records, 0);
		const right = own.reduce((sum, one) => sum + one.records * one.measures.accuracy!.value, 0);
		const shown = await fleet.node(0).call("model.show", { job });
		expect([records, right / records]).toEqual([shown.testRecords, expect.closeTo(shown.accuracy!, 6)]);
		expect(own[0]!.groups?.each.map(({ name }) => name)).toEqual(["sex = female", "sex = male"]);

		const compared = await althing(fleet.node(1), "model", "evaluate", job, "--against", "own");
		expect(compared.stdout).toMatch(/your own model.*describe a second model/s);

		const flags = "--federation --epsilon 6 --delta 1e-6".split(" ");
		const all = await answerOf(fleet.node(1), "model", "evaluate", job, ...flags);
		expect(Math.abs(all.measures.accuracy.value * records - right)).toBeLessThan(6 * all.noiseRecords);
		const { presentation } = await fleet.node(2).untilCompleted(all.job);
		expect(presentation?.result?.summary?.join()).toContain("second model");
	});

	it("refuse the formats that cannot hold them", async () => {
		for (const format of ["xgboost", "tfjs", "safetensors"]) {
			const { code, stderr } = await althing(fleet.node(0), "model", "export", job, "--format", format);
			expect([code === 0, stderr]).toEqual([
				false,
				expect.stringMatching(/cannot represent this model. Use onnx/),
			]);
		}
	});
});

it("one organization's survival model exports its risks at any horizon, and can be removed", async () => {
	const node = fleet.node(0);
	const id = await submit("local_training", { time: "days", event: "left", horizons: [365] });
	await node.untilCompleted(id);
	const { outputs } = await node.call("model.predict", {
		job: id,
		rows: ROWS,
		accept: true,
		horizons: [90, 1000],
	});
	const read = await exportModel(node, id, "--horizons", "90,1000");
	expect(outputs[0]![0]).toBeLessThan(outputs[1]![0]!);
	expect(measureGap(await runOnnx(await read("model.onnx"), ROWS), outputs.flat())).toBeLessThan(5e-6);
	const card = String(await read("model-card.md"));
	expect(card).toContain("risk of left by days=1000");
	expect(card).not.toMatch(/Secure aggregation hid/);
	expect((await node.call("model.evaluate", { job: id })).measures.concordance?.value).toBeGreaterThan(0.6);

	expect((await node.call("disk.free", { jobs: [id] })).sizeBytes).toBeGreaterThan(0);
	await expect(node.call("model.show", { job: id })).rejects.toMatchObject({ code: "model.removed" });
});
