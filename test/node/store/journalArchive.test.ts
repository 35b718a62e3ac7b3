import { copyFile, mkdtemp, open, readdir, readFile, rm, stat, unlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as fc from "fast-check";
import { afterEach, beforeEach, expect, test } from "vitest";
import { type Journal, openJournal, summariseJournal } from "#node/store/journal.ts";
import type { ArchivePosition } from "#node/store/journalArchive.ts";
import { type Choose, type Condense, type JournalSummary, writeSummary } from "#node/store/journalSummary.ts";
import { sampleSize } from "../../sampleSize.ts";
import { untilDiskDies } from "./dyingDisk.ts";

const key = new Uint8Array(32).fill(7);
const bytes = (text: string) => new TextEncoder().encode(text);
const text = (body: Uint8Array) => new TextDecoder().decode(body);
/** So little that a few records fill a block. */
const archivedBytes = 400;
/** As the ledger's: what it keeps is shorter than its records, and says the same. */
const condensers = new Map<string, Condense>([
	["sum", (earlier = "", records) => earlier + records.map(text).join("")],
]);
const indexed = ["indexed"];

let directory: string;
let path: string;
let archived: ArchivePosition | undefined;
beforeEach(async () => {
	directory = await mkdtemp(join(tmpdir(), "althing-archive-"));
	path = join(directory, "journal");
	archived = undefined;
});
afterEach(() => rm(directory, { recursive: true }));

async function opened(): Promise<Journal> {
	const journal = await openJournal({ path, key, archivedBytes, indexed });
	const follow = async (position: ArchivePosition): Promise<void> => {
		archived = position;
		await journal.archivedBeyond(position.sequence).then(follow);
	};
	void journal.archivedBeyond(0).then(follow);
	return journal;
}

const summarise = () => summariseJournal({ path, key, indexed }, condensers, archived as ArchivePosition);

async function contents(journal: Journal): Promise<string[]> {
	const found: string[] = [];
	for await (const { sequence, kind, body } of journal.replay())
		found.push(`${sequence} ${kind} ${text(body)}`);
	return found;
}

/** What a start learns, whether it comes from a summary or from the records. */
async function known(journal: Journal): Promise<Map<string, string>> {
	const { condensed, records } = await journal.state();
	const found = new Map(condensed as ReadonlyMap<string, string>);
	for (const [kind, bodies] of records) found.set(kind, (found.get(kind) ?? "") + bodies.map(text).join(""));
	return found;
}

async function fill(journal: Journal, count = 30): Promise<string[]> {
	const kinds = ["vote", "sum", "indexed", "state"];
	const written: string[] = [];
	for (let i = 0; i < count; i++) {
		const kind = kinds[i % kinds.length] as string;
		await journal.append(kind, bytes(`<${i}>`), { replaces: kind === "state" });
		written.push(`${i + 1} ${kind} <${i}>`);
	}
	return written;
}

async function flip(file: string, offset: number): Promise<void> {
	const handle = await open(file, "r+");
	const byte = new Uint8Array(1);
	await handle.read(byte, 0, 1, offset);
	byte[0] = byte[0]! ^ 4;
	await handle.write(byte, 0, 1, offset);
	await handle.close();
}

test("older records move to the archive and stay in their order, also for whoever reads meanwhile", async () => {
	const journal = await opened();
	const written = await fill(journal);
	const reader = journal.replay();
	const first = await reader.next();
	written.push(...(await fill(journal)).map((line, i) => line.replace(/^\d+/, String(31 + i))));
	expect((await stat(path)).size).toBeLessThan(2 * archivedBytes);
	expect(await contents(journal)).toEqual(written);
	const rest: string[] = [];
	for await (const { kind } of reader) rest.push(kind);
	expect(first.value).toMatchObject({ sequence: 1 });
	expect(rest.length).toBeGreaterThanOrEqual(29);
	await journal.close();
	const again = await opened();
	expect(again.recovery).toEqual({ records: 60, truncatedBytes: 0 });
	expect(await contents(again)).toEqual(written);
	await again.close();
});

test("a start learns the same from a summary as from all records", async () => {
	await fc.assert(
		fc.property(
			fc.array(
				fc.record({
					kind: fc.constantFrom("vote", "sum", "indexed", "state", "__proto__"),
					size: fc.nat(300),
					replaces: fc.boolean(),
					next: fc.constantFrom("go on", "summarise", "reopen"),
				}),
				{ maxLength: 25 },
			),
			async (steps) => {
				for (const name of await readdir(directory)) await rm(join(directory, name));
				archived = undefined;
				let journal = await opened();
				const expected = new Map<string, string>();
				for (const [i, { kind, size, replaces, next }] of steps.entries()) {
					const body = `${i}${"x".repeat(size)}`;
					await journal.append(kind, bytes(body), { replaces });
					if (kind !== "indexed") expected.set(kind, (replaces ? "" : (expected.get(kind) ?? "")) + body);
					if (next === "summarise" && archived !== undefined) await summarise();
					if (next === "reopen") {
						await journal.close();
						journal = await opened();
					}
				}
				expect(await known(journal)).toEqual(expected);
				expect((await contents(journal)).length).toBe(steps.length);
				await journal.close();
			},
		),
		{ numRuns: sampleSize(40) },
	);
});

test("a summary leaves out records that do not count any more, and readers get them all", async () => {
	const journal = await opened();
	const chosen: string[] = [];
	const lastOf: Choose = (kind, records) => {
		chosen.push(kind);
		return kind === "vote" ? records.slice(-1) : records;
	};
	const written = await fill(journal, 60);
	const to = archived as ArchivePosition;
	await summariseJournal({ path, key, indexed }, condensers, to, lastOf);
	expect(chosen.toSorted()).toEqual(["state", "vote"]);
	// Nothing new of any kind: there is nothing to choose.
	await summariseJournal({ path, key, indexed }, condensers, to, lastOf);
	expect(chosen).toHaveLength(2);
	expect((await journal.state()).records.get("vote")?.length).toBeLessThan(8);
	expect((await known(journal)).get("vote")).toMatch(/<56>$/);
	expect(await contents(journal)).toEqual(written);
	await journal.close();
});

test("a disk that dies at any write, sync or rename loses nothing that was acknowledged", {
	tags: "slow",
}, async () => {
	for (let operations = 0, died = true; died; operations++) {
		for (const name of await readdir(directory)) await rm(join(directory, name));
		const acknowledged: string[] = [];
		let dying: Journal | undefined;
		died = await untilDiskDies(operations, async () => {
			dying = await opened();
			for (let i = 0; i < 14; i++) {
				const before = archived;
				await dying.append("sum", bytes(`<${i}>`));
				acknowledged.push(`<${i}>`);
				if (archived !== before) await summarise();
			}
		});
		await dying?.close();
		const journal = await opened();
		const sum = (await known(journal)).get("sum") ?? "";
		expect(sum.startsWith(acknowledged.join("")), `${operations} operations`).toBe(true);
		expect((await contents(journal)).map((line) => line.split(" ")[2]).join("")).toBe(sum);
		expect(journal.recovery.damagedSummary).toBeUndefined();
		// And it goes on.
		await fill(journal);
		expect((await known(journal)).get("sum")).toContain(`${sum}<1>`);
		await journal.close();
		if (!died) expect(operations).toBeGreaterThan(50);
	}
});

test("a summary that is damaged, another journal's or a copy is not believed, and that is said", async () => {
	const journal = await opened();
	await fill(journal);
	await summarise();
	const expected = await known(journal);
	await journal.close();
	const summary = `${path}.summary`;
	const whole = await readFile(summary);
	for (const offset of [0, 10, Math.floor(whole.length / 2), whole.length - 1]) {
		await flip(summary, offset);
		const again = await opened();
		expect(again.recovery.damagedSummary).toBe(true);
		expect(await known(again)).toEqual(expected);
		await again.close();
		await writeFile(summary, whole);
	}
	await writeFile(summary, "");
	const again = await opened();
	expect(again.recovery.damagedSummary).toBe(true);
	await again.close();
	await writeFile(summary, whole);
	for (const name of ["journal", "journal.archive"]) await unlink(join(directory, name));
	const other = await opened();
	await fill(other);
	expect(other.recovery.damagedSummary).toBe(true);
	expect(await known(other)).toEqual(expected);
	await other.close();
});

test("a summary that another release wrote is not used, and the next one takes its place", async () => {
	let journal = await opened();
	await fill(journal);
	await summarise();
	const expected = await known(journal);
	const summary = (await journal.summary()) as JournalSummary;
	await journal.close();
	const archiveId = (await readFile(`${path}.archive`)).subarray(8, 24);
	const condensed = new Map([["sum", "in another way"]]);
	await writeSummary(`${path}.summary`, key, archiveId, { ...summary, condensed }, "0.0.1");
	journal = await opened();
	expect(journal.recovery.damagedSummary).toBeUndefined();
	expect(await known(journal)).toEqual(expected);
	await summarise();
	expect((await journal.summary())?.condensed.get("sum")).toMatch(/^<1><5>/);
	await journal.close();
});

test("damage in the archive stops no start that has a summary, and every reader", {
	tags: "slow",
}, async () => {
	const journal = await opened();
	await fill(journal);
	// More may be archived behind the summary before the journal is closed.
	const size = archived?.offset as number;
	await summarise();
	const expected = await known(journal);
	await journal.close();
	const archive = `${path}.archive`;
	for (let offset = 24; offset < size; offset += 7) {
		await flip(archive, offset);
		const again = await opened();
		expect(await known(again)).toEqual(expected);
		await expect(contents(again), `offset ${offset}`).rejects.toMatchObject({
			code: "store.corrupt",
			facts: { file: archive },
		});
		await again.close();
		await flip(archive, offset);
	}
});

test("a damaged header is no loss where nothing was archived yet", async () => {
	const journal = await opened();
	await journal.append("vote", new Uint8Array(8));
	await journal.close();
	for (const bytes of [10, 24]) {
		await writeFile(`${path}.archive`, new Uint8Array(bytes));
		const again = await opened();
		expect(again.lastSequence).toBe(1);
		await again.close();
	}
});

test("an archive that is gone or shorter, and newest records of an earlier day, are refused", async () => {
	const journal = await opened();
	await fill(journal, 12);
	await copyFile(path, `${path}.old`);
	await fill(journal);
	await summarise();
	await journal.close();
	const corrupt = { code: "store.corrupt" };
	await copyFile(path, `${path}.new`);
	await copyFile(`${path}.old`, path);
	await expect(opened()).rejects.toMatchObject(corrupt);
	await copyFile(`${path}.new`, path);
	const whole = await readFile(`${path}.archive`);
	await writeFile(`${path}.archive`, whole.subarray(0, whole.length - 50));
	await unlink(`${path}.summary`);
	await expect(opened()).rejects.toMatchObject(corrupt);
	await unlink(`${path}.archive`);
	await expect(opened()).rejects.toMatchObject(corrupt);
	await writeFile(`${path}.archive`, whole);
	await unlink(path);
	await expect(opened()).rejects.toMatchObject(corrupt);
});
