/** The store on a disk whose failures are injected. test/daemon/fullDisk.test.ts uses a real one. */
import { mkdtemp, open, readdir, rm, stat, truncate } from "node:fs/promises";
import { constants, tmpdir } from "node:os";
import { join } from "node:path";
import { Level } from "level";
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from "vitest";
import { z } from "zod";
import { AlthingError } from "#crypto/error.ts";
import { describeNeededSpace, isDiskFull } from "#node/api/diskFull.ts";
import { problemOf } from "#node/api/http/problems.ts";
import { DiskSpace } from "#node/store/diskSpace.ts";
import { isStoreFailure, openStore, type Store } from "#node/store/index.ts";
import { VERSION_KIND } from "#node/store/storeVersion.ts";
import { describeError, restoreError } from "#node/workers/messages.ts";

const MiB = 2 ** 20;
const KEY = new Uint8Array(32);
const NOTES = { name: "notes", schema: z.object({ text: z.string() }), durability: "journal" };
const ENOSPC = Object.assign(new Error("ENOSPC: no space left on device, write"), { code: "ENOSPC" });

let directory: string;
let space: DiskSpace;
let store: Store;

const reserveBytes = async () => (await stat(join(directory, "disk.reserve"))).size;
const notes = (durability = "journal") =>
	store.collection<{ text: string }>({ ...NOTES, name: `notes-${durability}`, durability } as never);

async function reopen(): Promise<void> {
	await store.close();
	store = await openStore({ directory: join(directory, "store"), key: KEY, space });
}

/** Makes writes to open files fail after half of their bytes, while the condition holds. */
async function failWrites(isFull: () => boolean | Promise<boolean>): Promise<void> {
	const file = await open(directory);
	const prototype = Object.getPrototypeOf(file);
	await file.close();

	const { write } = prototype;
	vi.spyOn(prototype, "write").mockImplementation(async function (this: unknown, ...given: unknown[]) {
		if (!(await isFull())) return write.apply(this, given);
		await write.call(this, given[0], given[1], (given[2] as number) >> 1, given[3]);
		throw ENOSPC;
	});
}

beforeEach(async () => {
	directory = await mkdtemp(join(tmpdir(), "althing-full-"));
	space = new DiskSpace(directory);
	await space.prepare();
	store = await openStore({ directory: join(directory, "store"), key: KEY, space });
});

afterEach(async () => {
	vi.restoreAllMocks();
	await store.close();
	await rm(directory, { recursive: true });
});

it("takes only what a record needs from the reserve, and refills it later", async () => {
	let failures = 2;
	await failWrites(() => failures-- > 0);
	await notes().put("a", { text: "kept" });
	expect([space.isFull, await reserveBytes()]).toEqual([true, 8 * MiB - 64 * 1024]);

	const afterRestart = new DiskSpace(directory);
	await afterRestart.prepare();
	expect([afterRestart.isFull, afterRestart.wasFull]).toEqual([false, true]);
	await space.check();
	expect([space.isFull, await reserveBytes()]).toEqual([false, 8 * MiB]);
	await reopen();
	expect([store.recovery.truncatedBytes, await notes().get("a")]).toEqual([0, { text: "kept" }]);
});

it("needs half a reserve of free space, what it has spent of the reserve, and a job's room", async () => {
	expect(space.findNeededBytes(0)).toBe(4 * MiB);

	let failures = 2;
	await failWrites(() => failures-- > 0);
	await notes().put("a", { text: "kept" });
	expect(space.findNeededBytes(MiB)).toBe(5 * MiB + 64 * 1024);
	expect(describeNeededSpace(space.findNeededBytes(MiB))).toContain("needs about 6 MiB of free space");

	await space.check();
	expect(space.findNeededBytes(0)).toBe(4 * MiB);
});

it("does not acknowledge a record while it waits, and keeps half of the reserve for the operator", async () => {
	onTestFinished(space.watch((error) => expect.fail(`${error}`)));
	await failWrites(async () => (await reserveBytes()) >= 4 * MiB);
	const before = store.journal.lastSequence;

	const written = notes().put("a", { text: "late" });
	await space.awaitUnlessStalled(written);
	expect([space.isStalled, store.journal.lastSequence, await reserveBytes()]).toEqual([
		true,
		before,
		4 * MiB,
	]);
	expect(await notes().get("a")).toBeUndefined();

	space.openReserve();
	await written;
	expect([space.isStalled, await notes().get("a")]).toEqual([false, { text: "late" }]);
});

it("confirms a stall only if the waiting write fails again", async () => {
	await truncate(join(directory, "disk.reserve"), 4 * MiB);
	onTestFinished(space.watch((error) => expect.fail(`${error}`)));
	let isFull = true;
	await failWrites(() => isFull);
	const written = notes().put("a", { text: "late" });
	await space.awaitUnlessStalled(written);
	expect(await space.confirmStall()).toBe(true);

	isFull = false;
	expect(await space.confirmStall()).toBe(false);
	await written;
});

it("fails a waiting record at a shutdown, once the whole reserve is spent", async () => {
	const stopWatching = space.watch((error) => expect.fail(`${error}`));
	await failWrites(() => true);
	const written = store.journal.append(VERSION_KIND, new Uint8Array(100));
	await space.awaitUnlessStalled(written);

	await stopWatching();
	await expect(written).rejects.toMatchObject({ code: "store.journal_failed" });
	vi.restoreAllMocks();
	await reopen();
	expect(store.recovery.truncatedBytes).toBeGreaterThan(0);
});

it("refuses a large blob without failing the store or spending the reserve", async () => {
	let isFull = true;
	await failWrites(() => isFull);
	const error = await store.blobs.put(new Uint8Array(2 * MiB)).catch((thrown: unknown) => thrown);
	expect([problemOf(error).code, isStoreFailure(error)]).toEqual(["store.disk_full", false]);
	const files = await readdir(join(directory, "store/blobs"), { withFileTypes: true });
	expect([files.filter((file) => file.isFile()), await reserveBytes()]).toEqual([[], 8 * MiB]);

	// As under a quota, the disk reports free space all along.
	await space.check();
	expect([space.isFull, await reserveBytes()]).toEqual([true, 8 * MiB]);
	isFull = false;
	await space.check();
	expect(space.isFull).toBe(false);
	expect(await store.blobs.has(await store.blobs.put(new Uint8Array(2 * MiB)))).toBe(true);
});

it("serves the index's changes from memory, also to a scan that outlasts their return to the disk", async () => {
	const keys = Array.from({ length: 600 }, (_, i) => `k${1000 + i}`);
	await Promise.all(keys.map((key) => notes().put(key, { text: "old" })));
	const batch = vi.spyOn(Level.prototype, "batch");
	batch.mockRejectedValueOnce(new Error("IO error: 000003.log: No space left on device"));

	await notes().put("k1300", { text: "new" });
	await Promise.all([notes().delete("k1001"), notes().put("z", { text: "new" })]);
	await notes("index").put("a", { text: "only here" });
	expect([space.isFull, batch.mock.calls.length]).toEqual([true, 1]);
	expect([await notes().get("k1001"), await notes().get("k1300")]).toEqual([undefined, { text: "new" }]);

	const wanted = [...keys.filter((key) => key !== "k1001"), "z"].map((key) => [
		key,
		{ text: ["k1300", "z"].includes(key) ? "new" : "old" },
	]);
	const scan = notes().entries();
	const first = await scan.next();
	await space.check();
	await notes("index").put("b", { text: "written" });
	expect([first.value, ...(await Array.fromAsync(scan))]).toEqual(wanted);

	await reopen();
	expect(await Array.fromAsync(notes().entries())).toEqual(wanted);
	expect([store.recovery.repairedRecords, await notes("index").get("a")]).toEqual([0, { text: "only here" }]);
});

it("repairs the index from the journal if the node ends while the disk is full", async () => {
	await notes("index").put("erased", { text: "a person's figures" });
	const batch = vi.spyOn(Level.prototype, "batch");
	const failOnce = () => batch.mockRejectedValueOnce(new Error("IO error: 000003.log: Disk quota exceeded"));

	failOnce();
	await notes("index").delete("erased");
	failOnce();
	await notes().put("a", { text: "kept" });
	await reopen();
	expect([await notes().get("a"), await notes("index").get("erased")]).toEqual([{ text: "kept" }, undefined]);
});

it("recognizes this machine's errors, and not the same words from a peer", () => {
	const quota = new Error(`Unknown system error -${constants.errno.EDQUOT}, write`);
	for (const error of [ENOSPC, quota, restoreError(describeError(ENOSPC))])
		expect(problemOf(error)).toMatchObject({ code: "store.disk_full", status: 507 });
	for (const code of ["store.disk_full", "workers.task_failed"])
		expect(isDiskFull(new AlthingError(code, ENOSPC.message))).toBe(false);
});
