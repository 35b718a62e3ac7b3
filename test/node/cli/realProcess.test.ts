/** What only a real process shows: signals, pipes and exit codes. test/simulated/cli has the commands' other tests. */
import { spawn } from "node:child_process";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { exitCodes } from "#node/cli/common/exitCodes.ts";
import { builtProgram } from "#scripts/builtPackage.ts";
import { type Harness, startHarness } from "../rpc/harness.ts";
import { runCli, startCli } from "./cli.ts";

let harness: Harness;
beforeAll(async () => {
	harness = await startHarness({ http: { host: "127.0.0.1", port: 0 } });
});
afterAll(() => harness.stop());

const here = (...args: string[]) => startCli([...args, "--data-dir", harness.directory]);

async function writeInput(name: string, text: string): Promise<string> {
	const path = join(harness.directory, name);
	await writeFile(path, text);
	return path;
}

it("prints its version and commit", async () => {
	const version = await runCli(["--version"]);
	expect(version.stdout).toMatch(/^\d+\.\d+\.\d+(-dev\.\d+)?\n$/);
	expect(version.stderr).toMatch(/^commit ([0-9a-f]{12}( with local changes)?|unknown)\n$/);
});

it("reaches a node over HTTP", async () => {
	const token = await writeInput("auditor.token", await harness.token("auditor"));
	const { url = "" } = harness.server.addresses;
	const shown = await runCli(["status", "--url", url, "--token-file", token, "--json"]);
	expect(JSON.parse(shown.stdout)).toMatchObject({ organization: "Clinic A" });
});

it("says that no node is running if its socket is missing", async () => {
	const { code } = await here("job", "ls", "--socket", join(harness.directory, "none.sock")).ended;
	expect(code).toBe(exitCodes.notRunning);
});

it("writes all of a long result into a pipe, without color codes", { tags: "slow" }, async () => {
	const many = await writeInput("many.csv", `a,b\n${"1,2\n".repeat(40_000)}`);
	const { outputs } = JSON.parse((await here("model", "predict", "job-0001", many, "--json").ended).stdout);
	expect(outputs).toHaveLength(40_000);

	const headless = await writeInput("headless.csv", "1.000001,2.000001\n".repeat(130_000));
	const { stdout } = await here("model", "predict", "job-0001", headless).ended;
	const lines = stdout.trimEnd().split("\n");
	expect([lines.length, lines.at(-1)]).toEqual([130_001, expect.stringMatching(/^130000 +1 +0.25 +0.75$/)]);
	expect(stdout.includes("\u001b")).toBe(false);
});

describe("job watch", () => {
	it("ends by Ctrl-C", async () => {
		const cli = here("job", "watch", "job-0");
		await cli.printed("running");
		cli.signal("SIGINT");
		expect((await cli.ended).code).toBe(exitCodes.interrupted);
	});

	it("ends with the npx that runs it, which passes no signal on", async () => {
		// As npx does: a shell between it and the command, which is gone when npx is ended.
		const program = `"${process.execPath}" "${builtProgram("althing.mjs")}" --data-dir "${harness.directory}" job watch job-0`;
		const npx = spawn("sh", ["-c", `${program} & wait`], {
			env: { PATH: process.env.PATH ?? "", npm_lifecycle_event: "npx" },
		});
		const output = createInterface({ input: npx.stdout })[Symbol.asyncIterator]();
		expect((await output.next()).value).toBe("running");
		npx.kill("SIGKILL");
		// Its output closes when the last process that holds it has ended.
		expect((await output.next()).done).toBe(true);
	});
});
