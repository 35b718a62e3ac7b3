/** A registered file that was replaced: accepted with the same bytes, and refused with others. */
import { mkdtemp, rm, utimes, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it, vi } from "vitest";
import { Datasets } from "#node/data/datasets.ts";
import { DATASETS } from "#node/data/registered.ts";
import { digestOf, versionOf } from "#node/data/sources/fileDigest.ts";
import { type FileLocation, requireUnchanged, stampOf } from "#node/data/sources/location.ts";
import { RegisteredFiles } from "#node/data/sources/registeredFiles.ts";
import { openStore, type Store } from "#node/store/index.ts";

const description = {
	name: "patients",
	label: { kind: "class", column: "ill", classes: [false, true] },
	features: { scale: "unit", columns: { age: { kind: "number", bounds: [0, 120] } } },
};
const CSV = ["age,ill", ...Array.from({ length: 60 }, (_, i) => `${20 + i},${i % 3 === 0}`)].join("\n");
const EDITED = CSV.replace("21,", "99,");
const CHANGED = { code: "data.changed" };

let folder: string;
let store: Store;
let datasets: Datasets;

async function restart(): Promise<void> {
	await datasets?.streams.stop();
	const streaming = { batchMemoryMiB: 8, engineMemoryMiB: 256, engineThreads: 1, thresholdMiB: 1 };
	datasets = await Datasets.open(
		store,
		async (name) => name,
		() => [],
		streaming,
	);
}

async function rewrite(path: string, content: string, seconds: number): Promise<void> {
	await writeFile(path, content);
	await utimes(path, seconds, seconds);
}

async function add(name: string, stream = false): Promise<FileLocation> {
	const path = join(folder, `${name}.csv`);
	await writeFile(path, CSV);
	await datasets.add({ name, path, description, stream });
	return datasets.source(name).location as FileLocation;
}

beforeAll(async () => {
	folder = await mkdtemp(join(tmpdir(), "althing-copied-"));
	store = await openStore({ directory: join(folder, "store"), key: new Uint8Array(32) });
	await restart();
});
afterAll(async () => {
	await datasets.streams.stop();
	await store.close();
	await rm(folder, { recursive: true });
});

it("reads a copy once, and refuses other bytes of the same size", { tags: "slow" }, async () => {
	const location = await add("copied", true);
	expect(JSON.stringify(await datasets.show({ name: "copied" }))).not.toContain(location.digest);
	const digest = vi.spyOn(datasets.streams, "digest");
	const read = () => datasets.records("copied");
	await rewrite(location.path, EDITED, 1000);
	await expect(read()).rejects.toMatchObject(CHANGED);
	await expect(datasets.requireUnchanged("copied")).rejects.toMatchObject(CHANGED);
	// As a job's thread does, which keeps its first location.
	await expect(requireUnchanged(location)).rejects.toMatchObject(CHANGED);
	expect(digest).toHaveBeenCalledTimes(1);

	await rewrite(location.path, CSV, 1000);
	expect(await Promise.all([read(), read()])).toMatchObject([{ rows: 60 }, { rows: 60 }]);
	await requireUnchanged(location);
	expect(digest).toHaveBeenCalledTimes(2);

	// As `cp -p` of an edited file, or an archive with fixed times.
	await rewrite(location.path, EDITED, 1000);
	await expect(read()).rejects.toMatchObject(CHANGED);
	await rewrite(location.path, CSV, 1000);
	await datasets.requireUnchanged("copied");

	await restart();
	const again = vi.spyOn(datasets.streams, "digest");
	await datasets.requireUnchanged("copied");
	await rewrite(location.path, `${CSV}\n`, 2000);
	await expect(datasets.requireUnchanged("copied")).rejects.toMatchObject(CHANGED);
	expect(again).not.toHaveBeenCalled();
});

it("takes the digest of an earlier release's file only while it is untouched", { tags: "slow" }, async () => {
	const paths: string[] = [];
	for (const name of ["early", "late"]) {
		const { digest: _, version: __, ...inMemory } = await add(name);
		await store.collection(DATASETS).put(name, { ...datasets.require(name), inMemory });
		paths.push(inMemory.path);
	}
	const [early, late] = paths as [string, string];
	await rewrite(early, CSV, 1000);
	const adopt = vi.spyOn(RegisteredFiles.prototype, "adopt");
	await restart();
	await vi.waitUntil(() => adopt.mock.calls.some(([{ name }]) => name === "late"));
	await expect(datasets.requireUnchanged("early")).rejects.toThrow("remove dataset early and add it again");
	await adopt.mock.results[adopt.mock.calls.findIndex(([{ name }]) => name === "late")]!.value;
	await rewrite(late, CSV, 1000);
	await datasets.requireUnchanged("late");
	await rewrite(late, EDITED, 2000);
	await expect(datasets.requireUnchanged("late")).rejects.toMatchObject(CHANGED);
});

it("notices that only the label file of IDX images has changed", async () => {
	const path = join(folder, "a-images-idx3-ubyte");
	const labels = join(folder, "a-labels-idx1-ubyte");
	const images = { kind: "idx", path } as const;
	await writeFile(path, "images");
	expect(await digestOf(images)).toBeUndefined();
	await writeFile(labels, "1");
	const version = await versionOf(images);
	const location = { ...images, ...(await stampOf(path)), version, digest: await digestOf(images) };
	await rewrite(labels, "2", 1000);
	await expect(requireUnchanged(location)).rejects.toMatchObject(CHANGED);
	await rewrite(labels, "1", 2000);
	await requireUnchanged(location);
});
