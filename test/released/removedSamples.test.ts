/** The samples of rows that earlier releases stored are replaced by digests when their dataset is removed. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { SKETCH_DETAILS, SketchStore } from "../../node/data/accounts/sketchStore.ts";
import { Datasets } from "../../node/data/datasets.ts";
import { openKeystore } from "../../node/keystore/keystore.ts";
import { openStore, STORE_FOLDER } from "../../node/store/store.ts";
import { SETTINGS } from "../node/data/reading.ts";
import { ReleasedOrganizations } from "./organizations.ts";

const NORTH = "north-clinic";

it.each(["50e6a5ce", "d6ae07fd"] as const)(
	"a store of %s loses its sampled cells",
	{ tags: "slow" },
	async (commit) => {
		const organizations = await ReleasedOrganizations.unpack(commit);
		const directory = organizations.path(NORTH, "node");
		const passphrase = (await readFile(organizations.path(NORTH, "passphrase"), "utf8")).trim();
		const { storeKey } = await openKeystore({ directory, passphrase });
		const store = await openStore({
			directory: join(directory, STORE_FOLDER),
			key: storeKey,
			mustExist: true,
		});
		const datasets = await Datasets.open(
			store,
			async (name) => name,
			() => [],
			{ ...SETTINGS, thresholdMiB: 1 },
		);
		onTestFinished(async () => {
			await datasets.streams.stop();
			await store.close();
			await organizations.end();
		});
		const listSketches = () => Array.fromAsync(new SketchStore(store).all(), ({ sketch }) => sketch);
		const before = await listSketches();
		expect(before.some(({ detail }) => detail !== undefined)).toBe(true);

		for (const { name } of await datasets.list()) await datasets.remove({ name });
		await expect
			.poll(() => Array.fromAsync(store.collection(SKETCH_DETAILS).keys()), { timeout: 30_000 })
			.toEqual([]);
		const after = await listSketches();
		expect(after.map(({ digests }) => digests)).toEqual(before.map(({ digests }) => digests));
		expect(after.filter(({ remnant }) => remnant)).toHaveLength(
			before.filter(({ detail, remnant }) => detail ?? remnant).length,
		);
	},
);
