import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { earlierSplits } from "#node/data/earlierSplits.ts";
import { DATASETS, type RegisteredDataset, splitIdOf } from "#node/data/registered.ts";
import { openStore, type Store } from "#node/store/index.ts";
import { catalog } from "#src/data/catalog.ts";

let directory: string;
let store: Store;
beforeEach(async () => {
	directory = await mkdtemp(join(tmpdir(), "althing-dealings-"));
	store = await openStore({ directory, key: new Uint8Array(32) });
});
afterEach(async () => {
	await store.close();
	await rm(directory, { recursive: true, force: true });
});

it("tells every way in which a data set was described, also of those that were removed since", async () => {
	const { description } = catalog.get("digits-8x8") as { description: RegisteredDataset["description"] };
	const registered = (name: string, more: Partial<RegisteredDataset> = {}): RegisteredDataset => ({
		name,
		path: "/data/digits.csv",
		source: "digits-8x8",
		description,
		splitKey: new Uint8Array(32).fill(1),
		trainingRows: 8,
		heldOutRows: 2,
		columns: [],
		addedAt: "2026-01-02T03:04:05.000Z",
		...more,
	});
	const wider = {
		...description,
		features: { ...description.features, bounds: [0, 17] },
	} as typeof description;
	const datasets = store.collection(DATASETS);
	const first = registered("digits");
	const second = registered("digits", { description: wider });
	await datasets.put("digits", first);
	await datasets.put("removed/digits", first);
	await datasets.delete("digits");
	await datasets.put("digits", second);
	await datasets.put("others", registered("others"));
	const found = await earlierSplits(store.journal);
	expect(found.get("digits")).toEqual(new Set([splitIdOf(first), splitIdOf(second)]));
	expect(found.get("others")).toEqual(new Set([splitIdOf(first)]));
});
