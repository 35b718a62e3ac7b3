/** A shelved subject leaves the start-up state, and its records can still be read. */
import { mkdtemp, open, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { type Journal, openJournal, summariseJournal } from "#node/store/index.ts";
import { encodeShelving, SHELF_KIND } from "#node/store/journalShelf.ts";

const key = new Uint8Array(32).fill(7);
const text = (body: Uint8Array) => Buffer.from(body).toString();
let directory: string;
let journal: Journal;

const reopen = () => openJournal({ path: join(directory, "journal"), key, archivedBytes: 400 });
const write = (kind: string, body: string) => journal.append(kind, Buffer.from(body));
const replayed = async (kind: string) =>
	(await Array.fromAsync(journal.replay(kind))).map(({ body }) => text(body));

async function fillBlocks(): Promise<void> {
	for (let block = 0; block < 2; block++) await write("other", "x".repeat(500));
}

beforeEach(async () => {
	directory = await mkdtemp(join(tmpdir(), "althing-shelf-"));
	journal = await reopen();
	await write("agreement/a", "proposed");
	await write("agreement/b", "open");
	await fillBlocks();
	await write("training/a", "round");
	await write("agreement/a", "started");
	await journal.shelve("a", "completed");
});

afterEach(async () => {
	await journal.close();
	await rm(directory, { recursive: true });
});

describe.each([false, true])("with a summary: %s", (summarises) => {
	async function restarted() {
		await fillBlocks();
		await journal.close();
		if (summarises) await summariseJournal({ path: journal.path, key }, new Map(), journal.archived);
		journal = await reopen();

		const { records, shelved } = await journal.state();
		const ofJobs = [...records].flatMap(([kind, bodies]) =>
			kind === "other" ? [] : [[kind, bodies.map(text)]],
		);
		return { records: Object.fromEntries(ofJobs), shelved: Object.fromEntries(shelved) };
	}
	const whole = { "agreement/a": ["proposed", "started"], "agreement/b": ["open"], "training/a": ["round"] };

	it("keeps only the note, and replays the records", async () => {
		expect(await restarted()).toEqual({ records: { "agreement/b": ["open"] }, shelved: { a: "completed" } });
		expect(await replayed("agreement/a")).toEqual(["proposed", "started"]);
		expect(await replayed("agreement/c")).toEqual([]);

		await write("agreement/a", "aborted");
		expect(await replayed("agreement/a")).toEqual(["proposed", "started", "aborted"]);
		await fillBlocks();
		expect(await replayed("agreement/a")).toEqual(["proposed", "started", "aborted"]);
	});

	it("brings all records back with a later one, until it is shelved again", async () => {
		await restarted();
		await write("training/a", "later");
		expect(await restarted()).toEqual({
			records: { ...whole, "training/a": ["round", "later"] },
			shelved: {},
		});
		await journal.shelve("a", "failed");
		expect(await restarted()).toEqual({ records: { "agreement/b": ["open"] }, shelved: { a: "failed" } });
	});

	it.each([
		["withdrawn", encodeShelving({ subject: "a", note: undefined })],
		["from another version", encodeShelving({ subject: "a", note: "aborted" }, "0.0.1, notes 1")],
	])("brings all records back if the note is %s", async (_, body) => {
		await restarted();
		await journal.append(SHELF_KIND, body);
		expect(await restarted()).toEqual({ records: whole, shelved: {} });
	});
});

it("reads only a subject's own blocks, and refuses a damaged one", async () => {
	await fillBlocks();
	// A full file is archived before the next record is written.
	await write("other", "x");
	const damagedAt = journal.archived.offset;
	await write("agreement/c", "damaged");
	await fillBlocks();
	await journal.close();
	await summariseJournal({ path: journal.path, key }, new Map(), journal.archived);
	const archive = await open(`${journal.path}.archive`, "r+");
	await archive.write(Buffer.alloc(8), 0, 8, damagedAt + 50);
	await archive.close();

	journal = await reopen();
	expect(await replayed("agreement/a")).toEqual(["proposed", "started"]);
	await expect(replayed("agreement/c")).rejects.toMatchObject({ code: "store.corrupt" });
});
