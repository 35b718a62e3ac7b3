/** Lists that are kept on the disk: the same as they would be in memory, in a part of it. */
import { mkdir, mkdtemp, open, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { afterAll, beforeAll, expect, it } from "vitest";
import { randomBytes } from "#crypto/primitives/random.ts";
import { TAG_BYTES } from "#crypto/psi/commonTags.ts";
import { HASH_BYTES, hashKey } from "#crypto/psi/keyHash.ts";
import { comparedKeys, comparedKeysSchema, keysARecord, keysSchema } from "#src/data/keys/keyForms.ts";
import { ChunkFile, chunksOf } from "#src/techniques/psi/lists/chunkFile.ts";
import { commonRecords, writeCommonRecords } from "#src/techniques/psi/lists/commonRecords.ts";
import { IndexSet } from "#src/techniques/psi/lists/indexSet.ts";
import { hashesFrom, listKeys } from "#src/techniques/psi/lists/keyList.ts";
import { matchedIndices, sortedTags } from "#src/techniques/psi/lists/matching.ts";
import { Partitions } from "#src/techniques/psi/lists/partitions.ts";

let directory: string;
beforeAll(async () => {
	directory = await mkdtemp(join(tmpdir(), "althing-lists-"));
});
afterAll(() => rm(directory, { recursive: true }));

const hashing = { context: randomBytes(32), forms: keysSchema.parse({}) };
const LARGE = { maximumRecords: 20_000, noise: null, place: 0, told: { self: true, other: true } };

async function* blocks(count: number, keyOf: (record: number) => string): AsyncIterable<readonly string[]> {
	for (let from = 0; from < count; from += 1000)
		yield Array.from({ length: Math.min(1000, count - from) }, (_, i) => keyOf(from + i));
}
const hex = (bytes: Uint8Array) => Buffer.from(bytes).toString("hex");

it("lists keys once, in an order of its own, and finds their records again", async () => {
	// Every tenth record has the key of the one before, written otherwise; one has none.
	const keyOf = (record: number) =>
		record === 7 ? "" : record % 10 === 1 ? `KEY, "${record - 1}"` : `key ${record}`;
	const listed = await listKeys(blocks(20_000, keyOf), { directory, ...LARGE, ...hashing });
	expect(listed).toEqual({ keys: 20_000, added: 0, records: 20_000, unreadable: 1 });
	const hashes = await hashesFrom(directory, 0, 40_000);
	const placeOf = new Map<string, number>();
	for (let place = 0; place < listed.keys; place++)
		placeOf.set(hex(hashes.subarray(place * HASH_BYTES, (place + 1) * HASH_BYTES)), place);
	expect(placeOf.size).toBe(20_000);
	const common = new IndexSet(listed.keys);
	const keys = [20, 30, 31, 1005].map((record) => `key${record}`);
	const places = keys.map((key) => placeOf.get(hex(hashKey(hashing.context, key)))!);
	expect(places).not.toEqual([...places].sort((a, b) => a - b));
	expect(places[2]).toBeUndefined();
	for (const place of places) if (place !== undefined) common.add(place);
	const found: number[][] = [];
	for await (const { match, record } of commonRecords(directory, common)) found.push([match, record]);
	expect(found.map(([, record]) => record!).sort((a, b) => a - b)).toEqual([20, 21, 30, 31, 1005]);
	expect(new Set(found.map(([match]) => match))).toEqual(new Set([0, 1, 2]));
	const path = join(directory, "common.csv");
	const request = { directory, records: 20_000, common: common.bytes, path, ...hashing };
	expect(await writeCommonRecords(blocks(20_000, keyOf), request)).toEqual({ matches: 3, records: 5 });
	const lines = (await readFile(path, "utf8")).trimEnd().split("\n");
	expect(lines).toHaveLength(6);
	expect(lines.slice(1).map((line) => Number(line.split(",")[0]) - 1)).toEqual(found.map(([match]) => match));
	expect(lines.find((line) => line.includes(",32,"))).toMatch(/^\d,32,"KEY, ""30"""$/);
	await expect(
		writeCommonRecords(
			blocks(20_000, (i) => `other ${i}`),
			request,
		),
	).rejects.toMatchObject({
		code: "data.changed",
	});
	await expect(writeCommonRecords(blocks(19_000, keyOf), request)).rejects.toMatchObject({
		code: "data.changed",
	});
	expect((await readdir(directory)).filter((name) => name.startsWith("dealt"))).toEqual([]);
});

it("finds a record by any of the keys that a similar name has, and counts it once", async () => {
	const forms = comparedKeysSchema.parse({ separator: ";", fields: [{ kind: "similar" }, { kind: "date" }] });
	const similar = { context: hashing.context, forms };
	const keyOf = (record: number) => `Katarzyna Kowalska;${1900 + record}-04-03`;
	const listed = await listKeys(blocks(50, keyOf), { directory, ...LARGE, maximumRecords: 50, ...similar });
	expect(listed).toMatchObject({ keys: 50 * keysARecord(forms), records: 50 });
	const wanted = new Set(
		comparedKeys("Katarzina Kowalska;1907-04-03", forms)!.map((key) => hex(hashKey(hashing.context, key))),
	);
	const common = new IndexSet(listed.keys);
	const hashes = await hashesFrom(directory, 0, listed.keys);
	for (let place = 0; place < listed.keys; place++)
		if (wanted.has(hex(hashes.subarray(place * HASH_BYTES, (place + 1) * HASH_BYTES)))) common.add(place);
	const path = join(directory, "similar.csv");
	const found = await writeCommonRecords(blocks(50, keyOf), {
		directory,
		records: 50,
		common: common.bytes,
		path,
		...similar,
	});
	expect(found).toEqual({ matches: common.count, records: 1 });
	expect(await readFile(path, "utf8")).toMatch(
		/^match,record,key\n(\d+,8,"Katarzyna Kowalska;1907-04-03"\n)+$/,
	);
});

it("takes no more memory for more keys", { tags: "slow" }, async () => {
	setFlagsFromString("--expose_gc");
	const collect = runInNewContext("gc") as () => void;
	const used = () => {
		// Buffers that are found to be garbage are freed on another thread, which the next collection waits for.
		collect();
		collect();
		const { arrayBuffers, heapUsed } = process.memoryUsage();
		return arrayBuffers + heapUsed;
	};
	const peak = async (count: number) => {
		const before = used();
		let most = 0;
		let block = 0;
		const watched = async function* () {
			for await (const keys of blocks(count, (i) => `key ${i}`)) {
				if (++block % 16 === 0) most = Math.max(most, used() - before);
				yield keys;
			}
		};
		await listKeys(watched(), { directory, ...LARGE, maximumRecords: 80_000, ...hashing });
		return most / 2 ** 20;
	};
	await peak(16_000);
	// An entry has 36 bytes.
	expect((await peak(80_000)) - (await peak(16_000))).toBeLessThan(1);
});

it("finds tags that two lists have in common, part by part", async () => {
	const tags = Array.from({ length: 30_000 }, () => randomBytes(TAG_BYTES));
	const inChunks = async function* (list: readonly Uint8Array[]) {
		for (let from = 0; from < list.length; from += 4096)
			yield new Uint8Array(Buffer.concat(list.slice(from, from + 4096)));
	};
	const [own, others] = [tags.slice(0, 20_000), tags.slice(15_000).reverse()];
	const size = { directory, keys: 2 ** 20 };
	const matched = await matchedIndices(inChunks(own), inChunks([...others, own[3]!, own[3]!]), size);
	expect(matched.count).toBe(5001);
	for (const place of [3, 15_000, 19_999]) expect(matched.has(place)).toBe(true);
	expect(matched.has(14_999)).toBe(false);
	const sorted: Uint8Array[] = [];
	for await (const part of sortedTags(inChunks(own), size)) sorted.push(part);
	const whole = new Uint8Array(Buffer.concat(sorted));
	const each = (list: Uint8Array) =>
		Array.from({ length: list.length / TAG_BYTES }, (_, i) =>
			hex(list.slice(i * TAG_BYTES, (i + 1) * TAG_BYTES)),
		);
	expect(each(whole).sort()).toEqual(own.map(hex).sort());
	expect(each(whole)).not.toEqual(own.map(hex));
});

it("says so where millions of records have one key", () => {
	const parts = new Partitions(join(directory, "same"), { words: 1, sortedWords: 1, expected: 2 ** 22 });
	const same = Uint32Array.of(7);
	for (let i = 0; i <= 2 ** 21; i++) parts.add(same);
	expect(() => [...parts.parts()]).toThrow(expect.objectContaining({ code: "psi.same_keys" }));
	parts.remove();
});

it("sorts entries in no time that somebody has chosen to begin alike", () => {
	const count = 200_000;
	const parts = new Partitions(join(directory, "alike"), { words: 2, sortedWords: 2, expected: count });
	for (let i = count; i > 0; i--) parts.add(Uint32Array.of(7, i));
	const sorted = [...parts.parts()].flatMap(({ entries, order }) =>
		Array.from(order, (place) => entries[2 * place + 1] as number),
	);
	expect(sorted).toEqual(Array.from({ length: count }, (_, i) => i + 1));
	parts.remove();
});

it("takes chunks as they come, and none that a crash has left half written", async () => {
	const path = join(directory, "chunks");
	const file = await ChunkFile.open(path, 100);
	const chunks = [100, 100, 30].map(randomBytes);
	for (const chunk of [2, 0, 1]) await file.write(chunk, chunks[chunk]!);
	await file.close();
	const read: Uint8Array[] = [];
	for await (const chunk of chunksOf(path, 100)) read.push(chunk);
	expect(read).toEqual(chunks);
	const damaged = await open(path, "r+");
	await damaged.write(Uint8Array.of(1, 2, 3), 0, 3, 150);
	await damaged.close();
	const again = await ChunkFile.open(path, 100);
	expect([...again.chunks]).toEqual([0, 2]);
	expect(await again.read(1)).toBeUndefined();
	expect(await again.read(2)).toEqual(chunks[2]);
	await again.close();
	await writeFile(path, "");
	const empty = await ChunkFile.open(path, 100);
	expect(empty.chunks.size).toBe(0);
	await empty.close();
});

it("has as many steps of a key in common as its value has, by chance between two", async () => {
	const [one, other] = [join(directory, "one"), join(directory, "other")];
	const steps = 4;
	const listIn = async (folder: string, value?: { column: string; largest: number }) => {
		await mkdir(folder);
		const request = { directory: folder, ...LARGE, maximumRecords: 2000, ...hashing, sum: { steps, value } };
		// Of 2000 keys a quarter has 0, 1.25, 2.5 and 10, which counts as 5: 0, 1, 2 and 4 steps.
		const daysOf = (record: number) => [0, 1.25, 2.5, 10][record % 4] as number;
		const listed = await listKeys(
			blocks(2000, (i) => `key ${i}`),
			request,
			daysOf,
		);
		expect(listed).toEqual({ keys: 2000 * steps, added: 0, records: 2000, unreadable: 0 });
		const hashes = await hashesFrom(folder, 0, listed.keys);
		return Array.from({ length: listed.keys }, (_, i) => hex(hashes.subarray(32 * i, 32 * i + 32)));
	};
	const all = new Set(await listIn(other));
	const common = (await listIn(one, { column: "days", largest: 5 })).filter((hash) => all.has(hash));
	expect(common).toHaveLength(500 * (0 + 1 + 2 + 4));
});
