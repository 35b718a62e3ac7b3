/** The Python driver, with a module in place of Ray that runs each task in the driver's own process. */
import { chmod } from "node:fs/promises";
import { createServer } from "node:http";
import { join } from "node:path";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { RayDriver } from "#node/data/cluster/driver.ts";
import { isInstalled } from "#scripts/containers/programs.ts";
import { listen } from "../../integrations/alerts/receivers.ts";
import { folderOf } from "../s3/mockBucket.ts";

/** Like Ray 2.61, it reads its variables on import, and turns SIGTERM into SystemExit. */
const RAY = `
import json, os, signal, sys
from concurrent.futures import ThreadPoolExecutor
from types import SimpleNamespace
seen = {"pid": os.getpid(), **{k: os.getenv(k) for k in ["RAY_ENABLE_AUTO_CONNECT", "RAY_USAGE_STATS_ENABLED"]}}
pool = ThreadPoolExecutor(1)
def init(**_): signal.signal(signal.SIGTERM, lambda number, _: sys.exit(number))
def nodes(): return [dict(NodeID="ab", NodeManagerHostname=json.dumps(seen), Alive=True, Resources={"CPU": 1})]
def remote(**_):
    return lambda step: SimpleNamespace(remote=lambda box: SimpleNamespace(future=lambda: pool.submit(step, box)))
`;
/** Greets, and answers each task with its own bytes. */
const MAP_PROCESS = "#!/bin/sh\nprintf '\\0\\0\\0\\2\\0\\0\\0\\0{}'\nexec cat\n";

async function connected() {
	const folder = await folderOf({ "ray.py": RAY, althing: MAP_PROCESS });
	await chmod(join(folder, "althing"), 0o700);
	const address = `127.0.0.1:${await listen(createServer())}`;
	vi.stubEnv("PYTHONPATH", folder).stubEnv("PATH", `${folder}:${process.env.PATH}`);
	vi.stubEnv("RAY_USAGE_STATS_ENABLED", "1");
	const driver = new RayDriver({ address, python: "python3" });
	vi.unstubAllEnvs();
	onTestFinished(() => driver.close());
	return { driver, seen: JSON.parse((await driver.workers())[0]!.host) };
}

describe.runIf(isInstalled("python3"))("the Ray driver", { tags: "slow" }, () => {
	it("carries a task, and lets Ray neither start a cluster nor send statistics", async () => {
		const { driver, seen } = await connected();
		const { box } = await driver.run(Uint8Array.of(1, 2), new AbortController().signal);
		expect([...box]).toEqual([1, 2]);
		expect(seen).toMatchObject({ RAY_ENABLE_AUTO_CONNECT: "0", RAY_USAGE_STATS_ENABLED: "0" });
	});

	it.each(["SIGTERM", "SIGINT"])("ends after %s, so that no pass waits for it", async (signal) => {
		const { driver, seen } = await connected();
		process.kill(seen.pid, signal);
		await expect.poll(() => driver.hasEnded, { timeout: 8000 }).toBe(true);
		await expect(driver.workers()).rejects.toMatchObject({ code: "cluster.unreachable" });
	});
});
