/** Commands that need real ports or the real cost of a passphrase. test/simulated/cli/local.test.ts has the others. */
import { appendFile, chmod, mkdtemp, rm, stat, writeFile } from "node:fs/promises";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { exitCodes } from "#node/cli/common/exitCodes.ts";
import { loadConfig } from "#node/config/loadConfig.ts";
import { openKeystore } from "#node/keystore/keystore.ts";
import { runCli } from "./cli.ts";

let directory: string;
beforeEach(async () => {
	directory = await mkdtemp(join(tmpdir(), "althing-local-"));
});
afterEach(() => rm(directory, { recursive: true, force: true }));
const env = { ALTHING_PASSPHRASE: "correct horse" };

describe("init", () => {
	it("makes a closed directory with a configuration that loads and keys that open", {
		tags: "slow",
	}, async () => {
		const data = join(directory, "node");
		const run = await runCli(["init", "--organization", 'Clinic "A": #1', "--data-dir", data, "--json"], {
			env,
		});
		expect([run.code, run.stderr]).toEqual([exitCodes.ok, ""]);
		const { peer } = JSON.parse(run.stdout);
		expect((await stat(data)).mode & 0o777).toBe(0o700);
		expect((await loadConfig(join(data, "node.yaml"))).organization.name).toBe('Clinic "A": #1');
		expect(await openKeystore({ directory: data, passphrase: env.ALTHING_PASSPHRASE })).toMatchObject({
			peer,
		});
		expect(run.stdout).not.toContain(env.ALTHING_PASSPHRASE);

		const again = await runCli(["init", "--organization", "B", "--data-dir", data], { env });
		expect(again.code).toBe(exitCodes.failed);
		expect(again.stderr).toContain("config.exists");
		expect((await loadConfig(join(data, "node.yaml"))).organization.name).toBe('Clinic "A": #1');
	});
});

describe("start", () => {
	it("needs the passphrase, and ends with the daemon's exit code without", async () => {
		const run = await runCli(["start", "--data-dir", directory]);
		expect(run.code).toBe(77);
		expect(run.stderr).toContain("keystore.no_passphrase");
	});
});

describe("doctor", () => {
	it("fails where another program has the node's port", { tags: "slow" }, async () => {
		const data = join(directory, "node");
		await runCli(["init", "--organization", "A", "--data-dir", data], { env });
		const server = createServer();
		await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
		const { port } = server.address() as { port: number };
		await appendFile(join(data, "node.yaml"), `network: {listen: [/ip4/127.0.0.1/tcp/${port}]}\n`);
		const run = await runCli(["doctor", "--data-dir", data]);
		server.close();
		expect(run.code).toBe(exitCodes.failed);
		expect(run.stdout).toContain(`failed   peer-to-peer port: Port ${port} is already in use`);
	});

	it("fails where another program has the health port or the admin port", { tags: "slow" }, async () => {
		const server = createServer();
		await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
		const { port } = server.address() as { port: number };
		await writeFile(
			join(directory, "node.yaml"),
			`organization: {name: A}\nnetwork: {listen: []}\nhealth: {port: ${port}}\nrpc: {http: {port: ${port}}}\n`,
			{ mode: 0o600 },
		);
		const { stdout } = await runCli(["doctor", "--data-dir", directory]);
		server.close();
		expect(stdout).toMatch(/failed {3}health port: Port \d+ on 127.0.0.1 is in use.*\n.*set health\.port/);
		expect(stdout).toMatch(/failed {3}admin port: .*\n.*set rpc\.http\.port/);
	});

	it("finds nothing wrong with a fresh directory, and what is wrong with a broken one", {
		tags: "slow",
	}, async () => {
		const data = join(directory, "node");
		await runCli(["init", "--organization", "A", "--data-dir", data, "--loopback"], { env });
		const healthy = await runCli(["doctor", "--data-dir", data, "--json"]);
		expect(healthy.code).toBe(exitCodes.ok);
		expect(JSON.parse(healthy.stdout)).toMatchObject({ healthy: true });
		await chmod(join(data, "keystore"), 0o644);
		await writeFile(join(data, "node.yaml"), "organisation: {}\n");
		const broken = await runCli(["doctor", "--data-dir", data, "--json"]);
		expect(broken.code).toBe(exitCodes.failed);
		const failed = JSON.parse(broken.stdout).checks.filter(
			({ state }: { state: string }) => state === "failed",
		);
		expect(failed.map(({ name }: { name: string }) => name)).toEqual(["keys", "configuration"]);
		expect(failed[1].detail).toContain("organisation");
	});
});
