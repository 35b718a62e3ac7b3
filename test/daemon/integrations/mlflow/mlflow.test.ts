/** Runs and models in a real MLflow. Needs `mlflow` of an environment with this folder's requirements.txt on PATH. */

import { hash } from "node:crypto";
import { appendFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from "vitest";
import type { JsonObject } from "#node/api/common.ts";
import type { JobDetail } from "#node/api/jobs/jobs.ts";
import type { Predictions } from "#node/api/jobs/models.ts";
import { addDataset } from "#node/cli/data/addDataset.ts";
import { versionDescription } from "#node/integrations/mlflow/modelPackage.ts";
import { runCli } from "#test/node/cli/cli.ts";
import { digitsJob, digitsSlice, Fleet, type FleetNode } from "../../fleet.ts";
import { DESCRIPTIONS, patients } from "./patients.ts";
import { IS_SKIPPED, type RealMlflow, SECRET, startMlflow } from "./realMlflow.ts";
import { PATIENCE, rounds, ScriptedNode, SPEC } from "./scriptedNode.ts";

let fleet: Fleet;
let node: FleetNode;
let mlflow: RealMlflow;

const althing = (...args: string[]) => runCli(["--data-dir", node.directory, ...args]);
const works = () => undefined;

beforeAll(async () => {
	if (IS_SKIPPED) return;
	fleet = await Fleet.empty();
	mlflow = await startMlflow(fleet.base);
	node = await fleet.add({ budgets: { epsilon: 24, delta: 1e-5 } });
	const config = { url: mlflow.gateway.url, allowPrivate: true, tokenFile: "secret" };
	await appendFile(join(node.directory, "node.yaml"), `mlflow: ${JSON.stringify(config)}\n`);
	await writeFile(join(node.directory, "secret"), SECRET, { mode: 0o600 });
	await node.start();
	await fleet.addDigits();
	for (const [i, description] of DESCRIPTIONS.entries()) {
		const path = join(node.directory, `${description.name}.csv`);
		await writeFile(path, patients(1000 + i));
		await addDataset(node.client, { name: description.name, path, description });
	}
});

afterEach(() => {
	mlflow.gateway.fault = works;
});

afterAll(async () => {
	await mlflow?.stop();
	await fleet?.end();
});

async function submit(options: Parameters<typeof digitsJob>[0], keys: JsonObject = {}): Promise<string> {
	const spec = { ...digitsJob(options), technique: "differential_privacy", ...keys };
	return (await node.call("job.submit", { spec })).id;
}

async function untilStatus(job: string, wanted: object): Promise<void> {
	const status = async () => (await node.call("mlflow.status", {})).jobs.find((one) => one.job === job);
	await expect.poll(status, PATIENCE).toMatchObject(wanted);
}

async function onlyRun(job: string) {
	const runs = await mlflow.runs(job);
	expect(runs).toHaveLength(1);
	return runs[0]!;
}

async function expectSamePredictions(job: string, model: string, csv: string): Promise<void> {
	await untilStatus(job, { state: "sent", model });
	const file = join(node.directory, "rows.csv");
	await writeFile(file, csv);
	const { names, outputs, classes }: Predictions = JSON.parse(
		(await althing("--json", "model", "predict", job, file)).stdout,
	);
	expect(new Set(outputs.map(String)).size).toBeGreaterThan(1);
	const expected = outputs.map((row, i) => [
		...(classes ? [classes[i]] : []),
		...row.map((value) => expect.closeTo(value, 5)),
	]);
	const columns = classes ? [expect.any(String), ...names!.map((name) => `probability of ${name}`)] : names;
	for (const asTexts of [false, true])
		expect(await mlflow.predict(model, csv, asTexts)).toMatchObject({ columns, data: expected });
}

describe.skipIf(IS_SKIPPED)("a node with MLflow", () => {
	it("tests the connection, and tells of a wrong token without showing it", async () => {
		await writeFile(join(node.directory, "secret"), "mistyped");
		const refused = await althing("mlflow", "test");
		expect(refused).toMatchObject({ code: 1, stderr: expect.stringContaining("mlflow.tokenFile") });
		expect(refused.stderr).not.toContain("mistyped");
		await writeFile(join(node.directory, "secret"), SECRET);
		expect(await althing("mlflow", "test")).toMatchObject({
			code: 0,
			stdout: expect.stringContaining("/#/experiments/1"),
		});
		expect(await mlflow.ask("runs/search", { experiment_ids: ["1"] })).toEqual({});
	});

	it("shows a job while it trains, and ends its run when it is aborted", async () => {
		const job = await submit({ name: "endless", rounds: 5000 });
		await untilStatus(job, { rounds: expect.toSatisfy((count) => count > 0) });
		const { info, data } = await onlyRun(job);
		expect(info).toMatchObject({ run_name: "endless", status: "RUNNING" });
		expect(data.params).toContainEqual({ key: "privacy.epsilon", value: "6" });
		await node.call("job.abort", { job, reason: "about patient 17" });
		await untilStatus(job, { state: "sent" });
		expect((await onlyRun(job)).info).toMatchObject({ status: "KILLED", end_time: expect.any(Number) });
		expect(await mlflow.versions("althing-endless")).toEqual([]);
	});

	it("trains while MLflow hangs, and catches up after a kill", async () => {
		mlflow.gateway.fault = ({ path }) => (path.endsWith("log-batch") ? "hang" : undefined);
		const job = await submit({}, { model: { kind: "multilayer_perceptron", hidden: [8] } });
		const { history, finalEvaluation } = await node.untilCompleted(job);
		await expect.poll(() => mlflow.runs(job), PATIENCE).toHaveLength(1);
		await untilStatus(job, { rounds: 0 });
		await node.kill();
		mlflow.gateway.fault = works;
		await node.start();
		await expectSamePredictions(job, "models:/althing-digits/1", digitsSlice(0, 90));
		const run = await onlyRun(job);
		expect(run.info.status).toBe("FINISHED");
		const shown = [...history, finalEvaluation!].filter(({ tooNoisy }) => !tooNoisy);
		expect(await mlflow.history(run, "accuracy")).toEqual(
			shown.map(({ round, accuracy }) => [round + 1, accuracy]),
		);
		expect(await mlflow.history(run, "accuracy_low")).toEqual(
			shown.map(({ round, accuracyInterval }) => [round + 1, accuracyInterval![0]]),
		);
		expect(await mlflow.versions("althing-digits")).toMatchObject([
			{ description: versionDescription((await node.call("model.show", { job })).card) },
		]);
		expect(await mlflow.files(run)).toContain("model-card.md");
		expect((await althing("mlflow", "status")).stdout).toMatch(/digits +sent +4 +models:\/althing-digits\/1/);
	});

	it("registers regressions and trees that take a file's columns as the node does", async () => {
		const trees = {
			training: { rounds: 12 },
			privacy: { mechanism: "distributed_gaussian", epsilon: 6, delta: 1e-6 },
		};
		const jobs = {
			logistic: await submit(
				{ name: "logistic", set: "patients" },
				{ model: { kind: "logistic_regression" } },
			),
			boosted: await submit(
				{ name: "boosted", set: "patients" },
				{ ...trees, model: { kind: "boosted_trees", depth: 2 } },
			),
			curves: await submit(
				{ name: "curves", set: "costs" },
				{ ...trees, model: { kind: "explainable_boosting" } },
			),
		};
		for (const [name, job] of Object.entries(jobs))
			await expectSamePredictions(job, `models:/althing-${name}/1`, patients(40));
		expect(await mlflow.files(await onlyRun(jobs.curves))).toContain("curves.svg");
		for (const [cell, wrong, column] of [
			["53.5", "heavy", "weight (kg)"],
			["02-11", "02-31", "admitted"],
			["\n38,", "\n,", "days"],
		]) {
			const { error } = await mlflow.predict("models:/althing-boosted/1", patients(2).replace(cell!, wrong!));
			expect(error).toMatch(/^Row 2 /);
			expect(error).toContain(column);
		}
	});

	it("has entered every request in the audit log, and sent no reason or batch size", async () => {
		const { entries } = await node.call("audit.entries", { types: ["egress.sent"], limit: 1000 });
		const entered = JSON.stringify(entries);
		expect(mlflow.gateway.seen.length).toBeGreaterThan(50);
		for (const { path, body } of mlflow.gateway.seen) {
			expect(entered, path).toContain(hash("sha256", body.length > 0 ? body : path));
			expect(body.toString()).not.toMatch(/patient 17|expectedBatch/);
		}
		expect(entered).not.toContain(SECRET);
		expect((await node.call("audit.entries", { types: ["model.exported"] })).entries).toHaveLength(4);
	});
});

describe.skipIf(IS_SKIPPED)("scripted jobs", () => {
	const login = { user: "node", passwordFile: "secret" };
	const scripted = () =>
		new ScriptedNode(node.directory, { url: mlflow.gateway.url, allowPrivate: true, login });

	it("leave no duplicate, though each change loses its answer once and the node forgets everything", async () => {
		const lost = new Set<string>();
		mlflow.gateway.fault = ({ path, body }) => {
			const request = path + body.toString();
			if (/search|get-by-name|artifacts/.test(path) || lost.has(request)) return undefined;
			lost.add(request);
			return "lose the answer";
		};
		const site = scripted();
		const job = site.add("lossy", { history: rounds(180) });
		do await site.start();
		while ((await site.tried(job)).state === "retrying" && lost.size < 20);
		expect(lost.size).toBe(9);
		site.change(job, { history: rounds(180) });
		await site.start();
		expect(await site.tried(job)).toMatchObject({ state: "sent", rounds: 180 });
		expect(await mlflow.history(await onlyRun(job), "epsilon")).toHaveLength(180);
		expect(await mlflow.versions("althing-lossy")).toHaveLength(1);
	});

	it("keep one run through failure and resumption, and get a late signature", async () => {
		const site = scripted();
		const job = site.add("resumed", { state: "failed" });
		for (const [state, status] of [
			["failed", "FAILED"],
			["running", "RUNNING"],
			["completed", "FINISHED"],
		] as const) {
			site.change(job, { state });
			await site.start();
			await site.tried(job);
			expect((await onlyRun(job)).info.status).toBe(status);
		}
		const run = await onlyRun(job);
		const unsigned = await mlflow.files(run);
		site.signature = { statement: "signed", signature: "00".repeat(64), publicKey: "58".padEnd(64, "6") };
		site.events.publish({ type: "federation.signed", data: { jobId: job } });
		await expect.poll(() => mlflow.files(run), PATIENCE).toHaveLength(unsigned.length + 3);
		expect(await mlflow.versions("althing-resumed")).toHaveLength(1);
	});

	it("end their run though files are refused, retry by themselves, and leave deleted things deleted", async () => {
		mlflow.gateway.fault = ({ path }) => (path.includes("artifacts") ? 413 : undefined);
		const site = scripted();
		const job = site.add("large");
		const entering = vi.spyOn(site, "append");
		const tracking = await site.start();
		expect(await site.tried(job)).toMatchObject({
			state: "retrying",
			reason: expect.stringContaining("size limit"),
		});
		const { info } = await onlyRun(job);
		expect(info.status).toBe("FINISHED");
		mlflow.gateway.fault = works;
		await expect.poll(() => tracking.status(), PATIENCE).toMatchObject({ jobs: [{ state: "sent" }] });
		expect(JSON.stringify(entering.mock.calls).match(/model\.exported/g)).toHaveLength(1);
		await mlflow.ask("model-versions/delete", { name: "althing-large", version: "1" }, "DELETE");
		await site.start();
		await site.tried(job);
		expect(await mlflow.versions("althing-large")).toEqual([]);
		await mlflow.ask("runs/delete", { run_id: info.run_id });
		await site.start();
		expect((await site.tried(job)).reason).toContain("deleted");
		await onlyRun(job);
	});

	it("send nothing without noise, or from a model of unknown origin, or that was not accepted here", async () => {
		const site = scripted();
		const from = (start: string) => ({ spec: { ...SPEC, model: { start } }, state: "running" }) as const;
		site.add("refused", { decision: "rejected", state: "aborted" });
		site.add("question", { technique: "query", tracked: undefined });
		const exact = site.add("exact", { promise: undefined });
		const child = site.add("child", from(exact));
		const imported = site.add("imported", from("ab".repeat(32)));
		const jobs = [
			exact,
			child,
			imported,
			site.add("grandchild", from(child)),
			site.add("tuned", from(imported)),
		];
		mlflow.gateway.seen.length = 0;
		await site.start();
		for (const job of jobs) expect((await site.tried(job)).state).toBe("withheld");
		expect(mlflow.gateway.seen).toEqual([]);
		await site.start({ publicModels: ["ab".repeat(32)] });
		const states = await Promise.all(jobs.map(async (job) => (await site.tried(job)).state));
		expect(states).toEqual(["withheld", "withheld", "sent", "withheld", "sent"]);
	});

	it("send the metrics of a job without noise if the operator allows it, and never its model", async () => {
		const site = scripted();
		const namedMetrics = [..."abcdefghijklmno", "odd//name/"].map((name) => ({ name, value: 2 }));
		const history = rounds(100).map((view) => ({ ...view, namedMetrics }));
		history[0] = { ...history[0]!, survivors: ["a"] };
		const flower = { runConfig: { lr: 0.1 }, trainConfig: { "weight (kg)": 70 } };
		const spec = { ...SPEC, model: { kind: "trainer", start: "ab".repeat(32), flower } };
		// It has stopped early. A history that is rebuilt has other times.
		const finalEvaluation = { ...history[99]!, finishedAt: new Date(0).toISOString() };
		const job = site.add("exact", { promise: undefined, spec, history, finalEvaluation });
		const withheld = [
			site.add("alone", { promise: undefined, singleOrganization: true }),
			site.add("gossip", { promise: undefined, localMetrics: true }),
			site.add("heir", { spec: { ...SPEC, model: { start: job } } }),
		];
		await site.start();
		expect((await site.tried(job)).reason).toContain("mlflow.exactMetrics");

		mlflow.gateway.seen.length = 0;
		await site.start({ exactMetrics: true });
		expect(await site.tried(job)).toMatchObject({ state: "sent", reason: expect.stringContaining("stays") });
		for (const other of withheld) expect((await site.tried(other)).state).toBe("withheld");
		expect(mlflow.gateway.seen.filter(({ path }) => /artifacts|model/.test(path))).toEqual([]);

		const run = await onlyRun(job);
		const steps = Array.from({ length: 99 }, (_, i) => i + 2);
		expect(await mlflow.history(run, "accuracy")).toEqual(steps.map((step) => [step, 0.5]));
		expect(await mlflow.history(run, "trainer_odd  name ")).toHaveLength(99);
		expect(await mlflow.history(run, "epsilon")).toEqual([]);
		expect(run).toMatchObject({
			info: { status: "FINISHED" },
			data: { tags: expect.arrayContaining([{ key: "privacy_unit", value: "none" }]) },
		});
		expect(run.data.params).toContainEqual({ key: "model.flower.runConfig.lr", value: "0.1" });
		expect(run.data.params).toContainEqual({ key: "model.flower.trainConfig", value: '{"weight (kg)":70}' });
	});

	it("send no figures of gossip, no personal model, and a trainer's weights without a version", async () => {
		const site = scripted();
		await site.start();
		const runOf = async (keys: JsonObject, given: Partial<JobDetail> = {}) => {
			const job = site.add("unregistered", { ...given, spec: { ...SPEC, ...keys } });
			expect((await site.tried(job)).state).toBe("sent");
			return onlyRun(job);
		};
		const { data } = await runOf(
			{ training: { schedule: "gossip" } },
			{ state: "running", localMetrics: true },
		);
		expect(data.metrics.map(({ key }) => key).sort()).toEqual([
			"bytes_received",
			"bytes_sent",
			"contributors",
			"epsilon",
		]);
		for (const method of ["clustered", "fedper"])
			expect(await mlflow.files(await runOf({ personalization: { method } }))).toEqual([]);
		expect(await mlflow.files(await runOf({ model: { kind: "trainer" } }))).toEqual(["model.safetensors"]);
		expect(await mlflow.versions("althing-unregistered")).toEqual([]);
	});

	it("send nothing to a private address unless allowed, or when the audit log fails", async () => {
		const site = scripted();
		mlflow.gateway.seen.length = 0;
		await expect((await site.start({ allowPrivate: false })).test()).rejects.toMatchObject({
			code: "egress.address_refused",
		});
		site.append = () => Promise.reject(new Error("disk full"));
		await expect((await site.start()).test()).rejects.toThrow("disk full");
		expect(mlflow.gateway.seen).toEqual([]);
	});

	it("tell what is wrong with a server or an experiment", async () => {
		const tracking = await scripted().start({ experiment: "local files" });
		const expectFailure = (code: string) => expect(tracking.test()).rejects.toMatchObject({ code });
		const experiment = await mlflow.ask<object>("experiments/create", {
			name: "local files",
			artifact_location: join(fleet.base, "local"),
		});
		await expectFailure("mlflow.no_artifact_proxy");
		await mlflow.ask("experiments/delete", experiment);
		await expectFailure("mlflow.deleted_experiment");
		for (const [status, reason] of [
			[200, "bad_answer"],
			[302, "bad_answer"],
			[403, "not_permitted"],
			[503, "unavailable"],
		] as const) {
			mlflow.gateway.fault = () => status;
			await expectFailure(`mlflow.${reason}`);
		}
	});
});
