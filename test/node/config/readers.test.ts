/** The number of a folder's readers, and the size of the pool on which they read. */
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { expect, it } from "vitest";
import { poolWarning, readersOf } from "#node/config/readers.ts";
import { scratch } from "../data/files/tables.ts";

const GiB = 2 ** 30;
const { folder, saved } = scratch();
const script = new URL("../../../bin/threadPool.mjs", import.meta.url).href;
const { sizeThreadPool } = await import(script);

function poolOf(args: string[], environment: NodeJS.ProcessEnv = {}): number {
	sizeThreadPool(args, environment);
	return Number(environment.UV_THREADPOOL_SIZE);
}

it.each([
	["its cores", 256 * GiB, 0, 64],
	["its cores without a limit", 256 * GiB, 2 ** 64, 64],
	["its memory", 10 * GiB, 0, 12],
	["its memory, at the edge", 10 * GiB - 1, 0, 11],
	["its container", 256 * GiB, 2 * GiB, 2],
	["one at least", 256 * GiB, GiB / 2, 1],
])("bounds a machine's readers by %s", (_, bytes, limitBytes, readers) => {
	expect(readersOf({ engineMemoryMiB: 512 }, { cores: 64, bytes, limitBytes })).toBe(readers);
});

it("takes the operator's number of readers", () => {
	expect(readersOf({ engineMemoryMiB: 2 ** 20, parallelFiles: 200 })).toBe(200);
});

it.each([
	"data:\n  streaming:\n    # parallelFiles: 3\n    parallelFiles: 40 # of 64 cores\n",
	'{"data":{"streaming":{"parallelFiles":40}}}',
	Buffer.from("\ufeffdata: { streaming: { parallelFiles: 40 } }", "utf16le"),
])("sizes the pool by parallelFiles: %#", (text) => {
	expect(poolOf(["start", "--init", "--config", saved(text)])).toBe(48);
});

it("finds the configuration in the data directory", () => {
	writeFileSync(join(folder, "node.yaml"), "data: { streaming: { parallelFiles: 256 } }");
	expect(poolOf(["--json", "--data-dir", folder, "start"])).toBe(264);
	expect(poolOf(["train", "table.csv"], { ALTHING_DATA_DIR: folder })).toBe(264);
	expect(poolOf(["start", `--data-dir=${folder}/new`])).toBe(availableParallelism() + 8);
	expect(poolOf(["map-worker"], { ALTHING_DATA_DIR: folder })).toBe(9);
});

it("leaves the operator's size, and other commands, alone", () => {
	expect(poolOf(["start"], { UV_THREADPOOL_SIZE: "2" })).toBe(2);
	expect(poolOf(["testnet"])).toBeNaN();
});

it("warns if the readers fill the pool", () => {
	expect(poolWarning(3, {})).toBeUndefined();
	expect(poolWarning(4, {})).toContain("UV_THREADPOOL_SIZE to 12");
	expect(poolWarning(4, { UV_THREADPOOL_SIZE: "5" })).toBeUndefined();
});

it.runIf(process.platform === "linux")("sizes the pool before its first use", () => {
	const counting = saved(`const { readdirSync, readFileSync } = require("node:fs");
		const nameOf = (id) => readFileSync("/proc/self/task/" + id + "/comm", "utf8");
		if (require("node:worker_threads").isMainThread)
			process.on("exit", () => console.log(readdirSync("/proc/self/task").filter((id) => /^libuv/.test(nameOf(id))).length));`);
	const program = join(import.meta.dirname, "../../../bin/althing.mjs");
	const config = saved("data: { streaming: { parallelFiles: 20 } }");
	// It ends at the missing passphrase file, after its first file call.
	const command = `"$@" start --config ${config} --passphrase-file ${folder}/none 2>/dev/null || true`;
	const args = ["-c", command, "sh", process.execPath, "--require", counting, program];
	const output = execFileSync("sh", args, { env: { ...process.env, UV_THREADPOOL_SIZE: undefined } });
	expect(Number(output)).toBe(28);
});
