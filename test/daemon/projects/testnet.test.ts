/** `althing testnet --flower` and `--flare`, as a person runs them, in a network without an outside route. */
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { delimiter, join } from "node:path";
import { describe, expect, it } from "vitest";
import { builtProgram } from "#scripts/builtPackage.ts";
import { ISOLATED } from "#testnet/ray/isolation.ts";
import { stampFiles } from "#testnet/trainer/workFolder.ts";
import { useFlower } from "../flower/flowerProcesses.ts";

const TEST_MS = 600_000;
const PAIR = join(import.meta.dirname, "pair");
const FLARE = join(import.meta.dirname, "flare");
const { packages, scratch, canRun } = useFlower(process.env.ALTHING_FLOWER_PACKAGES);

function runTestnet(...args: string[]) {
	const command = [...ISOLATED, process.execPath, builtProgram("althing.mjs"), "testnet", ...args];
	const env = { ...process.env, PYTHONPATH: packages.join(delimiter), TMPDIR: scratch() };
	return spawnSync("env", command, { env, encoding: "utf8", timeout: TEST_MS });
}

async function readParameters(out: string): Promise<number[]> {
	const file = await readFile(join(out, "model.safetensors"));
	const values = Uint8Array.from(file.subarray(8 + Number(file.readBigUInt64LE())));
	return [...new Float32Array(values.buffer)];
}

describe.skipIf(!canRun)("the testnet", { timeout: TEST_MS }, () => {
	it("runs a Flower project with each node's partition, and leaves its folder alone", async () => {
		const [out, before] = [join(scratch(), "flower"), await stampFiles(PAIR)];
		const { status, stdout } = runTestnet(
			"--flower",
			PAIR,
			"--client-args=--step {partition-id}",
			"--out",
			out,
		);
		expect(status, stdout).toBe(0);

		// The steps are 0, 1 and 2, times the 10 in the project's factor.txt.
		expect(await readParameters(out)).toEqual([20, 20, 20]);
		expect(stdout).toMatch(/^2\/2 +3 .*loss 10$/m);
		expect(stdout).toMatch(/metrics +loss 20/);
		expect(stdout).toContain("althing data add pair trainer://pair --records COUNT");
		expect(await readFile(join(out, "partition-2/fits.txt"), "utf8")).toBe("2");
		expect(await readFile(join(out, "model-card.md"), "utf8")).not.toContain("sum of two");
		expect(existsSync(join(out, "partition-2/factor.txt"))).toBe(false);
		expect(await stampFiles(PAIR)).toEqual(before);
	});

	it("runs a FLARE project on the sites that it states, with the arguments of its job", async () => {
		const out = join(scratch(), "flare");
		const { status, stdout } = runTestnet("--flare", FLARE, "--out", out, "--", "--num_rounds", "3");
		expect(status, stdout).toBe(0);
		expect(stdout).toMatch(/^3\/3 +2 .*number 1\.5$/m);
		expect(await readParameters(out)).toEqual([4.5, 4.5]);
	});

	it("stops with the traceback of a client that raises", () => {
		const { status, stdout } = runTestnet("--flower", PAIR, "--nodes", "2", "--client-args=--fails");
		expect(status).toBe(1);
		expect(stdout).toMatch(
			/The testnet failed[\s\S]*Traceback[\s\S]*client\.py", line \d+, in fit[\s\S]*no such column/,
		);
	});
});
