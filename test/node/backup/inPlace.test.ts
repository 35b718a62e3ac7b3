/** Where a restore can write, what it leaves if it is interrupted, and the commands around it. */
import { existsSync, watch, writeFileSync } from "node:fs";
import {
	chmod,
	chown,
	mkdir,
	mkdtemp,
	readdir,
	readFile,
	rm,
	stat,
	symlink,
	truncate,
	writeFile,
} from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { WEAK_PASSPHRASE_COST_FOR_TESTS as cost } from "#crypto/primitives/passphraseEncryption.ts";
import { backUp } from "#node/backup/backup.ts";
import { BackupFiles } from "#node/backup/backupFiles.ts";
import { restore } from "#node/backup/restore.ts";
import { createKeystore, openKeystore } from "#node/keystore/keystore.ts";
import { prepareDataDirectory, RESTORING_FILE } from "#node/lifecycle/dataDirectory.ts";
import { COLLECTIONS } from "#node/store/collection.ts";
import { CHANGE_KIND, openStore } from "#node/store/index.ts";
import { runCli } from "../cli/cli.ts";
import { watchSyncs } from "../store/powerCut.ts";

const passphrase = "correct horse";
const CONFIGURATION = "organization: {name: A}\n";
let base: string;
let [lost, backup, dataDirectory] = ["", "", ""];
let key: Uint8Array;
let blob: string;

beforeEach(async () => {
	base = await mkdtemp(join(tmpdir(), "althing-restore-"));
	onTestFinished(() => rm(base, { recursive: true }));
	[lost, backup, dataDirectory] = [join(base, "lost"), join(base, "backup"), join(base, "new")];
	await mkdir(dataDirectory);

	key = (await createKeystore({ directory: lost, passphrase, cost })).storeKey;
	await writeFile(join(lost, "node.yaml"), CONFIGURATION);
	await writeFile(join(lost, "tls.key"), "secret");
	const store = await openStore({ directory: join(lost, "store"), key });
	blob = await store.blobs.put(new Uint8Array([7]));
	// Every collection has had a value.
	for (const { name: collection, durability } of COLLECTIONS.values())
		for (const value of durability === "journal" ? [{}, undefined] : [])
			await store.journal.append(CHANGE_KIND, encodeCanonical({ collection, key: "gone", value }));
	await store.close();
	expect((await backUp(lost, backup)).otherFiles).toEqual(["tls.key"]);
});

async function expectWhole(directory: string): Promise<void> {
	const store = await openStore({
		directory: join(await prepareDataDirectory(directory), "store"),
		key,
		mustExist: true,
	});
	onTestFinished(() => store.close());
	expect(await store.blobs.get(blob)).toEqual(new Uint8Array([7]));
	expect(await store.audit.latest(1)).toMatchObject([{ type: "backup.restored" }]);
	expect((await openKeystore({ directory, passphrase })).storeKey).toEqual(key);
	expect(await readFile(join(directory, "node.yaml"), "utf8")).toBe(CONFIGURATION);
}

describe("a restore", { tags: "slow", timeout: 120_000 }, () => {
	it("fills a linked mount point for its owner, from a medium without modes", async () => {
		const owner = process.geteuid!() || 65534;
		await mkdir(join(dataDirectory, "lost+found"));
		if (process.geteuid!() === 0) await chown(dataDirectory, owner, owner);
		await symlink(dataDirectory, join(base, "link"));
		await chmod(join(backup, "sealed", "keystore"), 0o666);
		const before = [(await stat(dataDirectory)).ino, (await stat(base)).mtimeMs];

		const env = { ALTHING_PASSPHRASE: passphrase };
		const { stdout, stderr } = await runCli(["--data-dir", join(base, "link"), "restore", backup], { env });

		expect(stdout, stderr).toMatch(/Other files: +The backup does not hold tls.key/);
		expect(stdout).not.toContain("Unknown records");
		expect([(await stat(dataDirectory)).ino, (await stat(base)).mtimeMs], "the parent is untouched").toEqual(
			before,
		);
		expect((await readdir(dataDirectory)).sort()).toEqual(["keystore", "lost+found", "node.yaml", "store"]);
		for (const name of await readdir(dataDirectory, { recursive: true })) {
			const stats = await stat(join(dataDirectory, name));
			if (name !== "lost+found")
				expect([stats.uid, stats.mode & 0o777], name).toEqual([owner, stats.isFile() ? 0o600 : 0o700]);
		}
	});

	it("leaves no node until all is durable, and can be run again after a power cut", async () => {
		const moments = await watchSyncs(dataDirectory);
		await restore({ backup, dataDirectory, passphrase });
		const cuts = [...moments].map((remains, index) => remains(join(base, `cut ${index}`)));

		await expectWhole(cuts.pop()!);
		const begun = cuts.filter((cut) => existsSync(join(cut, "store")) || existsSync(join(cut, "keystore")));
		expect(begun.length).toBeGreaterThan(10);
		for (const cut of begun) await expect(prepareDataDirectory(cut)).rejects.toThrow(/has not finished/);

		await restore({ backup, dataDirectory: begun.at(-1)!, passphrase });
		await expectWhole(begun.at(-1)!);
	});

	it("keeps a configuration that is already there, such as a Helm chart's link", async () => {
		await symlink("/nowhere/node.yaml", join(dataDirectory, "node.yaml"));
		const { losses } = await restore({ backup, dataDirectory, passphrase });
		expect(losses).toContainEqual({
			subject: "Configuration",
			advice: expect.stringContaining("already there"),
		});
		expect(existsSync(join(dataDirectory, "node.yaml"))).toBe(false);
	});

	it("deletes nothing that it did not write, and cleans up after a damaged backup", async () => {
		await mkdir(join(dataDirectory, RESTORING_FILE));
		for (const name of ["patients.csv", "results", "keystore.old", "plans.next"]) {
			await writeFile(join(dataDirectory, name), "");
			await expect(restore({ backup, dataDirectory, passphrase })).rejects.toThrow(`holds ${name}`);
			await rm(join(dataDirectory, name));
		}

		// The manifest of an earlier release has no digests.
		const { files: _, ...manifest } = JSON.parse(await readFile(join(backup, "backup.json"), "utf8"));
		await writeFile(join(backup, "backup.json"), JSON.stringify(manifest));
		await rm(join(backup, "sealed", "journal"));
		await expect(restore({ backup, dataDirectory, passphrase })).rejects.toMatchObject({
			code: "store.corrupt",
		});
		expect(await readdir(dataDirectory)).toEqual([]);
	});

	it("leaves alone a file that is added while it runs", async () => {
		const added = join(dataDirectory, "tls.crt");
		const watcher = watch(dataDirectory, (_, name) => {
			if (name !== "store") return;
			watcher.close();
			writeFileSync(added, "public", { mode: 0o400 });
		});
		await restore({ backup, dataDirectory, passphrase });
		expect((await stat(added)).mode & 0o777).toBe(0o400);
	});
});

it.each<[string, () => Promise<void>]>([
	["a journal that was cut short", () => shorten(join(backup, "sealed", "journal"))],
	["a configuration that was cut short", () => shorten(join(backup, "node.yaml"))],
	["no models", () => rm(join(backup, "sealed", "blobs"), { recursive: true })],
	["a link to another file", () => symlink(join(lost, "tls.key"), join(backup, "encoders"))],
	["a link to another folder", () => symlink(lost, join(backup, "sealed", "blobs", "00ff"))],
])("a backup with %s is refused", async (_, damage) => {
	await damage();
	await expect(restore({ backup, dataDirectory, passphrase })).rejects.toMatchObject({
		code: "backup.damaged",
	});
	expect(await readdir(dataDirectory)).toEqual([]);
});

it("a file of a backup that has become a link is refused", async () => {
	const files = new BackupFiles(backup, ["node.yaml", "encoders/tls.key"]);
	await symlink(lost, join(backup, "encoders"));
	expect(String(await files.read("node.yaml"))).toBe(CONFIGURATION);
	await expect(files.read("encoders/tls.key")).rejects.toMatchObject({ code: "backup.damaged" });
});

async function shorten(path: string): Promise<void> {
	await truncate(path, (await stat(path)).size - 10);
}

it("a backup names the operator's files, even if their names begin like the node's", async () => {
	const own = ["keys.pem", "keystore.p12", "results.csv"];
	const ofTheNode = ["node.log.1", "daemon.lock.takeover", "keystore.0123456789abcdef.next"];
	for (const name of [...own, ...ofTheNode]) await writeFile(join(lost, name), "");
	expect((await backUp(lost, join(base, "second"))).otherFiles).toEqual([...own, "tls.key"]);
});

it("a backup survives a power cut", async () => {
	const moments = await watchSyncs(dataDirectory);
	const { sizeBytes } = await backUp(lost, join(dataDirectory, "backup"));

	const files = await readdir(moments.at(-1)!(join(base, "after")), { recursive: true, withFileTypes: true });
	const sizes = files
		.filter((file) => file.isFile())
		.map(async (file) => (await stat(join(file.parentPath, file.name))).size);
	expect((await Promise.all(sizes)).reduce((sum, size) => sum + size, 0)).toBe(sizeBytes);
});

it("passphrase change needs the current passphrase and a different one", {
	tags: "slow",
	timeout: 120_000,
}, async () => {
	const change = (env: Record<string, string>) =>
		runCli(["--data-dir", lost, "passphrase", "change"], { env });
	const current = { ALTHING_PASSPHRASE: passphrase };
	if (process.geteuid!() === 0) await chown(lost, 65534, 65534);

	expect((await change(current)).stderr).toContain("--new-passphrase-file");
	expect((await change({ ...current, ALTHING_NEW_PASSPHRASE: passphrase })).stderr).toContain(
		"same_passphrase",
	);
	expect((await change({ ALTHING_PASSPHRASE: "wrong", ALTHING_NEW_PASSPHRASE: "new" })).stderr).toContain(
		"wrong_passphrase",
	);
	expect((await change({ ...current, ALTHING_NEW_PASSPHRASE: "new" })).stdout).toContain("Earlier backups");

	expect((await openKeystore({ directory: lost, passphrase: "new" })).storeKey).toEqual(key);
	expect((await stat(join(lost, "keystore"))).uid).toBe((await stat(lost)).uid);
});
