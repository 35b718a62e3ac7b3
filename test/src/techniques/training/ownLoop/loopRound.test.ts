import { expect, it } from "vitest";
import { withStrategy } from "#node/trainers/apps.ts";
import { parseOpenJob } from "#src/catalog/protocolChoice.ts";
import { checkJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import { training } from "#src/techniques/training/technique.ts";
import { flowerJob, runFlowerJob } from "./flowerSites.ts";

const FEDAVG = { algorithm: "fedavg", rounds: 1 };
const reply = (weight: number, change: number, metrics: Record<string, number> = {}) => ({
	weight,
	metrics: new Map(Object.entries(metrics)),
	delta: new Float32Array(3).fill(change),
});

it("weights by num-examples, and clips neither updates nor weights", async () => {
	const replies = [reply(1e6, 4000), reply(3e6, -400), reply(0, 1e9)];
	const { parameters } = await runFlowerJob(flowerJob({ training: FEDAVG }), (site) => replies[site]!);
	expect([...parameters]).toEqual([700, 700, 700]);
});

it("refuses a value that could overflow the sum", async () => {
	const largest = Math.floor(2 ** 38 / 3);
	const run = (weight: number) => runFlowerJob(flowerJob({ training: FEDAVG }), () => reply(weight, -1));
	expect((await run(largest)).parameters[0]).toBe(-1);
	await expect(run(largest + 1)).rejects.toThrow("could overflow");
});

it("keeps the model if nobody has examples", async () => {
	expect((await runFlowerJob(flowerJob(), () => reply(0, 1))).parameters).toEqual(new Float32Array(3));
});

it("sums each named metric without clamping it, with the weight of its own message", async () => {
	const job = flowerJob({
		training: { ...FEDAVG, rounds: 2, metrics: { loss: [0, 4], acc: [0, 1], none: [0, 1] } },
	});
	const { metrics } = await runFlowerJob(job, (site, { kind }) =>
		kind === "train"
			? reply(1, 0, { loss: [0, 2, 99][site]! })
			: reply([2, 1, 1][site]!, 0, { acc: site === 0 ? 1 : 0 }),
	);
	expect(metrics).toMatchObject([{ "own:loss": 101 / 3 }, { "own:loss": 101 / 3, "own:acc": 0.5 }]);
});

it.each([
	[{ privacy: { epsilon: 4 } }, "no record-level privacy"],
	[{ robustness: undefined }, "robustness: {mode: none}"],
	[{ training: { ...FEDAVG, localEpochs: 2 } }, "training.localEpochs has no effect"],
	[{ training: { algorithm: "scaffold", rounds: 1 } }, "fedavg or fedprox"],
	[{ aggregation: { updateNormBound: 1 } }, "updateNormBound"],
])("refuses %j", (sections, message) => {
	expect(() => flowerJob(sections)).toThrow(message);
});

it("completes a job file with the app's strategy, and lets the file's keys win", () => {
	const { model, data } = flowerJob();
	const file = "name: app\ndata: {set: app}\nmodel: {kind: trainer, name: app}\nprivacy: {mechanism: none}";
	const open = parseOpenJob(`${file}\ntraining: {rounds: 9}`, "job.yaml");
	const job = { training: { ...FEDAVG, optimizer: "yogi" }, aggregation: { contributionTimeoutMs: 60_000 } };
	const configs = { runConfig: {}, trainConfig: {} };
	expect(checkJobSpec(withStrategy({ ...open, model, data }, { configs, job }))).toMatchObject({
		...job,
		training: { ...job.training, rounds: 9 },
		robustness: { mode: "none" },
	});
});

it("states its guarantee and its metrics", () => {
	const job = flowerJob({ training: { ...FEDAVG, metrics: { acc: [0, 1] } } });
	expect(JSON.stringify(training.disclosure(job))).toMatch(
		/no record-level privacy.*acc \(0 to 1\).*num-examples.*only one of them reports a metric, that organization's exact value/,
	);
});
