import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import type { RegisteredDataset } from "#node/data/registered.ts";
import { requirePinnedData, requirePinnedKeys } from "#node/jobs/tasks/pinnedData.ts";
import { openStore } from "#node/store/index.ts";

const dataset = (changes: object = {}) =>
	({
		name: "admissions",
		addedAt: "2026-01-01",
		content: "3/10/aa",
		inMemory: { mapping: { a: 1, b: 2 } },
		...changes,
	}) as unknown as RegisteredDataset;

// Spec: RND-9
test("after a restart, a job accepts the same records again and refuses others", async () => {
	const directory = await mkdtemp(join(tmpdir(), "althing-pin-"));
	const open = () => openStore({ directory, key: new Uint8Array(32) });
	const before = await open();
	await requirePinnedData(before, "job", dataset());
	await requirePinnedKeys(before, "aligned", "admissions", ["a", "bc"]);
	await before.close();
	const store = await open();
	onTestFinished(async () => {
		await store.close();
		await rm(directory, { recursive: true });
	});

	for (const changes of [{ content: "3/10/ab" }, { inMemory: { mapping: { a: 2, b: 1 } } }])
		await expect(requirePinnedData(store, "job", dataset(changes))).rejects.toMatchObject({
			code: "data.changed",
		});
	const addedAgain = dataset({ addedAt: "2026-02-02", inMemory: { mapping: { b: 2, a: 1 } } });
	await expect(requirePinnedData(store, "job", addedAgain)).resolves.toBeUndefined();
	await expect(requirePinnedData(store, "other", dataset({ content: "3/10/ab" }))).resolves.toBeUndefined();

	for (const keys of [["bc", "a"], ["ab", "c"], ["a"]])
		await expect(requirePinnedKeys(store, "aligned", "admissions", keys)).rejects.toMatchObject({
			code: "data.changed",
		});
	await expect(requirePinnedKeys(store, "aligned", "admissions", ["a", "bc"])).resolves.toBeUndefined();
});
