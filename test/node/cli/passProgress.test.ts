import { afterEach, expect, it, onTestFinished, vi } from "vitest";
import { withCheckProgress } from "#node/cli/compliance/checkProgress.ts";
import { withEmbeddingProgress, withPassProgress } from "#node/cli/data/passProgress.ts";
import { FolderPasses } from "#node/data/streaming/folderPasses.ts";
import type { RpcClient } from "#node/rpc/client.ts";

const pass = { path: "/visits", job: "a", runsOn: "ray", files: 4, filesDone: 1, bytes: 400, bytesDone: 100 };

afterEach(() => void vi.useRealTimers());

async function notesOf(call: () => Promise<unknown>): Promise<string[]> {
	vi.useFakeTimers();
	const notes: string[] = [];
	const out = { note: (text: string) => notes.push(text) };
	await withPassProgress(
		{ call } as unknown as RpcClient,
		out,
		{ job: "a" },
		vi.advanceTimersByTimeAsync(20_000),
	);
	expect(vi.getTimerCount()).toBe(0);
	return notes;
}

it("prints each state of the job's long passes once", async () => {
	const passes = [
		{ ...pass, seconds: 5 },
		{ ...pass, seconds: 4.9 },
		{ ...pass, seconds: 9, job: "b" },
	];
	expect(await notesOf(async () => ({ passes }))).toEqual([
		"Reading /visits on Ray: 1 of 4 files, 100 B of 400 B, about 15 s left",
	]);
});

it("does not fail a command whose node cannot tell", async () => {
	expect(await notesOf(() => Promise.reject(new Error("unknown method")))).toEqual([]);
});

it("shows the embedding progress of its own dataset only", async () => {
	vi.useFakeTimers();
	const written = vi.spyOn(process.stderr, "write").mockReturnValue(true);
	onTestFinished(() => written.mockRestore());
	const folders = new FolderPasses(undefined as never);
	for (const [dataset, records] of [
		["scans", 900],
		["notes", 40],
	] as const)
		void folders.listEmbedding(
			new Promise(() => {}),
			{ dataset, path: "/table.csv", records },
			Uint32Array.of(10),
		);
	const node = { call: async () => ({ passes: folders.progress() }) } as unknown as RpcClient;
	const shownFor = async (dataset: string) => {
		written.mockClear();
		await withEmbeddingProgress(node, { json: false }, dataset, vi.advanceTimersByTimeAsync(20_000));
		return written.mock.calls.map(([text]) => text).join("");
	};

	expect(await shownFor("visits")).toBe("");
	const notes = await shownFor("notes");
	expect(notes).toContain("40");
	expect(notes).not.toContain("900");
});

it.each([
	[false, [/^Replaying the journal: 11\/100, \d+ s left\n$/, /^Replaying the journal: 100 records in /]],
	[true, []],
])("shows how far a long audit has read, unless the output is JSON: %s", async (json, lines) => {
	vi.useFakeTimers();
	const write = vi.spyOn(process.stderr, "write").mockReturnValue(true);
	onTestFinished(() => write.mockRestore());
	let done = 0;
	const call = async () => ({
		checks: [{ name: "ledger", state: "running", progress: { done: ++done, total: 100 } }],
	});

	await withCheckProgress(
		{ call } as unknown as RpcClient,
		{ json },
		["ledger"],
		vi.advanceTimersByTimeAsync(15_000),
	);
	expect(write.mock.calls.map(([text]) => text)).toEqual(lines.map((line) => expect.stringMatching(line)));
	expect(vi.getTimerCount()).toBe(0);
});
