/** Commands that root runs beside a service's data directory. */
import { existsSync } from "node:fs";
import {
	appendFile,
	chmod,
	chown,
	lchown,
	lstat,
	mkdir,
	mkdtemp,
	readdir,
	readFile,
	rm,
	symlink,
	writeFile,
} from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { runCli } from "../cli/cli.ts";
import { TEXT_MODEL, writeFiles } from "../encoders/tinyEncoders.ts";

const SERVICE = 10001;
const ENV = { ALTHING_PASSPHRASE: "a long passphrase", ALTHING_NEW_PASSPHRASE: "another passphrase" };
let base: string;
/** Root's own folder, with the file `secret` and the encoder `tiny`. */
let roots: string;

const althing = (directory: string, ...args: string[]) =>
	runCli(["--data-dir", directory, ...args], { env: ENV });

async function serviceFolder(name: string): Promise<string> {
	const path = join(base, name);
	await mkdir(path, { mode: 0o700 });
	await chown(path, SERVICE, SERVICE);
	return path;
}

async function plant(target: string, path: string): Promise<void> {
	await symlink(target, path);
	await lchown(path, SERVICE, SERVICE);
}

async function othersFiles(directory: string): Promise<string[]> {
	const names = await readdir(directory, { recursive: true });
	const owners = await Promise.all(names.map((name) => lstat(join(directory, name))));
	return names.filter((_, index) => owners[index]!.uid !== SERVICE);
}

async function expectUntouched(): Promise<void> {
	expect((await readdir(roots)).sort()).toEqual(["secret", "tiny"]);
	expect(await readFile(join(roots, "secret"), "utf8")).toBe("root's");
}

describe.skipIf(process.geteuid?.() !== 0)("root", { tags: "slow", timeout: 120_000 }, () => {
	beforeAll(async () => {
		base = await mkdtemp(join(tmpdir(), "althing-sudo-"));
		await chmod(base, 0o755);
		roots = join(base, "roots");
		await mkdir(roots, { mode: 0o700 });
		await writeFile(join(roots, "secret"), "root's", { mode: 0o600 });
		await writeFiles(join(roots, "tiny"), TEXT_MODEL);
	});
	afterAll(() => rm(base, { recursive: true }));

	it("leaves only the service's files, and runs its node as that user", async () => {
		const directory = await serviceFolder("node");
		const succeeds = async (...args: string[]) =>
			expect(await althing(directory, ...args), args.join(" ")).toMatchObject({ code: 0 });
		await succeeds("init", "--organization", "Clinic", "--loopback");
		await appendFile(join(directory, "node.yaml"), "\nlog: { rotateMiB: 1 }\n");
		await succeeds("encoder", "add", join(roots, "tiny"));
		await succeeds("start", "--detach");
		onTestFinished(async () => void (await althing(directory, "stop")));

		// The node's own log rotates while it runs.
		const log = join(directory, "node.log");
		await appendFile(log, "\n".repeat(2 ** 20));
		await succeeds("token", "create", "ada", "--role", "auditor");
		await succeeds("backup", join(base, "backup"));
		await succeeds("passphrase", "change");
		await expect
			.poll(() => readFile(`${log}.1`, "utf8"), { timeout: 10_000 })
			.toContain("althing is running");
		expect(await othersFiles(directory)).toEqual([]);

		await succeeds("stop");
		expect(await readFile(log, "utf8")).toMatch(/^\{.*stop/s);
	});

	it("copies no file into a backup that the service cannot read", async () => {
		const directory = join(base, "node");
		await plant(join(roots, "secret"), join(directory, "encoders", "bait"));
		expect((await althing(directory, "backup", join(base, "second"))).stderr).toContain(
			"lifecycle.data_directory",
		);
		expect(await readdir(base)).not.toContain("second");
	});

	it("changes a volume that its owner cannot reach from outside, but runs no node there", async () => {
		await mkdir(join(base, "volumes"), { mode: 0o700 });
		const directory = await serviceFolder("volumes/node");
		expect((await althing(directory, "init", "--organization", "Clinic")).stdout).toContain(directory);
		expect((await althing(directory, "init", "--organization", "Clinic")).stderr).toContain(
			`${directory}/node.yaml already`,
		);
		expect(await althing(directory, "encoder", "add", join(roots, "tiny"))).toMatchObject({ code: 0 });
		expect((await althing(directory, "start")).stderr).toContain(`cannot reach ${directory}`);
		expect(await othersFiles(directory)).toEqual([]);
	});

	it.each([
		["encoders", "", ["encoder", "add", "ROOTS/tiny"], "lifecycle.data_directory"],
		["node.log", "secret", ["start", "--detach"], "lifecycle.data_directory"],
		["admin.token", "secret", ["status"], "permission to read the access token"],
		["restore-unfinished", "", ["restore", "ROOTS/../backup"], "lifecycle.data_directory"],
	])("follows no link that the service has planted as %s", async (name, target, args, refusal) => {
		const directory = await serviceFolder(`with-${name}`);
		await plant(join(roots, target), join(directory, name));
		const { stderr } = await althing(directory, ...args.map((arg) => arg.replace("ROOTS", roots)));
		expect(stderr).toContain(refusal);
		await expectUntouched();
	});

	it("restores a backup that only root can read, as the owner", async () => {
		await mkdir(join(base, "mounts"), { mode: 0o700 });
		const directory = await serviceFolder("mounts/node");
		const { stdout, stderr } = await althing(directory, "restore", join(base, "backup"));
		expect(stdout, stderr).toContain(directory);
		const encodersIn = (parent: string) => readdir(join(parent, "encoders"), { recursive: true });
		expect(await encodersIn(directory)).toEqual(await encodersIn(join(base, "backup")));
		expect(await othersFiles(directory)).toEqual([]);
	});

	it("follows no link that is planted during a restore", async () => {
		const [directory, target] = [await serviceFolder("restored"), join(base, "target")];
		await mkdir(target, { mode: 0o700 });
		const restoring = althing(directory, "restore", join(base, "backup"));
		await vi.waitUntil(() => existsSync(join(directory, "keystore")), { timeout: 60_000, interval: 5 });
		await plant(target, join(directory, "encoders"));

		expect((await restoring).stderr).toContain("lifecycle.data_directory");
		expect(await readdir(target)).toEqual([]);
	});

	it("reads no linked node.yaml", async () => {
		const [directory, secret] = [await serviceFolder("linked"), join(base, "secret.yaml")];
		await writeFile(secret, "only-root-may-read: 1\n", { mode: 0o600 });
		await plant(secret, join(directory, "node.yaml"));

		const { stdout, stderr } = await althing(directory, "doctor");
		expect(stdout + stderr).toContain("Cannot read the configuration");
		expect(stdout + stderr).not.toContain("only-root-may-read");
	});

	it("follows no link that stands for the data directory", async () => {
		const link = join(await serviceFolder("home"), ".althing");
		await plant(roots, link);
		expect((await althing(link, "init", "--organization", "Clinic")).stderr).toContain(
			"root does not follow it",
		);
		await expectUntouched();
	});
});
