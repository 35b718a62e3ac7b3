import { mkdtemp, readFile, rm, stat, truncate, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { decodeCanonical, encodeCanonical } from "#crypto/encoding/cbor.ts";
import { merkleRoot } from "#crypto/primitives/merkle.ts";
import type { RecordKind } from "#node/api/restoreRules.ts";
import { ENTRY_KIND, MARK_KIND, type Mark } from "#node/store/auditLog/tiles.ts";
import { openStore, rewriteStore, type Store, summariseJournal } from "#node/store/index.ts";
import { decodeEntry } from "#src/audit/entry.ts";
import { type EntryFilter, matches } from "#src/audit/entryFilter.ts";

const key = new Uint8Array(32).fill(7);
let directory: string;
let store: Store;

const open = async () => {
	store = await openStore({ directory, key, summarise: (at, to) => summariseJournal(at, new Map(), to) });
};
async function reopen(meanwhile: () => Promise<unknown> = async () => {}): Promise<void> {
	await store.close();
	await meanwhile();
	await open();
}
const leaves = async (from?: number, to?: number) =>
	(await Array.fromAsync(store.audit.leaves(from, to))).flat();

/** Up to a size, with other records in between; every 700th is of another type, and jobs change every 500. */
async function fill(size: number): Promise<void> {
	for (let next = Math.max(1, store.audit.size); next < size;) {
		const writes: Promise<unknown>[] = [store.journal.append("vote" as RecordKind, new Uint8Array(9))];
		for (const end = Math.min(size, next + 300); next < end; next++) {
			const type = next % 700 === 0 ? "node.stopped" : "data.removed";
			writes.push(store.audit.append({ type, job: `${Math.floor(next / 500)}-of-many-jobs`, facts: {} }));
		}
		await Promise.all(writes);
	}
}

beforeEach(async () => {
	directory = await mkdtemp(join(tmpdir(), "althing-log-"));
	await open();
});
afterEach(async () => {
	await store.close();
	await rm(directory, { recursive: true });
});

describe("the audit log on the journal", () => {
	it.each([0, 2])("begins by saying that %i records are older", async (earlierRecords) => {
		for (let i = 0; i < earlierRecords; i++)
			await store.journal.append("vote" as RecordKind, new Uint8Array(1));
		await reopen();
		await fill(2);
		expect(await store.audit.latest(5)).toMatchObject([
			{ index: 0, type: "log.began", facts: { earlierRecords } },
			{ index: 1 },
		]);
	});

	it("shows no entry before it is on the disk, and wakes followers then", async () => {
		await fill(2);
		const head = store.audit.head();
		const written = store.audit.append({ type: "node.stopped", facts: {} });
		expect(store.audit.head()).toEqual(head);
		await store.audit.grownBeyond(2, new AbortController().signal);
		expect(await store.audit.latest(1)).toEqual([await written]);
		await store.audit.grownBeyond(3, AbortSignal.abort());
	});

	it("drops facts that are not declared, and refuses wrong ones without leaving a gap", async () => {
		const wrong = store.audit.append({ type: "node.failed", facts: { code: 7 as never } });
		await expect(wrong).rejects.toMatchObject({ code: "audit.bad_entry" });
		await store.audit.append({ type: "node.failed", facts: { code: "a.b", row: "Ann" } as never });
		expect((await store.audit.latest(1)).map(({ index, facts }) => [index, facts])).toEqual([
			[1, { code: "a.b" }],
		]);
	});

	it("has the tree of its leaves after a start at any place in a tile", async () => {
		for (const size of [255, 256, 257, 512, 1500]) {
			await fill(size);
			await reopen();
			expect(store.audit.head()).toEqual({ size, root: merkleRoot(await leaves()) });
		}
		const all = await leaves();
		for (const [level, index] of [
			[0, 1499],
			[3, 5],
			[8, 3],
			[9, 1],
		] as const) {
			const below = all.slice(index * 2 ** level, (index + 1) * 2 ** level);
			expect(await store.audit.subtreeHash(level, index)).toEqual(merkleRoot(below));
		}
		await expect(store.audit.subtreeHash(8, 5)).rejects.toMatchObject({ code: "audit.not_found" });
	});

	it("goes on after a crash that tore the first entry of a tile", async () => {
		await fill(257);
		const path = join(directory, "journal");
		await reopen(async () => truncate(path, (await stat(path)).size - 5));
		expect(store.audit.size).toBe(256);
		await fill(600);
		await reopen();
		expect(store.audit.head()).toEqual({ size: 600, root: merkleRoot(await leaves()) });
	});

	it("finds what a search through everything finds, also in a journal that was written anew", async () => {
		await fill(2000);
		const all = (await leaves()).map(decodeEntry);
		const head = store.audit.head();
		await reopen(() =>
			rewriteStore({ directory, key }, { record: (kept) => (kept.kind === "vote" ? undefined : kept) }),
		);
		await reopen();
		expect(store.audit.head()).toEqual(head);
		const middleMs = Date.parse(all[1000]?.time as string);
		const filters: EntryFilter[] = [
			{ from: 255, to: 1300 },
			{ types: ["node.stopped"] },
			{ job: "2" },
			{ job: "1-of-many-jobs", to: 9999 },
			{ sinceMs: middleMs },
			{ untilMs: middleMs },
		];
		for (const filter of filters) {
			const expected = all.filter((entry) => matches(entry, filter));
			expect(expected).not.toEqual([]);
			expect(await Array.fromAsync(store.audit.entries(filter))).toEqual(expected);
			expect(await store.audit.latest(300, filter)).toEqual(expected.slice(-300));
		}
	});

	it("lists all jobs of a tile, and rebuilds the marks of a release that did not", async () => {
		const jobs = Array.from({ length: 300 }, (_, i) => `${i}-job`);
		await Promise.all(jobs.map((job) => store.audit.append({ type: "data.removed", job, facts: {} })));
		const marks = async () =>
			((await store.journal.state(MARK_KIND)).records.get(MARK_KIND) ?? []).map(
				(body) => decodeCanonical(body) as unknown as Mark,
			);
		const [first, second] = await marks();
		const topics = second?.previous?.topics;
		expect(topics?.jobs).toHaveLength(255);

		const earlier = { ...second, previous: { ...second?.previous, topics: { ...topics, jobs: null } } };
		await store.journal.append(MARK_KIND, encodeCanonical(first as never), { replaces: true });
		await store.journal.append(MARK_KIND, encodeCanonical(earlier as never));
		const head = store.audit.head();
		await reopen();
		await reopen();
		expect([await marks(), store.audit.head()]).toEqual([[first, second], head]);
	});

	it("does not open when an entry was taken out", async () => {
		for (let size = 2; size < 9; size++) await fill(size);
		const isKept = (kind: string, body: Uint8Array) =>
			kind !== ENTRY_KIND || !Buffer.from(body).includes('"index":4,');
		const opened = reopen(() =>
			rewriteStore({ directory, key }, { record: (old) => (isKept(old.kind, old.body) ? old : undefined) }),
		);
		await expect(opened).rejects.toThrow(/lacks entry 4 /);
	});

	it("reads old entries neither to start nor to find new ones", { tags: "slow" }, async () => {
		await fill(4500);
		// Enough records for a summary.
		await Promise.all(
			Array.from({ length: 4096 }, () => store.journal.append("vote" as RecordKind, new Uint8Array(1))),
		);
		await fill(6000);
		const path = join(directory, "journal.archive");
		await reopen(async () => writeFile(path, (await readFile(path)).fill(0, 100, 120)));
		expect(await Array.fromAsync(store.audit.entries({ job: "7" }))).toHaveLength(500);
		await expect(leaves(0, 1)).rejects.toMatchObject({ code: "store.corrupt" });
	});
});
