/** Moments at which ending a thread would abort the whole process. */
import { globSync, readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { createWorkerPool } from "#node/workers/workerPool.ts";

function started(script: string, task: unknown) {
	const word = new Int32Array(new SharedArrayBuffer(4));
	const pool = createWorkerPool({ script: new URL(script, import.meta.url), threads: 1, workerData: word });
	const caller = new AbortController();
	const running = pool.run(task, { signal: caller.signal });
	const abort = async () => {
		caller.abort();
		await expect(running).rejects.toMatchObject({ code: "workers.aborted" });
	};
	return { word, pool, abort };
}

test("a training without end is aborted in the middle of a step, and the process lives on", {
	tags: "slow",
}, async () => {
	const { word: steps, pool, abort } = started("./descendingWorker.ts", Number.POSITIVE_INFINITY);
	await expect.poll(() => Atomics.load(steps, 0), { timeout: 60_000 }).toBeGreaterThan(0);
	await abort();
	await expect(pool.run(1)).resolves.toBeUndefined();
	await pool.stop();
});

test("a pool has not stopped while the thread of an aborted task still loads", async () => {
	const { word: stage, pool, abort } = started("./loadingWorker.ts", { kind: "echo" });
	await Atomics.waitAsync(stage, 0, 0).value;
	await abort();
	const stopped = pool.stop();
	Atomics.store(stage, 0, 2);
	Atomics.notify(stage, 0);
	await stopped;
	expect(stage[0]).toBe(3);
});

test("survives an abort while DuckDB reads a file", async () => {
	const { word: passes, pool, abort } = started("./readingWorker.ts", undefined);
	await Atomics.waitAsync(passes, 0, 0).value;
	await abort();
	await expect(pool.stop()).resolves.toBeUndefined();
});

test("tells a long call that its thread is to end, and waits for it", async () => {
	const { word: stage, pool, abort } = started("./patientWorker.ts", undefined);
	await Atomics.waitAsync(stage, 0, 0).value;
	await abort();
	await pool.stop();
	expect(stage[0]).toBe(2);
});

test("no script of a pool imports a module while it can be terminated", () => {
	// A streaming thread is never terminated.
	const files = globSync("node/**/*Worker.ts", { exclude: ["**/streamWorker.ts"] });
	const scripts = files.map((file) => ({ file, code: readFileSync(file, "utf8") }));
	const ofPools = scripts.filter(({ code }) => /^serveTasks\b/m.test(code));
	expect(ofPools.length).toBeGreaterThan(8);

	const unguarded = ofPools.filter(({ code }) => /(?<!uninterrupted\(\s*\(\) =>\s*)\bimport\(/.test(code));
	expect(unguarded.map(({ file }) => file)).toEqual([]);
});
