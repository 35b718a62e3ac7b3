/** The node's and the worker's halves of the cluster, joined by pipes instead of Ray. */

import { chmod, mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { PassThrough } from "node:stream";
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { clusterChecks } from "#node/data/cluster/checks.ts";
import { Cluster, IDLE_MS, TASKS_PER_CPU } from "#node/data/cluster/cluster.ts";
import { type Driver, RayDriver, type Reply } from "#node/data/cluster/driver.ts";
import { framesOf, writeFrame } from "#node/data/cluster/frames.ts";
import { serveMapTasks } from "#node/data/cluster/mapProcess.ts";
import { schemaFrom } from "#node/data/declarations.ts";
import { listFolder } from "#node/data/sources/folders/listing.ts";
import { DataStreams } from "#node/data/streaming/streams.ts";
import type { RegisteredStream } from "#node/data/streaming/streamTasks.ts";
import { VALUE_STEPS } from "#src/privacy/kernel/cells.ts";
import { SETTINGS } from "../reading.ts";
import { mockBucket } from "../s3/mockBucket.ts";

const root = await mkdtemp(join(tmpdir(), "althing-cluster-"));
const folder = join(root, "visits");
const config = { address: "127.0.0.1:1", keyFile: join(root, "key"), python: join(root, "python") };
const COUNT = { kind: "count", where: [{ column: "ill", equals: "yes" }], privacy: { epsilon: 1 } };
const streams = new DataStreams();
const { signal } = new AbortController();
const endings: (() => Promise<void>)[] = [];
let set: RegisteredStream;

const writePart = (part: number, age = `2${part}`) =>
	writeFile(join(folder, `${part}.csv`), `age,ill\n${age},yes\n3${part},no\n4${part},yes\n`);
const count = async () => (await streams.sums(set, COUNT as never)).totals[0]! / VALUE_STEPS;
const checks = (cluster: Cluster, late?: AbortSignal) => clusterChecks(cluster, [set], late);

function mapProcess(keyFile = config.keyFile, build?: string): (box: Uint8Array) => Promise<Reply> {
	const [input, output] = [new PassThrough(), new PassThrough()];
	const served = serveMapTasks(input, output, keyFile, build);
	endings.push(() => {
		input.end();
		return served;
	});
	const frames = framesOf(output)[Symbol.asyncIterator]();
	let last = frames.next();
	return async (box) => {
		last = last.then(() => {
			writeFrame(input, {}, box);
			return frames.next();
		});
		const { header, body } = (await last).value;
		return { ...header, host: "w1", box: body };
	};
}
const worker = mapProcess();

function clusterOf(run: Driver["run"], more: Partial<Driver> = {}): Cluster {
	const workers = async () => [{ id: "ab", host: "w1", cpus: 1 }];
	const cluster = new Cluster(config, () => ({
		hasEnded: false,
		workers,
		run,
		close: async () => {},
		...more,
	}));
	streams.folders.useExecutor(cluster);
	onTestFinished(() => cluster.stop());
	return cluster;
}

const untilCanceled: Driver["run"] = (_, signal) =>
	new Promise((_, reject) => signal.addEventListener("abort", () => reject(signal.reason)));

beforeAll(async () => {
	await mkdir(folder);
	for (const part of [0, 1, 2]) await writePart(part);
	await writeFile(config.keyFile, "1".repeat(64), { mode: 0o600 });
	await writeFile(join(root, "other"), "2".repeat(64), { mode: 0o600 });
	const description = schemaFrom({
		name: "visits",
		label: { kind: "class", column: "ill", classes: ["no", "yes"] },
		features: { scale: "unit", columns: { age: { kind: "number", bounds: [0, 120] } } },
	});
	const common = { description, settings: SETTINGS, splitKey: new Uint8Array(32), split: "cells" } as const;
	const surveyed = await streams.survey({ ...common, location: { kind: "file", path: folder } });
	const { location, trainingRows, heldOutRows } = surveyed;
	set = { ...common, location, trainingRows, heldOutRows };
}, 60_000);
afterEach(() => void vi.useRealTimers());
afterAll(async () => {
	await Promise.all([streams.stop(), ...endings.map((end) => end())]);
	await rm(root, { recursive: true });
});

describe("a pass on a cluster", { tags: "slow", timeout: 60_000 }, () => {
	it("counts each record once when tasks are repeated, and shows its progress", async () => {
		clusterOf(async (box) => {
			expect(streams.folders.progress()).toMatchObject([{ path: folder, runsOn: "ray", files: 3 }]);
			await worker(box);
			return worker(box);
		});
		expect(await count()).toBe(6);
		expect(streams.folders.progress()).toEqual([]);
		expect(await checks(clusterOf(worker))).toMatchObject([{ state: "ok" }, { state: "ok" }]);
	});

	it("registers and checks a folder on S3, without the node's data directory", async () => {
		const cluster = clusterOf(worker);
		const bucket = await mockBucket({
			"visits/0.csv": "age,ill\n1,yes\n2,no\n",
			"visits/1.csv": "age,ill\n3,yes\n",
		});
		const settings = { ...SETTINGS, remote: {} };
		const { location } = await streams.survey({ ...set, settings, location: bucket.folder });
		const onS3 = { ...set, location, settings: { ...settings, copiesFolder: join(root, "absent") } };
		expect((await streams.sums(onS3, COUNT as never)).totals[0]).toBe(2 * VALUE_STEPS);
		const check = async () => (await clusterChecks(cluster, [onS3]))[1];
		bucket.requests.length = 0;
		expect(await check()).toMatchObject({ state: "ok" });
		expect.soft(bucket.requests.map(({ headers }) => headers.range)).toEqual(["bytes=0-0"]);
		await chmod(bucket.folder.credentialsFile, 0o644);
		expect(await check()).toMatchObject({ state: "failed", detail: expect.stringContaining("chmod") });
	});

	it.each(["a worker", "the node"])("is not ready for a query if %s cannot read from S3", async (reader) => {
		streams.folders.useExecutor(reader === "a worker" ? clusterOf(worker) : undefined);
		const { folder, faults, objects } = await mockBucket({ "visits/ward=SECRET/0.csv": "age\n1\n" });
		const settings = { ...SETTINGS, remote: {} };
		const location = { kind: "folder", path: folder.path, files: await listFolder(folder, settings) };
		const ready = () =>
			streams.folders.requireReady({ ...set, settings, location } as RegisteredStream, { signal });
		await ready();
		faults.push((response) => response.writeHead(400).end("<Code>ExpiredToken</Code>"));
		await expect(ready()).rejects.toThrow("Renew");
		faults.push((response) => response.writeHead(404).end("<Code>NoSuchBucket</Code>"));
		await expect(ready()).rejects.toThrow("NoSuchBucket");
		delete objects["visits/ward=SECRET/0.csv"];
		await expect(ready()).rejects.toThrow("ward=*/0.csv has changed");
	});

	it("refuses other file contents, in an error that Ray cannot read", async () => {
		const seen: Uint8Array[] = [];
		const cluster = clusterOf(async (box) => {
			const reply = await worker(box);
			seen.push(box, reply.box);
			return reply;
		});
		onTestFinished(() => writePart(2));
		await writePart(2, "99");
		await expect(count()).rejects.toMatchObject({
			code: "data.changed",
			message: expect.stringContaining("w1"),
		});
		expect(Buffer.concat(seen).toString("latin1")).not.toMatch(/visits|changed/);
		await rm(join(folder, "2.csv"));
		await expect(streams.folders.requireReady(set, { signal })).rejects.toThrow("2.csv is gone");
		expect((await checks(cluster))[1]).toMatchObject({
			state: "failed",
			detail: expect.stringContaining("visits"),
		});
	});

	it.each([
		["cluster.other_key", () => mapProcess(join(root, "other"))],
		["cluster.bad_key_file", () => mapProcess("")],
		["cluster.other_build", () => mapProcess(config.keyFile, "0".repeat(12))],
		["cluster.task_lost", () => async (box: Uint8Array) => ({ host: "", fault: "lost", box }) as const],
	])("fails with %s instead of reading locally, and doctor says so", async (code, start) => {
		const cluster = clusterOf(start());
		const error = await count().catch((error) => error);
		expect(error.code).toBe(code);
		await expect(streams.folders.requireReady(set, { signal })).rejects.toMatchObject({ code });
		expect((await checks(cluster))[1]).toMatchObject({ state: "failed", detail: error.message });
	});

	it("refuses one task's answer in another's place", async () => {
		let first: Promise<Reply> | undefined;
		clusterOf((box) => (first ??= worker(box)));
		await expect(count()).rejects.toMatchObject({ code: "cluster.not_authentic" });
	});

	it("runs a bounded number of tasks ahead, and cancels them", async () => {
		const run = vi.fn(untilCanceled);
		const cluster = clusterOf(run);
		await cluster.workers();
		const ending = new AbortController();
		const mapped = cluster.map(new Array(100).fill({}), () => {}, ending.signal);
		await expect.poll(() => run.mock.calls.length).toBe(TASKS_PER_CPU);
		ending.abort();
		await expect(mapped).rejects.toThrow();
		expect(run.mock.calls.map(([, { aborted }]) => aborted)).toEqual(new Array(TASKS_PER_CPU).fill(true));
	});

	it("ends an idle driver, and starts none after the node has stopped", async () => {
		vi.useFakeTimers();
		const close = vi.fn(async () => {});
		const cluster = clusterOf(worker, { close });
		await cluster.workers();
		vi.advanceTimersByTime(IDLE_MS - 1);
		expect(close).not.toHaveBeenCalled();
		vi.advanceTimersByTime(1);
		expect(close).toHaveBeenCalledOnce();
		await cluster.stop();
		await expect(count()).rejects.toMatchObject({ code: "data.pass_ended" });
	});

	it("has doctor report a silent worker, and a cluster without any", async () => {
		const late = new AbortController();
		const silent = clusterOf((box, signal) => {
			queueMicrotask(() => late.abort());
			return untilCanceled(box, signal);
		});
		expect(await checks(silent, late.signal)).toMatchObject([{ state: "ok" }, { state: "failed" }]);
		expect(await checks(clusterOf(worker, { workers: async () => [] }))).toMatchObject([
			{ state: "warning" },
		]);
	});
});

describe("the driver's process", () => {
	it.each([
		["is missing", undefined, "cannot be started"],
		["exits, and has not seen the node's secrets", 'printf "$ALTHING_PASSPHRASE"', "its driver has ended"],
		["prints a banner", "echo Welcome to Python", "malformed"],
		["stays silent", "read line", "two minutes"],
	])("fails a pass if it %s", async (_, script, message) => {
		if (script !== undefined) await writeFile(config.python, `#!/bin/sh\n${script}\n`, { mode: 0o700 });
		vi.stubEnv("ALTHING_PASSPHRASE", "a passphrase");
		vi.useFakeTimers();
		const driver = new RayDriver(config);
		vi.unstubAllEnvs();
		const answered = driver.run(new Uint8Array(), new AbortController().signal);
		vi.advanceTimersByTime(message === "two minutes" ? 120_000 : 119_999);
		await expect(answered).rejects.toThrow(message);
		await driver.close();
	});
});
