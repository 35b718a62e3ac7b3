import { mkdir, mkdtemp, readdir, readFile, rm, stat, truncate, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Level } from "level";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { z } from "zod";
import { toHex } from "#crypto/encoding/cbor.ts";
import { open } from "#crypto/primitives/aead.ts";
import { hashFields, rememberHash, sha256 } from "#crypto/primitives/hash.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import type { RecordKind } from "#node/api/restoreRules.ts";
import { openBlobs } from "#node/store/blobs.ts";
import { defineCollection, StoredCollection } from "#node/store/collection.ts";
import { SealedIndex } from "#node/store/encryptedIndex.ts";
import { openStore, summariseJournal, type TrainingJob } from "#node/store/index.ts";
import { trainingJobSchema } from "#node/store/records.ts";

let directory: string;
const key = new Uint8Array(32).fill(3);
const noteSchema = z.strictObject({ text: z.string(), at: z.int() });

beforeEach(async () => {
	directory = await mkdtemp(join(tmpdir(), "althing-store-"));
});
afterEach(() => rm(directory, { recursive: true }));

const job: TrainingJob = {
	id: "job-1",
	name: "readmission",
	technique: "federated_learning",
	privacyParameters: { epsilon: 2, delta: 1e-6 },
	dataSet: { records: 300 },
	modelConfig: { layers: [{ units: 10 }] },
	status: "proposed",
	createdBy: "a person",
	createdAt: "2026-01-01T00:00:00.000Z",
};

async function inIndex(change: (level: Level<string, Uint8Array>) => Promise<void>): Promise<void> {
	const level = new Level<string, Uint8Array>(join(directory, "index"), { valueEncoding: "view" });
	await change(level);
	await level.close();
}

describe("collections", () => {
	test("put, get, list, entries, delete, across reopening", async () => {
		const store = await openStore({ directory, key });
		await store.jobs.put("job-1", job);
		await store.jobs.put("job-0", { ...job, id: "job-0" });
		const notes = store.collection(defineCollection("notes", noteSchema, "discard", "index"));
		await notes.put("b", { text: "kept", at: 1 });
		await notes.put("a", { text: "dropped", at: 2 });
		await notes.delete("a");
		await store.close();

		const again = await openStore({ directory, key });
		expect(again.recovery).toEqual({
			// The store's version is one.
			journalRecords: 3,
			truncatedBytes: 0,
			repairedRecords: 0,
			damagedIndex: undefined,
		});
		expect(await again.jobs.get("job-1")).toEqual(job);
		expect((await again.jobs.list()).map(({ id }) => id)).toEqual(["job-0", "job-1"]);
		const entries = [];
		for await (const entry of again
			.collection(defineCollection("notes", noteSchema, "discard", "index"))
			.entries())
			entries.push(entry);
		expect(entries).toEqual([["b", { text: "kept", at: 1 }]]);
		await again.jobs.delete("job-1");
		expect(await again.jobs.get("job-1")).toBeUndefined();
		await again.close();
	});

	test("changes that come together leave in the index what the journal says", async () => {
		const store = await openStore({ directory, key });
		const notes = store.collection(defineCollection("notes", noteSchema, "discard"));
		const expected = new Map<string, z.infer<typeof noteSchema>>();
		const changes: Promise<void>[] = [];
		for (let at = 0; at < 300; at++) {
			const [name, note] = [`n${at % 11}`, { text: "x", at }];
			if (at % 3 === 0) expected.delete(name);
			else expected.set(name, note);
			changes.push(at % 3 === 0 ? notes.delete(name) : notes.put(name, note));
			if (at % 17 === 0) await new Promise(setImmediate);
		}
		await Promise.all(changes);
		expect(new Map(await Array.fromAsync(notes.entries()))).toEqual(expected);
		await store.close();
		const again = await openStore({ directory, key });
		expect(again.recovery.repairedRecords).toBe(0);
		await again.close();
	});

	test("concurrent changes of one key end with the last one asked for", async () => {
		const store = await openStore({ directory, key });
		const notes = store.collection(defineCollection("notes", noteSchema, "discard"));
		await Promise.all(Array.from({ length: 30 }, (_, at) => notes.put("n", { text: "x", at })));
		expect(await notes.get("n")).toEqual({ text: "x", at: 29 });
		await store.close();
	});

	test("a record's free-form facts must be JSON", () => {
		const values = [1.5, "", false, null, [], [{ a: [null] }], Object.create(null), undefined, Number.NaN];
		const others = [
			Infinity,
			1n,
			new Date(0),
			new Map(),
			new Uint8Array(1),
			new Array(1),
			[undefined],
			() => {},
		];
		const reference = z.record(z.string(), z.json());
		for (const dataSet of [...values, ...others].flatMap((value) => [value, { value }, { a: { value } }]))
			expect(trainingJobSchema.safeParse({ ...job, dataSet }).success).toBe(
				reference.safeParse(dataSet).success,
			);
	});

	test("a value that does not fit, a bad key, a bad name, a second definition are refused", async () => {
		const store = await openStore({ directory, key });
		const wrong = { ...job, surprise: true } as TrainingJob;
		await expect(store.jobs.put("job-1", wrong)).rejects.toMatchObject({ code: "store.bad_record" });
		expect(await store.jobs.get("job-1")).toBeUndefined();
		await expect(store.sessions.get("a\u0000b")).rejects.toMatchObject({ code: "store.bad_record" });
		expect(() => store.collection(defineCollection("No Name", noteSchema, "discard"))).toThrowError(
			/lower-case/,
		);
		store.collection(defineCollection("notes", noteSchema, "discard"));
		expect(() => store.collection(defineCollection("notes", z.string(), "discard"))).toThrowError(/already/);
		await store.close();
	});

	test("values are sealed on the disk", async () => {
		const store = await openStore({ directory, key });
		await store.jobs.put("job-1", job);
		await store.participants.put("p", participant);
		await store.close();
		for (const name of await readdir(join(directory, "index"))) {
			expect((await readFile(join(directory, "index", name))).includes("secret-address")).toBe(false);
		}
		expect((await readFile(join(directory, "journal"))).includes("readmission")).toBe(false);
	});
});

const participant = {
	id: "p",
	jobId: "job-1",
	peer: "12D3",
	type: "client" as const,
	connection: { address: "secret-address" },
	dataCharacteristics: {},
	participationRounds: 0,
	status: "active",
	registeredAt: "2026-01-01T00:00:00.000Z",
	lastSeenAt: "2026-01-01T00:00:00.000Z",
};

describe("damage", () => {
	test("a damaged record that only the index holds is gone, and the others are not", async () => {
		const store = await openStore({ directory, key });
		await store.participants.put("p", participant);
		await store.participants.put("q", { ...participant, id: "q" });
		await store.close();
		await inIndex(async (level) => {
			const value = (await level.get("participants\u0000p"))!;
			value[20] = value[20]! ^ 1;
			await level.put("participants\u0000p", value);
		});
		const again = await openStore({ directory, key });
		expect(again.recovery.repairedRecords).toBe(1);
		expect(await again.participants.get("p")).toBeUndefined();
		expect((await again.participants.list()).map(({ id }) => id)).toEqual(["q"]);
		await again.close();
	});

	test("a record moved to another key is not taken for that key's", async () => {
		const store = await openStore({ directory, key });
		await store.participants.put("p", participant);
		await store.jobs.put("a", job);
		await store.close();
		await inIndex(async (level) => {
			await level.put("participants\u0000q", (await level.get("participants\u0000p"))!);
			await level.put("jobs\u0000b", (await level.get("jobs\u0000a"))!);
		});
		const again = await openStore({ directory, key });
		expect(await again.participants.get("q")).toBeUndefined();
		expect(await again.jobs.list()).toEqual([job]);
		await again.close();
	});

	test("a record of an earlier shape is named with the place that does not fit", async () => {
		const store = await openStore({ directory, key });
		await store
			.collection(defineCollection("notes", z.strictObject({ text: z.string() }), "discard"))
			.put("n", { text: "x" });
		await store.close();
		const again = await openStore({ directory, key });
		await expect(
			again.collection(defineCollection("notes", noteSchema, "discard")).get("n"),
		).rejects.toMatchObject({
			code: "store.corrupt_record",
			message: expect.stringContaining(" at at: "),
		});
		await again.close();
	});

	test("what the index lost, damaged or kept too long is mended from the journal", async () => {
		const store = await openStore({ directory, key });
		for (const id of ["a", "b", "c", "d"]) await store.jobs.put(id, { ...job, id });
		await store.jobs.delete("d");
		await store.close();
		await inIndex(async (level) => {
			const old = (await level.get("jobs\u0000a"))!;
			await level.del("jobs\u0000a");
			await level.put("jobs\u0000b", new Uint8Array(5));
			await level.put("jobs\u0000d", old);
		});
		const again = await openStore({ directory, key });
		expect(again.recovery.repairedRecords).toBe(3);
		expect((await again.jobs.list()).map(({ id }) => id)).toEqual(["a", "b", "c"]);
		await again.close();
	});

	test.each([
		["a missing file", "MANIFEST-999999\n"],
		["garbage", "garbage"],
	])("an index too damaged to open (%s) is deleted and rebuilt", async (_what, current) => {
		const store = await openStore({ directory, key });
		await store.jobs.put("job-1", job);
		await store.close();
		await writeFile(join(directory, "index", "CURRENT"), current);
		const again = await openStore({ directory, key });
		expect(again.recovery.repairedRecords).toBe(1);
		expect((await readdir(directory)).filter((name) => name.startsWith("index"))).toEqual(["index"]);
		expect(await again.jobs.get("job-1")).toEqual(job);
		await again.close();
	});

	test("an index whose table is cut, emptied or filled with garbage is rebuilt", async () => {
		for (const damage of [
			(path: string) => truncate(path, 0),
			(path: string) => truncate(path, 50),
			(path: string) => writeFile(path, new Uint8Array(500).fill(7)),
		]) {
			const store = await openStore({ directory, key });
			await store.jobs.put("job-1", job);
			await store.close();
			// Opening once more turns the log into a table.
			await (await openStore({ directory, key })).close();
			const table = (await readdir(join(directory, "index"))).find((name) => name.endsWith(".ldb"));
			await damage(join(directory, "index", table!));
			const again = await openStore({ directory, key });
			expect(again.recovery).toMatchObject({ repairedRecords: 1, damagedIndex: true });
			expect(await again.jobs.get("job-1")).toEqual(job);
			await again.close();
			await rm(directory, { recursive: true });
		}
		await mkdir(directory);
	});

	test("a journal cut back to an earlier, whole record is noticed", async () => {
		const store = await openStore({ directory, key });
		await store.jobs.put("a", job);
		const { size } = await stat(join(directory, "journal"));
		await store.jobs.put("b", job);
		await store.close();
		await truncate(join(directory, "journal"), size);
		await expect(openStore({ directory, key })).rejects.toMatchObject({
			code: "store.corrupt",
			facts: { sequence: 2, expected: 3 },
		});
	});

	test.each(["journal", "store"])("a node that has lost its %s does not begin anew", async (lost) => {
		const store = await openStore({ directory, key });
		await store.jobs.put("a", job);
		await store.close();
		await rm(lost === "store" ? directory : join(directory, lost), { recursive: true });
		const refusal = { code: "store.corrupt", facts: { file: join(directory, "journal") } };
		for (const _start of ["first", "second"])
			await expect(openStore({ directory, key, mustExist: true })).rejects.toMatchObject(refusal);
		if (lost === "journal") await expect(openStore({ directory, key })).rejects.toMatchObject(refusal);
	});

	test("a record that is found damaged later is taken from its truth again", async () => {
		const path = join(directory, "index");
		const strange = await SealedIndex.open(path, new Uint8Array(32));
		for (const name of ["known", "unknown"])
			await strange.put("notes", name, { sequence: 1, value: { text: "x", at: 1 } });
		await strange.close();
		const index = await SealedIndex.open(path, key);
		const latest = async (_collection: string, name: string) =>
			name === "known" ? { sequence: 7, value: { text: "journaled", at: 7 } } : undefined;
		const mended: string[] = [];
		const changes = { append: async () => 8, latest };
		const notes = new StoredCollection("notes", noteSchema, index, changes, (name) => mended.push(name));
		expect(await notes.get("known")).toEqual({ text: "journaled", at: 7 });
		expect(await notes.list()).toEqual([{ text: "journaled", at: 7 }]);
		expect(mended).toEqual(["known", "unknown"]);
		expect(await notes.get("unknown")).toBeUndefined();
		await index.close();
	});

	test("a second opener is refused while the first has it open, and the wrong key always", async () => {
		const store = await openStore({ directory, key });
		await expect(openStore({ directory, key })).rejects.toMatchObject({ code: "store.locked" });
		await store.close();
		await expect(openStore({ directory, key: new Uint8Array(32) })).rejects.toMatchObject({
			code: "store.wrong_key",
		});
	});
});

describe("blobs", () => {
	test("large parts whose hashes are known are not hashed again", async () => {
		const blobs = await openBlobs(directory, key);
		const [head, slice, known] = [Uint8Array.of(1), new Uint8Array(2 ** 21).fill(2), randomBytes(32)];
		rememberHash(slice, known);
		const hash = await blobs.put([head, slice]);
		expect(hash).toBe(toHex(hashFields("althing/blob/parts/1", sha256(head), known)));
		expect(Buffer.compare((await blobs.get(hash))!, Buffer.concat([head, slice]))).toBe(0);
	});

	test("put, get, has, delete", async () => {
		const store = await openStore({ directory, key });
		const bytes = new Uint8Array(100_000).fill(9);
		const hash = await store.blobs.put(bytes);
		expect(await store.blobs.put(bytes)).toBe(hash);
		expect(await store.blobs.has(hash)).toBe(true);
		expect(Buffer.compare((await store.blobs.get(hash))!, bytes)).toBe(0);
		await store.blobs.delete(hash);
		await store.blobs.delete(hash);
		expect(await store.blobs.get(hash)).toBeUndefined();
		expect(await store.blobs.has(hash)).toBe(false);
		await store.close();
	});

	test.each([
		["changed", (path: string) => writeFile(path, new Uint8Array(1028).fill(1))],
		["cut", (path: string) => truncate(path, 500)],
		["emptied", (path: string) => truncate(path, 0)],
	])("one that was %s counts as absent, is reported and can be put again", async (_what, damage) => {
		const damaged: string[][] = [];
		const store = await openStore({ directory, key, onDamaged: (...found) => damaged.push(found) });
		const bytes = new Uint8Array(1000);
		const hash = await store.blobs.put(bytes);
		const path = join(directory, "blobs", hash.slice(0, 2), hash);
		await damage(path);
		expect(await store.blobs.get(hash)).toBeUndefined();
		await store.blobs.put(bytes);
		await damage(path);
		await store.blobs.put(bytes);
		expect(Buffer.compare((await store.blobs.get(hash))!, bytes)).toBe(0);
		expect(damaged).toEqual([
			["blobs", hash],
			["blobs", hash],
		]);
		await store.close();
	});

	test("a large one goes to the disk and back in pieces, and is the file that it always was", async () => {
		const blobs = await openBlobs(directory, key);
		const bytes = randomBytes(2 * 2 ** 20 + 17);
		const hash = await blobs.put(bytes);
		expect(hash).toBe(toHex(sha256(bytes)));
		expect(Buffer.compare((await blobs.get(hash))!, bytes)).toBe(0);
		const path = join(directory, hash.slice(0, 2), hash);
		const stored = await readFile(path);
		// As release 0.1 wrote it: nonce, ciphertext, tag.
		const data = new TextEncoder().encode(`althing/store/blob/v1|${hash}`);
		expect(Buffer.compare(open(key, stored.subarray(0, 12), stored.subarray(12), data), bytes)).toBe(0);
		// A bit in its middle, which was written long before the tag.
		stored[2 ** 20]! ^= 1;
		await writeFile(path, stored);
		expect(await blobs.get(hash)).toBeUndefined();
	});

	test("one that several hold goes with the last of them, and comes back for who stores it again", async () => {
		const blobs = await openBlobs(directory, key);
		const bytes = new Uint8Array(1000);
		const hash = await blobs.put(bytes);
		await blobs.hold("one", [hash]);
		await blobs.hold("two", [hash]);
		await blobs.hold("one", []);
		expect(await blobs.has(hash)).toBe(true);
		const leaving = blobs.hold("two", []);
		await blobs.hold("three", [hash]);
		await blobs.put(bytes);
		await leaving;
		expect(Buffer.compare((await blobs.get(hash))!, bytes)).toBe(0);
	});

	test("a name that is no hash never reaches the disk", async () => {
		const store = await openStore({ directory, key });
		await expect(store.blobs.get("../../../../etc/passwd")).rejects.toMatchObject({ code: "store.bad_hash" });
		await store.close();
	});

	test("what an interrupted write left is removed at the next start", async () => {
		await (await openStore({ directory, key })).close();
		await writeFile(join(directory, "blobs", ".writing-0011"), "half");
		await (await openStore({ directory, key })).close();
		expect(await readdir(join(directory, "blobs"))).toEqual([]);
	});
});

describe("a journal that has grown", () => {
	/** A store whose journal was long enough for a summary, and what came after it. */
	async function summarised(): Promise<void> {
		const { promise, resolve } = Promise.withResolvers<void>();
		const store = await openStore({
			directory,
			key,
			summarise: async (journal, to) => {
				await summariseJournal(journal, new Map(), to);
				resolve();
			},
		});
		for (const id of ["a", "b", "c"]) await store.jobs.put(id, { ...job, id });
		await Promise.all(
			Array.from({ length: 5000 }, () => store.journal.append("vote" as RecordKind, new Uint8Array(100))),
		);
		await store.journal.append("vote" as RecordKind, new Uint8Array(1));
		await promise;
		await store.jobs.put("d", { ...job, id: "d" });
		await store.close();
	}

	test("gets a summary by itself, and starts compare the index with what came after it", async () => {
		await summarised();
		await inIndex(async (level) => {
			await level.put("jobs\u0000a", new Uint8Array(5));
			await level.del("jobs\u0000d");
		});
		const mended: string[] = [];
		const store = await openStore({ directory, key, onDamaged: (_, id) => mended.push(id) });
		expect(store.recovery).toMatchObject({ journalRecords: 5006, repairedRecords: 1 });
		expect((await store.jobs.list()).map(({ id }) => id)).toEqual(["a", "b", "c", "d"]);
		expect(mended).toEqual(["a"]);
		expect((await store.journal.state()).records.get("vote")).toHaveLength(5001);
		await store.close();
	});

	test("fills a lost index from all of it, and says when the summary is damaged", {
		tags: "slow",
	}, async () => {
		await summarised();
		await rm(join(directory, "index"), { recursive: true });
		await truncate(join(directory, "journal.summary"), 50);
		const store = await openStore({ directory, key });
		expect(store.recovery).toMatchObject({ repairedRecords: 4, damagedSummary: true });
		expect((await store.jobs.list()).map(({ id }) => id)).toEqual(["a", "b", "c", "d"]);
		await store.close();
	});
});
