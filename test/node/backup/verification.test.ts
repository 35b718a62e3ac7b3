/** A backup is reported as good only if a restore can read all of it. */
import { appendFile, copyFile, mkdtemp, readdir, readFile, rm, truncate, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { WEAK_PASSPHRASE_COST_FOR_TESTS as cost } from "#crypto/primitives/passphraseEncryption.ts";
import type { RecordKind } from "#node/api/restoreRules.ts";
import { backUp } from "#node/backup/backup.ts";
import { restore } from "#node/backup/restore.ts";
import { checkWithPassphrase, verifyBackup } from "#node/backup/verification.ts";
import { createKeystore } from "#node/keystore/keystore.ts";
import { removedJobs } from "#node/models/removedJobs.ts";
import { BackupChecks } from "#node/recovery/backupChecks.ts";
import { openStore, type Store, summariseJournal } from "#node/store/index.ts";
import { journalIn } from "#node/store/store.ts";

const passphrase = "correct horse";
const KIND = "ticket" as RecordKind;
const ARCHIVE = "store/journal.archive";
let base: string;
let data: string;
let backup: string;
let blob: string;
let storeKey: Uint8Array;
let store: Store;
let checks: BackupChecks;

async function start(): Promise<void> {
	store = await openStore({ directory: join(data, "store"), key: storeKey });
	checks = new BackupChecks({ directory: data, storeKey, journal: store.journal });
}

/** Fills the active file, and waits until it has moved to the archive. */
async function archiveBlock(): Promise<void> {
	const archived = store.journal.archivedBeyond(store.journal.lastSequence);
	await store.journal.append(KIND, new Uint8Array(300_000), { replaces: true });
	await archived;
}

beforeEach(async () => {
	base = await mkdtemp(join(tmpdir(), "althing-verification-"));
	[data, backup] = [join(base, "node"), join(base, "backup")];
	({ storeKey } = await createKeystore({ directory: data, passphrase, cost }));
	await start();
	const hash = await store.blobs.put(new Uint8Array(200));
	blob = `store/blobs/${hash.slice(0, 2)}/${hash}`;
	for (let block = 0; block < 2; block++) await archiveBlock();
	await summariseJournal(journalIn(store.directory, storeKey), new Map(), store.journal.archived);
	await store.journal.append(KIND, new Uint8Array(100));
	await store.close();
	await start();
});

afterEach(async () => {
	await store.close();
	await rm(base, { recursive: true });
});

async function flipBit(path: string, offset = 80): Promise<void> {
	const bytes = await readFile(path);
	await writeFile(path, bytes.with(offset, bytes.at(offset)! ^ 1));
}

const askNode = () => checks.check(new AbortController());
const usePassphrase = () => checkWithPassphrase(data, passphrase);
const listNotes = async () => (await readdir(data)).filter((name) => name.startsWith("backup-made"));

const DAMAGE: [string, () => string, (path: string) => Promise<void>][] = [
	["a bit in a block that startup skips", () => ARCHIVE, flipBit],
	["a bit in the last block's link", () => ARCHIVE, (path) => flipBit(path, -1)],
	["a shortened archive", () => ARCHIVE, (path) => truncate(path, 100)],
	["a missing archive", () => ARCHIVE, rm],
	["a bit in the active file", () => "store/journal", (path) => flipBit(path, 100)],
	["a bit in the active file's header", () => "store/journal", (path) => flipBit(path, 30)],
	["a bit in a blob", () => blob, flipBit],
	["a bit in the keystore", () => "keystore", flipBit],
];

it.each(DAMAGE)("makes no backup of a node with %s", async (_, locate, damage) => {
	const path = locate();
	await damage(join(data, path));
	for (const verify of [askNode, usePassphrase])
		await expect(backUp(data, backup, { verify })).rejects.toMatchObject({
			code: "backup.damaged_source",
			facts: { path },
		});
	expect([await readdir(base), await listNotes()]).toEqual([["node"], []]);
});

it("names the completed jobs whose models are lost, unless they were removed", async () => {
	const createdAt = "2027-01-01T00:00:00.000Z";
	const job = {
		name: "",
		technique: "any",
		privacyParameters: {},
		dataSet: {},
		modelConfig: {},
		createdBy: "",
	};
	for (const id of ["kept", "lost", "running", "removed"]) {
		const parametersHash = id === "kept" ? basename(blob) : "0".repeat(64);
		await store.models.put(id, {
			id,
			jobId: id,
			round: 1,
			parametersHash,
			architecture: {},
			metrics: {},
			createdAt,
		});
		await store.jobs.put(id, { ...job, id, createdAt, status: id === "running" ? id : "completed" });
	}
	await removedJobs(store).put("removed", { removedAt: createdAt, models: [], participants: [] });

	expect(await backUp(data, backup, { verify: askNode })).toMatchObject({ lostModels: ["lost"] });
	expect(await verifyBackup({ backup, passphrase })).toMatchObject({ lostModels: ["lost"] });
});

it("notices that a running node's journal has lost its last record", async () => {
	await truncate(join(data, "store/journal"), 70);
	await expect(askNode()).rejects.toMatchObject({ facts: { path: "store/journal" } });
});

it("has the doctor say what the start skipped, and what a backup verified or found", async () => {
	expect(checks.describeStore(true).detail).toContain(
		"4 journal records; at startup, the node verified 1 and skipped 3",
	);
	await backUp(data, backup, { verify: askNode });
	expect(checks.describeStore(true).detail).toContain("a backup verified the first 4");

	await flipBit(join(data, blob));
	await expect(askNode()).rejects.toThrow("Copy the file of that name from an earlier backup");
	expect(checks.describeStore(true)).toMatchObject({
		state: "failed",
		detail: expect.stringContaining(blob),
	});
	expect(JSON.stringify(checks.describeStore(false))).not.toContain(blob);

	await copyFile(join(backup, blob.replace("store", "sealed")), join(data, blob));
	await askNode();
	expect(checks.describeStore(true).state).toBe("ok");
});

it("copies what was verified, although the node archives records and stores blobs meanwhile", async () => {
	const verify = async () => {
		const checked = await askNode();
		await archiveBlock();
		await store.blobs.put(new Uint8Array(1));
		await rm(join(data, blob));
		return checked;
	};
	expect(await backUp(data, backup, { verify })).toMatchObject({ isVerified: true, isLogged: true });
	expect(await verifyBackup({ backup, passphrase, dataDirectory: data })).toMatchObject({
		journalRecords: 4,
	});
	expect(await listNotes()).toHaveLength(1);
});

it("refuses a copy that differs from what was verified", async () => {
	const verify = () => askNode().finally(() => flipBit(join(data, ARCHIVE)));
	await expect(backUp(data, backup, { verify })).rejects.toMatchObject({ code: "backup.bad_copy" });
	expect(await readdir(base)).toEqual(["node"]);
});

it("accepts a torn last write, and leaves it in the node's file", async () => {
	await store.close();
	await appendFile(join(data, "store/journal"), new Uint8Array(7));
	const before = await readFile(join(data, "store/journal"));
	expect(await backUp(data, backup, { verify: usePassphrase })).toMatchObject({ journalRecords: 4 });
	expect(await readFile(join(data, "store/journal"))).toEqual(before);
});

it("logs a backup that was made without the key only once it is verified", async () => {
	expect(await backUp(data, backup)).toMatchObject({ isVerified: false, isLogged: false });
	await expect(verifyBackup({ backup, passphrase: "wrong", dataDirectory: data })).rejects.toMatchObject({
		code: "keystore.wrong_passphrase",
	});
	expect(await listNotes()).toEqual([]);

	await verifyBackup({ backup, passphrase, dataDirectory: data });
	expect(await listNotes()).toHaveLength(1);
});

it("finds damage that an unverified backup has copied, and so does a restore", async () => {
	await flipBit(join(data, ARCHIVE));
	await backUp(data, backup);
	await expect(verifyBackup({ backup, passphrase, dataDirectory: data })).rejects.toMatchObject({
		code: "backup.damaged",
		message: expect.stringContaining("sealed/journal.archive"),
	});
	expect(await listNotes()).toEqual([]);
	await expect(restore({ backup, passphrase, dataDirectory: join(base, "new") })).rejects.toMatchObject({
		code: "store.corrupt",
		message: expect.stringContaining("--verify-only"),
	});
});
