/** A private survival model, from three hospitals' files to its risks in ONNX Runtime. */
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { InferenceSession, Tensor } from "onnxruntime-node";
import { afterAll, beforeAll, expect, it } from "vitest";
import { decodeTime, isEvent } from "../../src/data/survivalLabel.ts";
import { Fleet } from "../daemon/fleet.ts";
import { runCli } from "../node/cli/cli.ts";
import { createDraws, drawLabel } from "../src/learning/survival/cohorts.ts";

const SITE_ROWS = [2750, 1500, 750];
const DESIGN = { hazard: 0.5, censoring: 3, steps: 1825 };
const PATIENTS = [
	{ age: 45, sex: "female" },
	{ age: 80, sex: "male" },
];

let fleet: Fleet;
const fileOf = (site: number) => join(fleet.base, `site-${site}.csv`);
const run = (site: number, ...args: string[]) => runCli(["--data-dir", fleet.node(site).directory, ...args]);

async function althing(site: number, ...args: string[]): Promise<string> {
	const { code, stdout, stderr } = await run(site, ...args);
	expect(code, stderr).toBe(0);
	return stdout;
}

const scoreTruly = ({ age, sex }: (typeof PATIENTS)[number]) =>
	(age - 60) / 15 + (sex === "male" ? 0.25 : -0.25);

/** The status is coded as in R: 1 for censored and 2 for dead. */
function simulateSite(rows: number, seed: number): string {
	const { uniform, normal } = createDraws(seed);
	const lines = Array.from({ length: rows }, () => {
		const patient = { age: Math.round(60 + 12 * normal()), sex: uniform() < 0.5 ? "female" : "male" };
		const label = drawLabel(scoreTruly(patient), DESIGN, uniform);
		return [
			patient.age,
			patient.sex,
			uniform() < 0.01 ? "" : decodeTime(label),
			isEvent(label) ? 2 : 1,
		].join();
	});
	return ["age,sex,days,status", ...lines].join("\n");
}

beforeAll(async () => {
	fleet = await Fleet.start(3, () => ({ policy: { autoApproveJobs: false } }));
	await fleet.found();
	for (const [site, rows] of SITE_ROWS.entries()) await writeFile(fileOf(site), simulateSite(rows, site + 1));
});

afterAll(() => fleet?.end());

async function predictInOnnx(folder: string): Promise<number[]> {
	const session = await InferenceSession.create(await readFile(join(folder, "model.onnx")));
	const { risks } = await session.run({
		age: new Tensor(
			Float32Array.from(PATIENTS, ({ age }) => age),
			[PATIENTS.length, 1],
		),
		sex: new Tensor(
			"string",
			PATIENTS.map(({ sex }) => sex),
			[PATIENTS.length, 1],
		),
	});
	await session.release();
	return [...(risks!.data as Float32Array)];
}

it("trains, reports, predicts and exports risks at any horizon within the follow-up", {
	timeout: 400_000,
}, async () => {
	const [output, other] = [join(fleet.base, "model"), join(fleet.base, "other")];
	const flags = ["--time", "days", "--event", "status=2", "--horizons", "365,1825", "--epsilon", "2"];
	const [report, request] = await Promise.all([
		althing(0, "train", fileOf(0), ...flags, "--federation", "--name", "mortality", "--output", output),
		...[1, 2].map((site) =>
			run(site, "job", "approve", "mortality", "--file", fileOf(site), "--wait", "120", "--no-prompt"),
		),
	]);
	expect(report).toContain("concordance");
	expect(request!.stderr).toMatch(/Predicts: +"days .* until status.*From: +"age, sex"/s);

	const node = fleet.node(0);
	const { job } = (await node.call("model.list", {})).models[0]!;
	const jobs = await Promise.all(fleet.nodes.map((member) => member.untilCompleted(job)));
	const { concordanceInterval, riskHorizon, meanError } = jobs[0]!.finalEvaluation!;
	expect(concordanceInterval![0]).toBeGreaterThan(0.55);
	expect([riskHorizon, meanError]).toEqual([1825, undefined]);
	expect(jobs[2]!.finalEvaluation!.concordanceInterval).toEqual(concordanceInterval);
	expect(await althing(1, "job", "show", job)).toMatch(/concordance.*mean predicted risk by days=1825/s);
	expect(await althing(1, "model", "show", job)).toMatch(
		/concordance.*time to event.*risk of status=2 by days=365/s,
	);

	const predicted = await node.call("model.predict", { job, rows: PATIENTS });
	expect(predicted.names).toEqual(["risk of status=2 by days=365", "risk of status=2 by days=1825"]);
	for (const [row, patient] of PATIENTS.entries())
		expect(
			Math.abs(predicted.outputs[row]![1]! + Math.expm1(-DESIGN.hazard * Math.exp(scoreTruly(patient)))),
		).toBeLessThan(0.17);
	expect(await predictInOnnx(output)).toEqual(
		predicted.outputs.flat().map((risk) => expect.closeTo(risk, 4)),
	);

	const patients = join(fleet.base, "patients.json");
	await writeFile(patients, JSON.stringify(PATIENTS));
	const asked = JSON.parse(
		await althing(2, "--json", "model", "predict", job, patients, "--horizons", "1000,90,500"),
	);
	expect(asked.horizons).toEqual([90, 500, 1000]);
	await althing(1, "model", "export", job, "--horizons", "90,500,1000", "--output", other);
	expect(await predictInOnnx(other)).toEqual(
		asked.outputs.flat().map((risk: number) => expect.closeTo(risk, 4)),
	);

	const { statement } = await node.until(
		"the signature",
		async () => (await node.call("model.show", { job })).signature,
	);
	expect(statement).toContain((await node.call("model.export", { job, format: "onnx" })).files[0]!.sha256);
	expect((await run(0, "model", "predict", job, patients, "--horizons", "2000")).stderr).toMatch(
		/beyond the model's\s+follow-up/,
	);
	await expect(node.call("model.export", { job, format: "tfjs" })).rejects.toMatchObject({
		code: "model.wrong_format",
	});

	const { measures, groups } = await node.call("model.evaluate", { job, by: "sex" });
	expect(Object.keys(measures)).toEqual(["concordance"]);
	expect(measures.concordance!.value).toBeGreaterThan(0.63);
	expect(groups!.each.map((group) => group.measures.concordance!.value > 0.6)).toEqual([true, true]);
	expect(await althing(0, "model", "evaluate", job, "--by", "sex")).toContain("concordance");
	await expect(node.call("model.evaluate", { job, against: "own" })).rejects.toThrow("cannot be compared");
});

it("trains on a registered dataset that is streamed, and never guesses the event", {
	timeout: 200_000,
}, async () => {
	const node = fleet.node(1);
	const columns = {
		age: { kind: "number", bounds: [0, 120] },
		sex: { kind: "category", values: ["female", "male"] },
		days: { kind: "number", bounds: [0, 1000], missing: 0 },
		status: { kind: "category", values: ["1", "2"] },
	};
	const path = join(fleet.base, "registry.csv");
	await writeFile(path, simulateSite(3000, 9));
	const description = { name: "registry", features: { scale: "symmetric", columns } };
	await node.call("data.add", { name: "registry", path, description, stream: true });

	const request = { data: "registry", time: "days", event: "status=2", epsilon: 2, rounds: 50 };
	await expect(node.call("train.plan", { ...request, event: "status" })).rejects.toThrow("status=VALUE");
	await expect(node.call("train.plan", { ...request, model: "boosted_trees" })).rejects.toThrow(
		"time to an event",
	);

	const { job } = (await node.call("train.start", request)).started!;
	expect((await node.untilCompleted(job)).finalEvaluation!.concordance).toBeGreaterThan(0.55);
	expect((await node.call("model.predict", { job, rows: PATIENTS })).horizons).toEqual([200, 400, 600]);
	expect((await node.call("model.evaluate", { job })).measures.concordance!.value).toBeGreaterThan(0.63);
});
